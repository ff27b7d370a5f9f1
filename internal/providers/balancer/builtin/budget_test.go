package builtin

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"strings"
	"sync"
	"testing"
	"time"

	"golang.org/x/net/http2"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/sys/bubble"
)

func smallNode(memory int64) *node { return newNode(memory, func() bool { return true }) }

func serveOn(t *testing.T, n *node, config PoolConfig) *Server {
	config.Listen, config.Mode = freshHost()+":7500", ModeHTTP
	s, err := NewServer(Config{Pools: map[string]PoolConfig{web: config}})
	if err != nil {
		t.Fatal(err)
	}
	s.pools[web].node = n
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() { s.Run(ctx) })
	t.Cleanup(func() { cancel(); running.Wait() })
	until(t, s, "the pool listens", func() bool { return s.Addr(web) != "" })
	return s
}

func (b *budget) inUse() int64 {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.used
}

func (b *headBudget) inUse() int64 {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.used + b.evicted
}

func awaitNoMemory(t *testing.T, n *node) {
	t.Helper()
	soon(t, "all memory is returned", func() bool {
		return n.requests.inUse()|n.waiting.inUse()|n.refusals.inUse()|n.heads.inUse() == 0
	})
}

func TestFloodedGroupsLeaveMemoryForAnother(t *testing.T) {
	b := &budget{limit: 192 << 20}
	var claims []claim
	for group := range 100 {
		before := len(claims)
		for c, ok := b.take(fmt.Sprint(group), requestCost); ok; c, ok = b.take(fmt.Sprint(group), requestCost) {
			claims = append(claims, c)
		}
		if got := len(claims) - before; group < 32 && got < 10 {
			t.Errorf("group %d has %d requests", group, got)
		}
	}
	if b.used > b.limit {
		t.Errorf("%d bytes are used", b.used)
	}
	for _, c := range claims {
		c.release()
	}
	if b.used != 0 || len(b.byGroup) != 0 {
		t.Errorf("%d bytes are left: %v", b.used, b.byGroup)
	}
}

func TestHeldAndQueuedRequestsOfAllPoolsShareABudget(t *testing.T) {
	n := smallNode(4 << 20) // a group has ten places
	holding, queueing := serveOn(t, n, PoolConfig{}), serveOn(t, n, PoolConfig{MaxRequestsPerTarget: 1})
	other := groupNamed("other", "other")
	other.HoldTimeout = time.Minute
	holding.SetGroups(web, []Group{sleeper, other})
	queueing.SetGroups(web, []Group{{UID: "g"}})
	block := func(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() }
	queueing.SetTargets(web, 1, []providers.Target{startBackend(t, "i-1", http.HandlerFunc(block)).target()})
	var conns []net.Conn
	for range 10 {
		conns = append(conns, sendText(t, holding, getOf("/")))
	}
	awaitHeld(t, holding, 10)
	wantFor(t, holding, "web", http.StatusServiceUnavailable, errNoMemory.Error())
	conns = append(conns, sendText(t, queueing, getOf("/")))
	soon(t, "a request that need not wait is served", func() bool { return open(queueing, "i-1") == 1 })
	wantFor(t, queueing, "web", http.StatusServiceUnavailable, errNoMemory.Error())
	conns = append(conns, sendText(t, holding, getFor("other")))
	soon(t, "another group's is held", func() bool { return demandOf(holding, "other").Held == 1 })
	for _, conn := range conns {
		conn.Close()
	}
	awaitNoMemory(t, n)
}

func TestStreamsCountUntilTheirResponsesAreSent(t *testing.T) {
	n := smallNode(4 << 20)
	s := serveOn(t, n, PoolConfig{TLS: anyTLS(t)})
	s.SetTargets(web, 1, []providers.Target{appTarget(t, "shop")})
	conn := openStreams(t, s, 0, 50)
	for framer := http2.NewFramer(nil, conn); ; {
		if frame, err := framer.ReadFrame(); err != nil {
			t.Fatal(err)
		} else if frame.Header().Type == http2.FrameRSTStream {
			break
		}
	}
	soon(t, "the target is done", func() bool { return open(s, "i-shop") == 0 })
	if n.requests.inUse() < n.requests.limit/2 || n.refusals.inUse() == 0 {
		t.Errorf("responses take %d bytes, refusals %d", n.requests.inUse(), n.refusals.inUse())
	}
	conn.Close()
	awaitNoMemory(t, n)
}

func TestTheOldestUnfinishedHeadGivesUpItsMemory(t *testing.T) {
	const line = "POST / HTTP/1.1\r\nHost: web\r\n"
	for name, text := range map[string]string{
		"first":         line + numbered("h%x:,,,\r\n", 900),
		"pipelined":     getOf("/") + line + numbered("h%x:\r\n", 400),
		"TLS first":     line + numbered("h%x: a-value-of-some-size\r\n", 900),
		"TLS pipelined": getOf("/") + line + numbered("h%x:\r\n", 100),
		"no handler":    line + "Expect: much\r\nContent-Length: 9\r\n" + numbered("h%x:,,,\r\n", 900) + "\r\n",
	} {
		t.Run(name, func(t *testing.T) {
			n, config := smallNode(12<<20), PoolConfig{} // for one such head
			if strings.HasPrefix(name, "TLS") {
				config.TLS = anyTLS(t)
			}
			s := serveOn(t, n, config)
			s.SetTargets(web, 1, []providers.Target{appTarget(t, "shop")})
			send := func(text string) net.Conn {
				if config.TLS == nil {
					return sendText(t, s, text)
				}
				conn := dialTLS(t, s, "http/1.1")
				io.WriteString(conn, text)
				return conn
			}
			ordinary := send(getOf("/"))
			wantResponse(t, ordinary, http.StatusOK, "shop")
			oldest := send(text)
			soon(t, "the head counts", func() bool { return n.heads.inUse() > n.heads.limit/2 })
			newest := send(text)
			oldest.SetDeadline(time.Now().Add(readHeaderTimeout * 3 / 4))
			if _, err := io.Copy(io.Discard, oldest); errors.Is(err, os.ErrDeadlineExceeded) {
				t.Error("the oldest stays open")
			}
			io.WriteString(ordinary, getOf("/"))
			wantResponse(t, ordinary, http.StatusOK, "shop")
			newest.Close()
			awaitNoMemory(t, n)
		})
	}
}

func TestAQuietPathNeedsALeaderButOutlastsAnElection(t *testing.T) {
	for without, want := range map[time.Duration]error{0: errAsleep, 2 * time.Second: errAsleep, time.Hour: errNoTarget} {
		bubble.Test(t, func(t *testing.T) {
			p, began := newPool(web, PoolConfig{}, poolMetrics{}, &bell{}), time.Now()
			p.node.hasLeader = func() bool { return time.Since(began) >= without }
			p.setGroups([]Group{sleeper})
			v := p.arrive("", "/quiet", nil)
			if _, err := v.acquire(t.Context(), preference{}); !errors.Is(err, want) || time.Since(began) > electionTimeout {
				t.Errorf("%s without a leader: %v after %s, want %v", without, err, time.Since(began), want)
			}
		})
	}
}
