package metrics

import (
	"time"

	"github.com/asctl/as/internal/autoscaling"
)

// Doubt is why the true value may be higher than a sample says. The numbers are shipped, and never change.
type Doubt uint8

// The doubts. The leader names the first three when it measures; the store finds the others.
const (
	NoDoubt  Doubt = iota
	Silent         // a process of a balancer or a host did not report
	Warming        // all measured instances are warming up
	Resized        // the capacity in service changed during the measurement
	Negative       // the value is below zero
	Ahead          // the sender's clock is more than maxSkew ahead
)

// maxSkew is how far a sender's clock may be ahead before its samples are doubted.
const maxSkew = 5 * time.Second

// How long a series' newest sample stands for the present: two of its usual intervals and a second, within these limits.
const (
	minSampleAge = autoscaling.DefaultRulePeriod
	maxSampleAge = 5 * time.Minute
	// firstInterval stands for the interval of a series that has only one sample.
	firstInterval = 15 * time.Second
)

// GroupMean returns the name of the series that has one sample of a provider's metric for each measurement: the mean for
// each unit of capacity. Rules read it.
func GroupMean(metric string) string {
	if metric == autoscaling.MetricCPU {
		return autoscaling.MetricCPU + meanSuffix // a constant: the usual case allocates nothing
	}
	return metric + meanSuffix
}

const meanSuffix = "/mean"

// Level is where a metric stands now.
type Level struct {
	// Present reports whether there is a sample of at most MaxAge. If not, the other fields are undefined.
	Present bool
	MaxAge  time.Duration
	// Newest is the value of the newest sample, and Time its time.
	Newest float64
	Time   autoscaling.Time
	// Mean is that of the samples since From, weighted so that Mean × Serving is the mean of each sample times the capacity
	// that was in service at its time. Serving is 0 if that capacity was 0 or unknown for all of them.
	Mean, Serving float64
	From          autoscaling.Time
	// Doubt is that of the newest doubted sample, however old, and DoubtTime its time.
	Doubt     Doubt
	DoubtTime autoscaling.Time
	// WholeSince is the time before which samples may be missing.
	WholeSince autoscaling.Time
}

// Level returns the level of a metric over the last w.Period, which is at most a minute: the seconds after the one in which
// the period begins. If they have no samples, the newest second that has some stands for them, because a period may be
// shorter than the interval between samples. Level does not allocate.
func (s *Store) Level(uid autoscaling.UID, w Window) Level {
	s.mu.RLock()
	defer s.mu.RUnlock()
	none := Level{MaxAge: max(w.Period, minSampleAge)}
	g := s.groups[uid]
	if g == nil {
		return none
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	key := keyOf(w.Metric)
	found := g.series[key]
	if found == nil {
		return none
	}
	none.MaxAge = max(none.MaxAge, min(2*found.interval()+time.Second, maxSampleAge))
	if w.Until.Sub(found.last.time) > none.MaxAge {
		return none
	}
	l := Level{
		Present: true, MaxAge: none.MaxAge, Newest: found.last.value, Time: found.last.time,
		Doubt: found.doubt, DoubtTime: found.doubtTime, WholeSince: max(s.wholeSince(w.Born), found.since),
	}
	if !key.pushed() { // measurements without a long hole represent their time, whatever is missing
		l.WholeSince = min(l.WholeSince, autoscaling.Time(found.steady*1e6))
	}
	from := min(int64(w.Until.Add(-w.Period)/1e6)+1, found.newest())
	l.From = autoscaling.Time(from * 1e6)
	l.Mean, l.Serving = found.fine.buckets[found.fine.search(from):].load()
	return l
}

// rhythmGaps is how many gaps between samples show their rhythm. It covers two rounds of 30 senders.
const rhythmGaps = 64

// interval returns the longest time that recurs between the seconds that have samples: the second longest of the last gaps.
// So neither one outage nor a burst changes it, and several senders that push at about the same time have their common one.
func (s *series) interval() time.Duration {
	all := s.fine.buckets
	switch len(all) {
	case 0, 1:
		return firstInterval
	case 2:
		return time.Duration(all[1].start-all[0].start) * time.Second
	}
	var longest, next int64
	for n := max(len(all)-rhythmGaps, 1); n < len(all); n++ {
		gap := all[n].start - all[n-1].start
		next = max(next, min(gap, longest))
		longest = max(longest, gap)
	}
	return time.Duration(next) * time.Second
}

// load returns Level's Mean and Serving. There must be a bucket.
func (all buckets) load() (mean, serving float64) {
	var total, capacity, count float64
	for i := range all {
		if b := &all[i]; b.serving > 0 {
			total += b.sum * float64(b.serving)
			capacity += float64(b.count) * float64(b.serving)
			count += float64(b.count)
		}
	}
	if count == 0 || all.haveSameServing() { // without the rounding errors of weights
		return all.statistic(autoscaling.StatisticAverage), float64(all[0].serving)
	}
	return total / capacity, capacity / count
}

func (all buckets) haveSameServing() bool {
	for i := range all {
		if all[i].serving != all[0].serving {
			return false
		}
	}
	return true
}
