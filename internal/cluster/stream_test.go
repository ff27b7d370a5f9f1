package cluster

import (
	"context"
	"net"
	"sync/atomic"
	"testing"
	"time"

	"github.com/asctl/as/test/tier"
)

func TestAConnectionThatIsBeingMadeWhenTheNodeIsShutOutIsNotUsed(t *testing.T) {
	tier.Long(t)
	var open atomic.Bool
	open.Store(true)
	var s *stream
	s = newStream(nil, func(context.Context, string) (net.Conn, error) {
		near, _ := net.Pipe()
		open.Store(false) // another node found this node's data too old: see shut
		s.drop()
		return near, nil
	}, "n1", open.Load)
	if _, err := s.Dial("n2", time.Second); err == nil {
		t.Error("a node that must not vote has a connection for Raft")
	}
}
