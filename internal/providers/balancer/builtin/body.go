package builtin

import (
	"cmp"
	"errors"
	"io"
	"net/http"
	"net/http/httputil"
	"sync"
	"sync/atomic"
	"time"
)

// bodyPause is the longest pause between two parts of a request's body. A client that announces a body and stays silent
// then holds no connection here and none at a target.
const bodyPause = time.Minute

// upload copies the body of a request to the target while the exchange reads the response. Errors of deadlines are
// ignored: they occur on closed connections, whose reads and writes fail too.
type upload struct {
	request *http.Request
	client  *http.ResponseController
	conn    *targetConn
	stall   *time.Timer // the timer of the attempt, or nil

	started atomic.Bool
	read    atomic.Bool  // the client's body was read to its end
	broken  atomic.Bool  // the client's body is incomplete or malformed
	waits   atomic.Bool  // for the client
	waited  atomic.Int64 // nanoseconds, without the current wait
	done    chan struct{}
	err     error // valid after done

	mu    sync.Mutex
	pause time.Duration
}

func newUpload(request *http.Request, client *http.ResponseController, conn *targetConn) *upload {
	return &upload{request: request, client: client, conn: conn, done: make(chan struct{}), pause: bodyPause}
}

// start starts the copy, once.
func (u *upload) start() {
	if u.started.Swap(true) {
		return
	}
	go func() {
		defer close(u.done)
		if u.err = u.copy(); u.broken.Load() { // the target sees the same incomplete body
			u.conn.abandon()
			_ = u.conn.tcp.CloseWrite()
		}
	}()
}

func (u *upload) copy() error {
	out := u.conn.out
	if u.request.ContentLength >= 0 {
		if err := copyFlushing(out, u, out.Flush); err != nil {
			return err
		}
		return out.Flush()
	}
	chunks := httputil.NewChunkedWriter(out)
	if err := copyFlushing(chunks, u, out.Flush); err != nil {
		return err
	}
	_ = chunks.Close() // out keeps its first error for Flush
	_ = u.request.Trailer.Write(out)
	u.request.Trailer = nil // no budget counts those of HTTP/1
	_, _ = out.WriteString("\r\n")
	return out.Flush()
}

// Read reads the client's body.
func (u *upload) Read(p []byte) (int, error) {
	if u.stall != nil { // a slow client is not the target's fault
		u.stall.Stop()
		defer u.stall.Reset(hangTime)
	}
	u.renewDeadlines()
	u.waits.Store(true)
	began := time.Now()
	n, err := u.request.Body.Read(p)
	u.waited.Add(int64(time.Since(began)))
	u.waits.Store(false)
	if errors.Is(err, io.EOF) { // the server has cleared the deadline
		u.read.Store(true)
	} else if err != nil {
		u.broken.Store(true)
	}
	return n, err
}

func (u *upload) renewDeadlines() {
	u.mu.Lock()
	defer u.mu.Unlock()
	deadline := time.Now().Add(u.pause)
	if !u.read.Load() {
		_ = u.client.SetReadDeadline(deadline)
	}
	if u.pause < bodyPause {
		_ = u.conn.tcp.SetWriteDeadline(deadline)
	}
}

// finish waits for the copy, which from now on ends when either side pauses that long. It reports whether the target
// got the whole body and the connection is fit for another exchange.
func (u *upload) finish(pause time.Duration) bool {
	if !u.started.Swap(true) {
		u.err = errors.New("the target did not ask for the body")
		close(u.done)
	}
	select {
	case <-u.done:
		return u.err == nil
	default:
	}
	u.mu.Lock()
	u.pause = pause
	u.mu.Unlock()
	u.renewDeadlines()
	<-u.done
	return u.err == nil && u.conn.tcp.SetWriteDeadline(time.Time{}) == nil
}

const copyBuffer = 32 << 10

var buffers = sync.Pool{New: func() any { return new([copyBuffer]byte) }}

// copyFlushing copies a body and flushes after each read but the last, so that no data waits for the data after it.
func copyFlushing(to io.Writer, from io.Reader, flush func() error) error {
	buffer := buffers.Get().(*[copyBuffer]byte)
	defer buffers.Put(buffer)
	for { // ends with the body
		n, readErr := from.Read(buffer[:])
		if n > 0 {
			if _, err := to.Write(buffer[:n]); err != nil {
				return err
			}
		}
		if errors.Is(readErr, io.EOF) {
			return nil
		}
		if err := cmp.Or(flush(), readErr); err != nil {
			return err
		}
	}
}
