package intake

import (
	"context"
	"net"
	"net/http"
)

// net/http parses a header as it arrives, and a field of five bytes takes about a hundred. The fields cannot be counted
// below TLS, so each byte beyond those of a usual header counts headerWeight times.
const (
	usualHeader  = 2 << 10
	headerWeight = 8
)

// ConnState is the ConnState of an http.Server. What a connection reads between requests counts as a header.
func ConnState(conn net.Conn, state http.ConnState) {
	if state != http.StateNew && state != http.StateIdle {
		return
	}
	if c := FromContext(ConnContext(context.Background(), conn)); c != nil {
		c.weightedFrom.Store(c.read.Load() + usualHeader)
	}
}

// EndHeader notes that the header of a request is complete. The handler calls it, because net/http reports no change
// of state for a pipelined request.
func (c *Conn) EndHeader() {
	if c != nil {
		c.weightedFrom.Store(0)
	}
}

// cost returns the charge for the last n bytes that were read.
func (c *Conn) cost(n int64) int64 {
	from := c.weightedFrom.Load()
	if from == 0 {
		return n
	}
	weighted := min(n, max(0, c.read.Load()-from))
	return n + weighted*(headerWeight-1)
}
