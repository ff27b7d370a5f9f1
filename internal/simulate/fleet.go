package simulate

import (
	"time"

	"github.com/asctl/as/internal/autoscaling"
)

// Fleet is the instances of a simulated group. A policy reads its fields, and changes them through Resize only.
type Fleet struct {
	Now           autoscaling.Time
	Desired       int32 // serving or pending
	Serving       int32
	CooldownUntil autoscaling.Time

	launchTime time.Duration
	launched   int
	// batches has the instances that were launched and are still there, the oldest first. Those of the start are in none.
	batches []batch
	served  int // how many of the batches serve

	needsHosts       bool
	waiting          int32         // pending instances that have no host yet
	cooldown, warmup time.Duration // of the latest scale-out
}

// batch is the instances of one scale-out.
type batch struct {
	size                     int32
	serves, warm, cooledDown autoscaling.Time
}

// Pending returns the number of instances that do not serve yet.
func (f *Fleet) Pending() int32 { return f.Desired - f.Serving }

// Resize launches instances, or removes the newest ones. The cooldown and the warm-up begin when the change is complete.
func (f *Fleet) Resize(to int32, cooldown, warmup time.Duration) {
	switch {
	case to > f.Desired:
		f.waiting, f.cooldown, f.warmup = f.waiting+to-f.Desired, cooldown, warmup
		if !f.needsHosts {
			f.launch(f.waiting)
		}
	case to < f.Desired:
		f.removeNewest(f.Desired - to)
		f.Serving = min(f.Serving, to)
		f.CooldownUntil = max(f.CooldownUntil, f.Now.Add(cooldown))
	}
	f.Desired = to
}

// launch starts some of the waiting instances.
func (f *Fleet) launch(count int32) {
	if serves := f.Now.Add(f.launchTime); count > 0 {
		f.batches = append(f.batches, batch{count, serves, serves.Add(f.warmup), serves.Add(f.cooldown)})
		f.waiting, f.launched = f.waiting-count, f.launched+int(count)
	}
}

func (f *Fleet) removeNewest(count int32) {
	f.waiting, count = max(0, f.waiting-count), count-f.waiting
	for count > 0 && len(f.batches) > 0 {
		newest := &f.batches[len(f.batches)-1]
		removed := min(count, newest.size)
		count -= removed
		if newest.size -= removed; newest.size == 0 {
			f.batches = f.batches[:len(f.batches)-1]
		}
	}
	f.served = min(f.served, len(f.batches))
}

// finishLaunches puts the instances into service whose launch time has passed.
func (f *Fleet) finishLaunches() {
	for ; f.served < len(f.batches) && f.batches[f.served].serves <= f.Now; f.served++ {
		f.Serving += f.batches[f.served].size
		f.CooldownUntil = max(f.CooldownUntil, f.batches[f.served].cooledDown)
	}
}

// warming returns the number of instances that are pending, or serve and still warm up.
func (f *Fleet) warming() int32 {
	count := f.Pending()
	for _, b := range f.batches[:f.served] {
		if b.warm > f.Now {
			count += b.size
		}
	}
	return count
}
