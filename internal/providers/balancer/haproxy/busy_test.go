package haproxy

import (
	"fmt"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/test/tier"
)

func TestCheckThatWaitsBehindARequestIsExcused(t *testing.T) {
	tier.Real(t)
	p := startProxy(t)
	b := balancerOf(t, p)
	var onlyWorker sync.Mutex
	arrived := make(chan struct{}, 1)
	released := make(chan struct{})
	release := sync.OnceFunc(func() { close(released) })
	defer release()
	set(t, b, 1, backend(t, "i-1", func(_ http.ResponseWriter, r *http.Request) {
		onlyWorker.Lock()
		defer onlyWorker.Unlock()
		if r.URL.Path == "/slow" {
			arrived <- struct{}{}
			<-released
		}
	}))
	awaitTraffic(t, p, "i-1")
	served := openSlowRequest(t, p, arrived)
	eventually(t, "HAProxy's check times out", func() bool {
		return strings.HasSuffix(column(t, p, "as-i-1", "check_status"), "L7TOUT") && column(t, p, "as-i-1", "status") == "DOWN"
	})
	if s := readStatus(t, b)["i-1"]; s.Health == providers.TargetUnhealthy {
		t.Fatalf("during its request: %+v", s)
	}
	if got := trafficOf(t, b, "http").Awaited; len(got) != 1 || got["i-1"] == 0 {
		t.Errorf("%q are awaited", got)
	}
	release()
	<-served
	eventually(t, "it is healthy again", func() bool { return readStatus(t, b)["i-1"].Health == providers.TargetHealthy })
}

func TestExcuseHasLimits(t *testing.T) {
	start := time.Now()
	for _, c := range []struct {
		name, mode string
		open, good func(second int) int
		wantUntil  int
	}{
		{"a hang", "http", always(1), always(7), 60},
		{"responses for 30 s", "http", always(1), func(second int) int { return min(second, 30) }, 90},
		{"a request of 12 s", "http", func(second int) int { return max(0, 13-second) }, always(0), 28},
		{"no request", "http", always(0), always(7), 0},
		{"a connection", "tcp", always(1), always(0), 0},
	} {
		var w work
		for second := range 200 {
			now := start.Add(time.Duration(second) * time.Second)
			r, _, err := Pool{Backend: "web"}.parseReading(fmt.Sprintf(
				"# pxname,svname,type,mode,scur,hrsp_2xx\nweb,as-i-1,2,,%d,%d\nweb,BACKEND,1,%s,0,0\n", c.open(second), c.good(second), c.mode))
			if err != nil {
				t.Fatal(err)
			}
			w.see("socket", r, now)
			if got := w.isBusy("i-1", now); got != (second < c.wantUntil) {
				t.Fatalf("%s: busy is %v after %d s", c.name, got, second)
			}
		}
	}
}

func always(n int) func(int) int { return func(int) int { return n } }
