package requestlog

import (
	"fmt"
	"net/netip"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"
)

var start = time.Unix(1_800_000_000, 0)

// testLog adds a request each millisecond.
type testLog struct {
	*Log
	now time.Time
}

func newTestLog() *testLog { return &testLog{Log: New(start), now: start} }

func (l *testLog) add(count int, r Request) {
	for range count {
		l.now = l.now.Add(time.Millisecond)
		r.Time = l.now
		l.Add(&r)
	}
}

func paths(result Result) (all []string) {
	for _, r := range result.Requests {
		all = append(all, r.Path)
	}
	return all
}

func statuses(t *testing.T, text string) Statuses {
	t.Helper()
	s, err := ParseStatuses(text)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func TestOneErrorIsFoundAmongTheGoodRequestsOfAnotherGroup(t *testing.T) {
	l := newTestLog()
	failed := Request{
		Group: "api", Client: netip.MustParseAddr("192.0.2.7"), Method: "POST", Host: "shop.test", Path: "/pay",
		Status: 500, Duration: time.Millisecond, Wait: time.Microsecond, Instance: "i-1", Reason: "why", ID: NewID(),
	}
	l.add(50_000, Request{Group: "web", Status: 200})
	l.add(1, failed)
	failed.Time = l.now
	l.add(50_000, Request{Group: "web", Status: 200})

	got := l.Find(Query{Group: "api", Statuses: statuses(t, "5xx"), Limit: 10})
	if len(got.Requests) != 1 || got.Requests[0] != failed {
		t.Errorf("got %+v, want %+v", got.Requests, failed)
	}
	if want := l.now.Add(-keptRequests * time.Millisecond); !got.AllSince.Equal(want) {
		t.Errorf("all requests are kept since %v, want %v", got.AllSince, want)
	}
	if !got.FailedOrSlowSince.Equal(start) {
		t.Errorf("failed requests are kept since %v, want the start", got.FailedOrSlowSince)
	}
}

func TestAQueryFindsWhatMeetsAllItsConditions(t *testing.T) {
	l := newTestLog()
	l.add(1, Request{Group: "web", Path: "/good", Status: 200})
	l.add(1, Request{Group: "web", Path: "/missing", Status: 404})
	cursor := l.Find(Query{}).Sequence
	l.add(1, Request{Group: "web", Path: "/slow", Status: 200, Duration: 2 * time.Second})
	l.add(1, Request{Group: "web", Path: "/failed", Status: 503, Duration: time.Second})
	l.add(1, Request{Group: "web2", Path: "/other", Status: 503})
	for want, q := range map[string]Query{
		"[/good /missing /slow /failed] 0": {Limit: 9},
		"[/slow /failed] 2":                {Limit: 2},
		"[/missing] 0":                     {Limit: 9, Statuses: statuses(t, "404")},
		"[/good /slow] 0":                  {Limit: 9, Statuses: statuses(t, "2XX")},
		"[/slow] 0":                        {Limit: 9, SlowerThan: time.Second},
		"[] 0":                             {Limit: 9, SlowerThan: time.Second, Statuses: statuses(t, "5xx")},
		"[/failed] 0":                      {Limit: 9, Since: start.Add(4 * time.Millisecond)},
		"[/slow /failed] 0":                {Limit: 9, After: cursor},
		"[/missing /slow /failed] 1":       {Limit: 3, After: cursor + 1000}, // from before a restart
	} {
		q.Group = "web"
		result := l.Find(q)
		if got := fmt.Sprint(paths(result), result.Omitted); got != want {
			t.Errorf("%+v: got %s, want %s", q, got, want)
		}
	}
	for _, text := range []string{"5", "50x", "5000", "x", "099", "5xx\n"} {
		if _, err := ParseStatuses(text); err == nil {
			t.Errorf("%q counts as a status", text)
		}
	}
}

func TestAGroupKeepsItsNewestFailedOrSlowRequestsOnce(t *testing.T) {
	l := newTestLog()
	l.add(keptFailedOrSlow, Request{Group: "web", Status: 500})
	l.add(30, Request{Group: "web", Status: 502, Duration: 2 * time.Second})
	for _, step := range []struct{ others, want int }{{0, 130}, {keptRequests - 130, 130}, {1, 129}, {99, 100}, {30, 100}} {
		l.add(step.others, Request{Group: "other", Status: 200})
		if got := len(l.Find(Query{Group: "web", Limit: 1000}).Requests); got != step.want {
			t.Errorf("after %d more requests, %d are kept, want %d", step.others, got, step.want)
		}
	}
	if got := l.Find(Query{Group: "web"}).FailedOrSlowSince; !got.Equal(start.Add(30 * time.Millisecond)) {
		t.Errorf("failed requests are kept since %v", got)
	}
}

func TestLongPollsPushOutNoError(t *testing.T) {
	l := newTestLog()
	l.add(1, Request{Group: "web", Path: "/pay", Status: 500})
	l.add(2*keptRequests, Request{Group: "web", Status: 200, Duration: time.Minute})
	found := l.Find(Query{Group: "web", Statuses: statuses(t, "5xx"), Limit: 9})
	if !slices.Equal(paths(found), []string{"/pay"}) || !found.FailedOrSlowSince.Equal(start) {
		t.Errorf("found %+v", found)
	}
}

func TestTheGroupWithTheOldestFailureMakesWay(t *testing.T) {
	l := newTestLog()
	for n := range maxRings + 1 {
		l.add(1, Request{Group: fmt.Sprint(n), Path: fmt.Sprint("/", n), Status: 500})
	}
	l.add(keptRequests, Request{Group: "other", Status: 200})
	evicted := l.Find(Query{Group: "0", Limit: 9})
	if len(evicted.Requests) > 0 || !evicted.FailedOrSlowSince.Equal(start.Add(time.Millisecond)) {
		t.Errorf("the evicted group has %+v", evicted)
	}
	for n := 1; n <= maxRings; n++ {
		if got := paths(l.Find(Query{Group: fmt.Sprint(n), Limit: 9})); !slices.Equal(got, []string{fmt.Sprint("/", n)}) {
			t.Errorf("group %d has %v", n, got)
		}
	}
}

func TestAClientsTextIsPrintableAndCut(t *testing.T) {
	l := newTestLog()
	long := strings.Repeat("a", 1000)
	l.add(1, Request{Group: "web", Method: "GET", Host: "a b", Path: "/<b>\x1b[2J\n\u009b\u202e\xff"})
	l.add(1, Request{Group: "web", Method: long, Host: long, Path: long, Instance: "i-1", Reason: "why"})
	got := l.Find(Query{Group: "web", Limit: 2}).Requests
	if r := got[0]; r.Host != "a%20b" || r.Path != "/<b>%1B[2J%0A%C2%9B%E2%80%AE%FF" {
		t.Errorf("got %+v", r)
	}
	want := []string{long[:maxMethod] + "…", long[:maxHost] + "…", long[:maxPath] + "…", "i-1", "why"}
	if r := got[1]; !slices.Equal([]string{r.Method, r.Host, r.Path, r.Instance, r.Reason}, want) {
		t.Errorf("got %+v", r)
	}
}

func heapInUse() int64 {
	runtime.GC()
	var stats runtime.MemStats
	runtime.ReadMemStats(&stats)
	return int64(stats.HeapAlloc)
}

func TestALogTakesAtMost16MiB(t *testing.T) {
	before := heapInUse()
	l := newTestLog()
	for n := range 2_000 {
		l.add(10, Request{Group: fmt.Sprint(n), Path: strings.Repeat("a", 8<<10), Status: 500})
	}
	used := heapInUse() - before
	t.Logf("%.1f MiB", float64(used)/(1<<20))
	if used > 16<<20 {
		t.Errorf("the log takes %d bytes", used)
	}
	runtime.KeepAlive(l)
}
