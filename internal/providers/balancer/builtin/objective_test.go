package builtin

import (
	"fmt"
	"io"
	"net"
	"net/http"
	"testing"
	"time"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/sys/bubble"
)

const shopUID = "shop"

func setObjective(s *Server, o Objective) { s.SetGroups(web, []Group{{UID: shopUID, Objective: o}}) }

func scores(s *Server) providers.Responses { return s.Report()[0].Responses[shopUID] }

// serveShop serves a group whose instances all have this handler.
func serveShop(t *testing.T, config PoolConfig, o Objective, handler http.Handler, instances ...string) *Server {
	t.Helper()
	s := serve(t, config)
	setObjective(s, o)
	var targets []providers.Target
	for _, instance := range instances {
		target := startBackend(t, instance, handler).target()
		target.Group = shopUID
		targets = append(targets, target)
	}
	s.SetTargets(web, 1, targets)
	soon(t, "the targets are admitted", func() bool { return admitted(s) == len(targets) })
	return s
}

func TestWitnessIsCountedApartAndCountsEndWithTheirTargets(t *testing.T) {
	s := serveShop(t, PoolConfig{}, Objective{time.Minute, "w", true, false}, named("any"), "a", "w")
	for range 4 {
		ask(t, s, http.MethodGet, "")
	}
	setObjective(s, Objective{time.Nanosecond, "w", false, false})
	for range 4 {
		ask(t, s, http.MethodGet, "")
	}
	got, want := scores(s), providers.ResponseCounts{Requests: 6, Slow: 4}
	if got.Witness.Requests != 2 || got.ByInstance["w"].Requests != 0 || got.ByInstance["a"] != want {
		t.Errorf("counted %+v", got)
	}
	s.SetTargets(web, 2, nil)
	ask(t, s, http.MethodGet, "")
	if got := scores(s).ByInstance; len(got) != 1 || got[""].Failed != 1 {
		t.Errorf("without targets: %+v", got)
	}
	setObjective(s, Objective{})
	if got := s.Report()[0].Responses; len(got) > 0 {
		t.Errorf("without an objective: %+v", got)
	}
}

// byPath is a program with one path for each kind of response.
func byPath(delay time.Duration) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		_, _ = io.Copy(io.Discard, r.Body)
		switch r.URL.Path {
		case "/slow":
			time.Sleep(delay)
		case "/fail":
			w.WriteHeader(http.StatusInternalServerError)
		case "/hang":
			<-r.Context().Done()
			panic(http.ErrAbortHandler)
		case "/upgrade":
			w.WriteHeader(http.StatusSwitchingProtocols)
		case "/events":
			w.Header().Set("Content-Type", "text/event-stream")
			fallthrough
		case "/chunks":
			_ = http.NewResponseController(w).Flush()
			<-r.Context().Done()
		}
	}
}

func sendHeadTo(t *testing.T, s *Server, path, fields string) net.Conn {
	t.Helper()
	conn, err := net.Dial("tcp", s.Addr(web))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = conn.Close() })
	fmt.Fprintf(conn, "POST %s HTTP/1.1\r\nHost: shop\r\n%s\r\n", path, fields)
	return conn
}

const upgradeFields = "Connection: upgrade\r\nUpgrade: websocket\r\n"

func TestWhichRequestsMissTheObjective(t *testing.T) {
	type counts = providers.ResponseCounts
	const short, long = time.Millisecond, time.Minute
	for name, c := range map[string]struct {
		path, fields, body string
		objective, pause   time.Duration
		want               counts
	}{
		"slow":            {path: "/slow", objective: short, want: counts{Requests: 1, Slow: 1}},
		"failed":          {path: "/fail", objective: long, want: counts{Requests: 1, Slow: 1, Failed: 1}},
		"abandoned early": {path: "/hang", objective: long},
		"abandoned late":  {path: "/hang", objective: short, pause: 2 * short, want: counts{Requests: 1, Slow: 1, Failed: 1}},
		"chunked":         {path: "/chunks", objective: long, want: counts{Requests: 1}},
		"events":          {path: "/events", objective: long},
		"upgrade":         {path: "/upgrade", fields: upgradeFields, objective: long},
		"broken upload":   {path: "/hang", fields: "Content-Length: 1\r\n", objective: time.Nanosecond},
		"slow upload": {
			path: "/", fields: "Content-Length: 1\r\n", body: "x",
			objective: 2 * time.Second, pause: 2100 * time.Millisecond, want: counts{Requests: 1},
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := serveShop(t, PoolConfig{}, Objective{Latency: c.objective}, byPath(2*short), "a")
			conn := sendHeadTo(t, s, c.path, c.fields)
			if c.path == "/hang" {
				soon(t, "the request is open", func() bool { return open(s, "a") == 1 })
			}
			time.Sleep(c.pause)
			if c.path != "/hang" {
				fmt.Fprint(conn, c.body)
				_, _ = conn.Read(make([]byte, 1))
			}
			_ = conn.Close()
			soon(t, "the request has ended", func() bool { return open(s, "a") == 0 })
			if got := scores(s).ByInstance["a"]; got != c.want {
				t.Errorf("counted %+v, want %+v", got, c.want)
			}
		})
	}
}

