package builtin

import (
	"net/http"
	"sync"
	"time"
)

const (
	maxStreams   = 250       // of a connection
	streamWindow = 256 << 10 // of a request's body
	maxFrame     = 16 << 10  // each connection keeps a buffer for its largest frame
	smallBody    = 4 << 10   // the server buffers that much, and sends it with the stream's end
)

// http2Config gives a connection the windows of all its streams, so that no unread body delays another.
func http2Config() *http.HTTP2Config {
	return &http.HTTP2Config{
		MaxConcurrentStreams: maxStreams, MaxReadFrameSize: maxFrame,
		MaxReceiveBufferPerStream: streamWindow, MaxReceiveBufferPerConnection: maxStreams * streamWindow,
	}
}

// streamWriter applies the send timeout to a response of HTTP/2. Its client may read the connection, and yet give the
// stream no window.
type streamWriter struct {
	http.ResponseWriter
	conn    *clientConn
	written int

	mu      sync.Mutex
	timer   *time.Timer
	sending bool
	ended   bool // the handler has returned, and the ResponseWriter must not be used
}

func (s *streamWriter) Unwrap() http.ResponseWriter { return s.ResponseWriter }

func (s *streamWriter) Write(p []byte) (int, error) {
	if s.written += len(p); s.written > smallBody {
		s.setSending(true)
		defer s.setSending(false)
	}
	return s.ResponseWriter.Write(p)
}

func (s *streamWriter) FlushError() error {
	s.setSending(true)
	defer s.setSending(false)
	return http.NewResponseController(s.ResponseWriter).Flush()
}

func (s *streamWriter) setSending(sending bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch s.sending = sending; {
	case !sending:
		s.timer.Stop()
	case s.timer == nil:
		s.timer = time.AfterFunc(s.conn.pool.config.SendTimeout, s.expire)
	default:
		s.timer.Reset(s.conn.pool.config.SendTimeout)
	}
}

func (s *streamWriter) expire() {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch {
	case !s.sending:
	case s.conn.tcpInfo().Notsent_bytes > 0: // the stream waits for its connection, which has its own check
		s.timer.Reset(s.conn.pool.config.SendTimeout)
	case s.ended: // a connection that has no window for a small body has none for any
		s.conn.pool.metrics.stalled.Inc()
		_ = s.conn.Close()
	default:
		s.conn.pool.metrics.stalled.Inc()
		_ = http.NewResponseController(s.ResponseWriter).SetWriteDeadline(time.Unix(1, 0)) // resets the stream
	}
}

// end is the handler's last call. It releases the memory when the server has sent the rest of the response.
func (s *streamWriter) end(memory claim) {
	if s.written > smallBody {
		_ = s.FlushError() // an error has closed the stream
	}
	s.mu.Lock()
	s.ended = true
	s.mu.Unlock()
	s.setSending(true)
	closed := s.ResponseWriter.(interface{ CloseNotify() <-chan bool }).CloseNotify() // the context ends earlier
	go func() {
		<-closed
		s.setSending(false)
		memory.release()
	}()
}
