package builtin

import (
	"io"
	"net"
	"net/http"
	"sync"
	"time"
)

// maxStopDelay leaves a node the other half of the unit's TimeoutStopSec to stop.
const maxStopDelay = 30 * time.Second

// AnnounceStop makes each ready-path respond with 503, while the pools serve on. It returns the time for which the node
// should keep running: the longest stop-delay of the pools that listen.
func (s *Server) AnnounceStop() time.Duration {
	var delay time.Duration
	for name, p := range s.pools {
		p.announceStop()
		if s.Addr(name) != "" {
			delay = max(delay, p.config.StopDelay)
		}
	}
	return delay
}

// answerReady responds to a request for the pool's ready-path. A pool listens only once it has its targets and
// certificates, so it is ready until it is about to stop.
func (f *httpFront) answerReady(w http.ResponseWriter, r *http.Request) (answered bool) {
	path := f.pool.config.ReadyPath
	if path == "" || r.URL.Path != path {
		return false
	}
	w.Header().Set("Cache-Control", "no-store")
	select {
	case <-f.pool.stopAnnounced:
		w.Header().Set("Connection", "close")
		http.Error(w, "this node is stopping", http.StatusServiceUnavailable)
	default:
		w.Header().Set("Content-Type", "text/plain; charset=utf-8")
		_, _ = io.WriteString(w, "ready\n") // the prober reports a failure
	}
	return true
}

// windDown moves clients away during the stop delay, and returns when done is closed. Each response ends its connection.
// Connections that stay idle are closed, because a virtual address takes none along when it moves.
func (f *httpFront) windDown(done <-chan struct{}) {
	select {
	case <-f.pool.stopAnnounced:
	case <-done:
		return
	}
	f.beginStopping()
	ticker := time.NewTicker(lameDuck)
	defer ticker.Stop()
	for {
		select {
		case now := <-ticker.C:
			f.idle.closeOlder(now.Add(-lameDuck))
		case <-done:
			return
		}
	}
}

// idleClients are the connections without a request. A nil one keeps none.
type idleClients struct {
	mu    sync.Mutex
	since map[net.Conn]time.Time
}

// newIdleClients returns nil unless windDown has to close idle connections. A proxy in front stops using its own when the
// ready-path fails, and closing one before that could cross a request.
func newIdleClients(c PoolConfig) *idleClients {
	if c.StopDelay == 0 || len(c.TrustedProxies) > 0 {
		return nil
	}
	return &idleClients{since: map[net.Conn]time.Time{}}
}

func (c *idleClients) observe(conn net.Conn, state http.ConnState) {
	if c == nil {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if state == http.StateIdle {
		c.since[conn] = time.Now()
	} else {
		delete(c.since, conn)
	}
}

func (c *idleClients) closeOlder(limit time.Time) {
	if c == nil {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	for conn, since := range c.since {
		if since.Before(limit) {
			delete(c.since, conn)
			go conn.Close() // TLS may wait to send its last message
		}
	}
}
