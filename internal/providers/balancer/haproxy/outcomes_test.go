package haproxy

import (
	"bufio"
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/test/tier"
)

func TestOutcomesOfEachInstanceStartAgainAfterAReload(t *testing.T) {
	tier.Real(t)
	p, b := startMaster(t)
	failing := func(fail http.HandlerFunc) http.HandlerFunc {
		return func(w http.ResponseWriter, r *http.Request) {
			if r.URL.Path == "/work" {
				fail(w, r)
			}
		}
	}
	set(t, b, 1,
		backend(t, "i-good", failing(http.NotFound)),
		backend(t, "i-500", failing(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusInternalServerError) })),
		backend(t, "i-cut", failing(func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) })),
		backend(t, "i-half", failing(func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Content-Length", "100")
			_ = http.NewResponseController(w).Flush()
			time.Sleep(100 * time.Millisecond) // HAProxy passes the head on
		})),
	)
	awaitTraffic(t, p, "i-500", "i-cut", "i-good", "i-half")
	before := trafficOf(t, b, "http").Outcomes
	for range 8 {
		reply, err := p.client("http", false).Get("http://pool/work")
		if err != nil {
			t.Fatal(err)
		}
		_, _ = io.Copy(io.Discard, reply.Body) // one is cut off
		_ = reply.Body.Close()
	}
	want := map[string]autoscaling.TaskCounts{
		"i-good": before["i-good"].Plus(autoscaling.TaskCounts{Ended: 2}),
		"i-500":  before["i-500"].Plus(autoscaling.TaskCounts{Ended: 2, Failed: 2}),
		"i-half": before["i-half"].Plus(autoscaling.TaskCounts{Ended: 2, Failed: 2}),
		"i-cut":  before["i-cut"].Plus(autoscaling.TaskCounts{Ended: 2, Failed: 2}),
	}
	eventually(t, "each instance has two more", func() bool { return maps.Equal(trafficOf(t, b, "http").Outcomes, want) })
	p.reload(t)
	zero := map[string]autoscaling.TaskCounts{"i-good": {}, "i-500": {}, "i-cut": {}, "i-half": {}}
	eventually(t, "the counts are 0", func() bool { return maps.Equal(trafficOf(t, b, "http").Outcomes, zero) })
}

func TestBackendThatBindsRequestsIsSticky(t *testing.T) {
	tier.Real(t)
	for lines, want := range map[string]bool{
		"balance leastconn": false, "balance random": false,
		"balance source": true, "balance uri": true, "balance hdr(host)": true, "cookie id insert dynamic": true,
		"stick-table type ip size 1k\nstick on src": true,
	} {
		p := startWith(t, lines, "hash-type consistent")
		if got := trafficOf(t, balancerOf(t, p), "http").IsSticky; got != want {
			t.Errorf("%q: sticky is %v", lines, got)
		}
		p.kill()
	}
}

// script answers the path /work with these bytes, with a pause between them, and then closes the connection.
func script(parts ...string) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path != "/work" {
			return
		}
		conn, _, err := http.NewResponseController(w).Hijack()
		if err != nil {
			panic(err)
		}
		defer conn.Close()
		for _, part := range parts {
			_, _ = io.WriteString(conn, part)
			time.Sleep(20 * time.Millisecond)
		}
	}
}