func TestShedRequestMissesTheObjectiveOnNoInstance(t *testing.T) {
	t.Parallel()
	s := serveShop(t, PoolConfig{MaxRequestsPerTarget: 1}, Objective{Latency: time.Minute}, byPath(0), "a")
	_, _ = sendHeadTo(t, s, "/events", "").Read(make([]byte, 1))
	ask(t, s, http.MethodGet, "")
	if got := scores(s); got.ByInstance[""].Failed != 1 {
		t.Errorf("counted %+v", got)
	}
}

func TestStreamsAndUpgradesLeaveTheWitnessFree(t *testing.T) {
	for path, want := range map[string]int32{"/events": 3, "/upgrade": 3, "/chunks": 1} {
		s := serveShop(t, PoolConfig{}, Objective{time.Minute, "w", true, false}, byPath(0), "a", "w")
		for range 6 {
			_, _ = sendHeadTo(t, s, path, upgradeFields).Read(make([]byte, 1))
		}
		if got := open(s, "w"); got != want {
			t.Errorf("%s: the witness has %d, want %d", path, got, want)
		}
	}
}

func TestRetryReachesTheWitnessOfAnotherNode(t *testing.T) {
	s := serveShop(t, PoolConfig{}, Objective{time.Minute, "w", false, false}, named("w"), "w")
	other := startBackend(t, "a", named("a"))
	s.SetTargets(web, 2, append(s.Targets(web), other.target()))
	soon(t, "both are admitted", func() bool { return admitted(s) == 2 })
	other.stop()
	load := startLoad(t, s.Addr(web), 4, http.MethodGet, http.MethodPost)
	soon(t, "it serves as an ordinary target", func() bool { return scores(s).ByInstance["w"].Requests > 20 })
	load.stop(t)
}

func poolWithWitness(config PoolConfig) (*pool, *target) {
	p := newPool(web, config, poolMetrics{}, &bell{})
	p.setGroups([]Group{{UID: shopUID, Objective: Objective{time.Second, "0", true, false}}})
	setHealthy(p, providers.Target{Group: shopUID}, providers.Target{Group: shopUID})
	return p, p.find(targetKey{instance: "0"})
}

// passRequest takes a request through the counts, and reports whether it was the witness's.
func passRequest(p *pool) bool {
	x := exchange{pool: p, begin: time.Now()}
	x.target, _ = p.rest.take(preference{})
	x.scoring.board, x.scoring.begin = x.target.board.Load(), x.begin
	x.scoring.number, x.scoring.alone = x.target.witnessLoad.enter(x.begin)
	defer x.endScoring()
	x.score(true)
	return x.scoring.alone
}

func TestWitnessAwaitsEarlierRequestsButNotForEver(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		p, witness := poolWithWitness(PoolConfig{})
		wantFree := func(when string, want bool) {
			t.Helper()
			first, second := passRequest(p), passRequest(p)
			if got := first || second; got != want {
				t.Errorf("%s: free is %t", when, got)
			}
		}
		endless, _ := witness.witnessLoad.enter(time.Now())
		wantFree("with an earlier request", false)
		time.Sleep(time.Second + witnessStreamTime)
		wantFree("with an endless one", true)
		next, _ := witness.witnessLoad.enter(time.Now())
		witness.witnessLoad.leave(endless)
		wantFree("after the end of a forgotten one", false)
		witness.witnessLoad.leave(next)
		wantFree("without any", true)
	})
}

func TestWitnessGetsEachPathOfACycleWithoutAllocations(t *testing.T) {
	p, _ := poolWithWitness(PoolConfig{})
	var seen [2]int
	allocations := testing.AllocsPerRun(10, func() {
		for n := range 100 {
			if passRequest(p) {
				seen[n%2]++
			}
		}
	})
	if allocations > 0 || min(seen[0], seen[1]) < 200 {
		t.Errorf("%v allocations, and the witness got %v", allocations, seen)
	}
}

func TestWitnessOfASwampedGroupStandsInForNobody(t *testing.T) {
	for _, swamped := range []bool{false, true} {
		p, witness := poolWithWitness(PoolConfig{MaxRequestsPerTarget: 100}) // so no gate limits the witness
		p.setGroups([]Group{{UID: shopUID, Objective: Objective{Latency: time.Second, Witness: "0", IsSwamped: swamped}}})
		drowned := p.find(targetKey{instance: "1"})
		drowned.down.Store(true)
		for _, tried := range [][]*target{nil, {drowned}} {
			if got, _ := p.rest.take(preference{tried: tried}); (got == witness) == swamped {
				t.Errorf("swamped %t, after %d attempts: the witness is taken: %t", swamped, len(tried), swamped)
			}
		}
	}
}
