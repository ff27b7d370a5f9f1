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

// work remembers the instances that have lately had an open request. A connection in mode tcp is none, since it shows no
// responses.
type work struct {
	clock providers.BusyClock

	mu        sync.Mutex
	instances map[string]*workingInstance
}

type workingInstance struct {
	openTime time.Time
	good     providers.GoodResponses
}

// see takes a reading of the process.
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
	for instance, counts := range r.outcomes() {
		if i := w.instances[instance]; i != nil {
			i.good[process] = uint64(counts.Ended - counts.Failed)
		}
	}
}

// isBusy reports whether a check of the instance that times out has waited behind requests.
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