func TestEachRequestWithoutAWholeAnswerIsOneFailure(t *testing.T) {
	tier.Real(t)
	const hint = "HTTP/1.1 103 Early Hints\r\nLink: </a>\r\n\r\n"
	head := func(status, length int) string {
		return fmt.Sprintf("HTTP/1.1 %d X\r\nConnection: close\r\nContent-Length: %d\r\n\r\n", status, length)
	}
	success := autoscaling.TaskCounts{Ended: 1}
	failure := autoscaling.TaskCounts{Ended: 1, Failed: 1}
	for name, c := range map[string]struct {
		answer   http.HandlerFunc
		isUpload bool // the client leaves before it has sent its body
		want     autoscaling.TaskCounts
	}{
		"404":                {answer: script(head(404, 0)), want: success},
		"500":                {answer: script(head(500, 0)), want: failure},
		"no answer":          {answer: script(), want: failure},
		"half a head":        {answer: script("HTTP/1.1 200 OK\r\nConte"), want: failure},
		"no HTTP":            {answer: script("a b\r\n\r\n"), want: failure},
		"a cut-off 200":      {answer: script(head(200, 100)), want: failure},
		"a cut-off 500":      {answer: script(head(500, 100)), want: failure},
		"200 after 103":      {answer: script(hint, head(200, 0)), want: success},
		"500 after 103":      {answer: script(hint, head(500, 0)), want: failure},
		"a client that left": {answer: func(_ http.ResponseWriter, r *http.Request) { _, _ = io.Copy(io.Discard, r.Body) }, isUpload: true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			p := startWith(t)
			b := balancerOf(t, p)
			set(t, b, 1, backend(t, "i-1", c.answer))
			awaitTraffic(t, p, "i-1")
			idle := func() bool { return column(t, p, prefix+"i-1", "scur") == "0" }
			for _, isReused := range []bool{false, true} {
				eventually(t, "the last request has ended", idle)
				want := trafficOf(t, b, "http").Outcomes["i-1"]
				for range 3 {
					post(t, p, isReused, c.isUpload)
					want = want.Plus(c.want)
					if isReused {
						want = want.Plus(success)
					}
				}
				eventually(t, "the last request has ended", idle)
				if got := trafficOf(t, b, "http").Outcomes["i-1"]; got != want {
					t.Errorf("after a GET on the same connection: %v: got %+v, want %+v", isReused, got, want)
				}
			}
		})
	}
}

// post sends a POST for /work on a new connection, if wanted after a GET.
func post(t *testing.T, p *proxy, afterGet, isUpload bool) {
	t.Helper()
	conn, err := net.Dial("unix", filepath.Join(p.directory, "http.sock"))
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	replies := bufio.NewReader(conn)
	if afterGet {
		fmt.Fprint(conn, "GET / HTTP/1.1\r\nHost: pool\r\n\r\n")
		if _, err := http.ReadResponse(replies, nil); err != nil {
			t.Fatal(err)
		}
	}
	if isUpload {
		eventually(t, "the GET has ended", func() bool { return column(t, p, prefix+"i-1", "scur") == "0" })
		fmt.Fprint(conn, "POST /work HTTP/1.1\r\nHost: pool\r\nContent-Length: 9\r\n\r\n")
		eventually(t, "the instance has the POST", func() bool { return column(t, p, prefix+"i-1", "scur") == "1" })
		return
	}
	fmt.Fprint(conn, "POST /work HTTP/1.1\r\nHost: pool\r\nConnection: close\r\nContent-Length: 0\r\n\r\n")
	_, _ = io.Copy(io.Discard, replies)
}

func TestAStickTableInAnotherSectionBindsRequests(t *testing.T) {
	tier.Real(t)
	const peers = "peers mine\npeer other 127.0.0.1:1\ntable clients type ip size 1k"
	for lines, want := range map[string]bool{
		"stick on src table mine/clients\n" + peers:                          true,
		"stick on src table kept\nbackend kept\nstick-table type ip size 1k": true,
		peers: false,
	} {
		p := startWith(t, lines)
		b := balancerOf(t, p)
		if got := trafficOf(t, b, "http").IsSticky; got != strings.Contains(lines, peers) {
			t.Errorf("%q: while the configuration is unknown, sticky is %v", lines, got)
		}
		set(t, b, 1)
		if got := trafficOf(t, b, "http").IsSticky; got != want {
			t.Errorf("%q: sticky is %v", lines, got)
		}
		p.kill()
	}
}
