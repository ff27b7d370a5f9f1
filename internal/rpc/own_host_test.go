package rpc

import (
	"context"
	"net"
	"net/http"
	"testing"
	"time"

	"google.golang.org/grpc/peer"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/rpc/access"
)

// nodeAlone has had no leader for an hour.
type nodeAlone struct{ Node }

func (nodeAlone) Applied() (uint64, time.Duration) { return 1, time.Hour }
func (nodeAlone) Now() autoscaling.Time            { return 1 }

func TestWithoutALeaderTokensNeedTheOwnHostAndACompleteState(t *testing.T) {
	id, text := access.NewToken(access.TokenPrefix, [access.TokenRandom]byte{1})
	draft := fsm.NewMachine().View().Draft(1, nil)
	draft.Do(func(tx *fsm.Tx) { tx.PutToken(&autoscaling.Token{ID: id, Hash: access.HashToken(text)}) })
	local := &net.TCPAddr{IP: net.ParseIP("192.0.2.1"), Port: 7400}
	for _, c := range []struct {
		from               string
		complete, accepted bool
	}{
		{"127.0.0.1", true, true},
		{"192.0.2.1", true, true},
		{"192.0.2.2", true, false},
		{"127.0.0.1", false, false}, // the rest of the log may revoke the token
	} {
		s := &Server{node: nodeAlone{}, lastKnown: func() (fsm.View, uint64, bool) { return draft.View(), 1, c.complete }}
		remote := &net.TCPAddr{IP: net.ParseIP(c.from), Port: 1}
		for face, ctx := range map[string]context.Context{
			"gRPC": peer.NewContext(t.Context(), &peer.Peer{Addr: remote, LocalAddr: local}),
			"HTTP": WithConnection(context.WithValue(t.Context(), http.LocalAddrContextKey, local), remote.String(), nil),
		} {
			from := originOf(ctx)
			if _, err := s.findHolder(&Call{token: text, Source: from.address, local: from.local}); (err == nil) != c.accepted {
				t.Errorf("%s, %+v: %v", face, c, err)
			}
		}
	}
}
