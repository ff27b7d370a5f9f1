package peer

import (
	"fmt"
	"net"
	"slices"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/sys/bubble"
)

// calling is a connection over which another node has said hello to a service.
type calling struct {
	t     *testing.T
	conn  *conn
	hello hello
	ended chan struct{}
}

func callAs(t *testing.T, s *Service, id string) *calling {
	near, far := net.Pipe()
	c := &calling{t: t, conn: newConn(near), ended: make(chan struct{})}
	c.hello = hello{Record: autoscaling.Node{ID: id, RaftAddress: id + ":7490"}, Boot: "1", Identity: Identity{Node: id}}
	go func() {
		s.answerAll(t.Context(), far, id, func() bool { return true })
		close(c.ended)
	}()
	t.Cleanup(c.hangUp)
	c.send(&request{Hello: &c.hello})
	return c
}

func (c *calling) send(req *request) {
	if _, err := c.conn.call(c.t.Context(), time.Second, req); err != nil {
		c.t.Fatal(err)
	}
}

func (c *calling) hangUp() {
	c.conn.close()
	<-c.ended
}

func TestANodeThatPingsAndIsNoPeerIsACaller(t *testing.T) {
	asPeer := map[string]string{"n2": "n2:7490"}
	for name, history := range map[string]func(*testing.T, *Service) *calling{
		"it was a peer at its hello": func(t *testing.T, s *Service) *calling {
			s.SetPeers(asPeer)
			c := callAs(t, s, "n2")
			s.SetPeers(nil)
			return c
		},
		"its earlier connection ends late": func(t *testing.T, s *Service) *calling {
			earlier, c := callAs(t, s, "n2"), callAs(t, s, "n2")
			earlier.hangUp()
			return c
		},
		"there was no room at its hello": func(t *testing.T, s *Service) *calling {
			for i := range maxCallers {
				defer callAs(t, s, fmt.Sprint("other", i)).hangUp()
			}
			return callAs(t, s, "n2")
		},
		"it got data while it was a peer": func(t *testing.T, s *Service) *calling {
			c := callAs(t, s, "n2")
			s.SetPeers(asPeer)
			c.hello.Claim.Phase = Member
			c.send(&request{Hello: &c.hello})
			s.SetPeers(nil)
			return c
		},
	} {
		t.Run(name, func(t *testing.T) {
			bubble.Test(t, func(t *testing.T) {
				s := New(Config{
					State:    func() State { return State{} },
					Identity: func() Identity { return Identity{Node: "n1"} },
					Claim:    func() Claim { return Claim{} },
					Meet:     func(Identity, Claim) (string, error) { return "", nil },
				})
				c := history(t, s)
				c.send(&request{Ping: &ping{}})
				current := func(got Caller) bool { return got.Record.ID == "n2" && got.Claim.Phase == c.hello.Claim.Phase }
				if !slices.ContainsFunc(s.Callers(), current) {
					t.Errorf("callers: %+v", s.Callers())
				}
				c.hangUp()
				if left := s.Callers(); len(left) > 0 {
					t.Errorf("callers after all have left: %+v", left)
				}
			})
		})
	}
}
