package haproxy

import (
	"maps"
	"strings"
	"sync"
	"time"

	"github.com/asctl/as/internal/providers"
)

// recheckTime is how long an instance counts as working after its last request. HAProxy shows a check that has timed out
// until the next one has ended.
const recheckTime = 15 * time.Second

// work remembers which instances of a pool have recently had an open request, to tell an instance that is too busy to answer
// a health check from one that hangs. Connections in mode tcp do not count, since HAProxy sees no responses in them.
type work struct {
	clock providers.BusyClock

	mu        sync.Mutex
	instances map[string]*workingInstance
}

type workingInstance struct {
	openTime time.Time
	good     providers.GoodResponses
}

// see records the open requests and the successful responses in the statistics of one HAProxy process.
func (w *work) see(process string, r reading, now time.Time) {
	if r.isTCP() {
		return
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.instances == nil {
		w.instances = map[string]*workingInstance{}
	}
	maps.DeleteFunc(w.instances, func(_ string, i *workingInstance) bool { return now.Sub(i.openTime) > recheckTime })
	for _, row := range r.rows {
		instance, ours := instanceOf(row.text("svname"))
		if !ours || row.open() == 0 {
			continue
		}
		if w.instances[instance] == nil {
			w.instances[instance] = &workingInstance{good: providers.GoodResponses{}}
		}
		w.instances[instance].openTime = now
	}
	for instance, good := range r.answered() {
		if i := w.instances[instance]; i != nil {
			i.good[process] = good
		}
	}
}

// isBusy reports whether a health check that times out can be put down to load: the instance has had an open request within
// recheckTime, and has not gone without a successful response for providers.LongestWork.
func (w *work) isBusy(instance string, now time.Time) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	i := w.instances[instance]
	if i == nil || now.Sub(i.openTime) > recheckTime {
		return false
	}
	return w.clock.Excuses(instance, i.good, now)
}

// IsBusy implements providers.BusyReporter.
func (b *Balancer) IsBusy(pool, instance string) bool {
	p := b.pools[pool]
	return p != nil && p.work.isBusy(instance, time.Now())
}

// timedOut reports whether the server's last check has timed out, on any layer.
func (r row) timedOut() bool { return strings.HasSuffix(r.text("check_status"), "TOUT") }
