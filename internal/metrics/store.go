package metrics

import (
	"math"
	"sync"
	"sync/atomic"
	"time"

	"github.com/asctl/as/internal/autoscaling"
)

// Sample is one measurement.
type Sample struct {
	Metric   string
	Instance autoscaling.InstanceID // empty: the group as a whole
	Value    float64
	Time     autoscaling.Time // Never: now
	Doubt    Doubt            // why the value is only a lower bound
}

// Limits on the time of a sample, relative to the clock.
const (
	maxAge   = 2 * time.Hour
	maxAhead = time.Minute
)

// Store keeps the samples of all groups. It is safe for concurrent use.
type Store struct {
	now      func() autoscaling.Time
	alarms   Alarms // nil: there are none
	limit    int    // of pushed series
	maxBytes int
	bytes    atomic.Int64 // of the buckets of all series

	mu      sync.RWMutex     // held for reading while a group's mu is taken
	since   autoscaling.Time // the store has all samples since then, see Listen
	groups  map[autoscaling.UID]*group
	series  int
	pushed  int // of series
	loads   loads
	clients clients

	received received
	arrivals atomic.Pointer[Arrivals]                        // nil: not collected
	serving  atomic.Pointer[func(autoscaling.UID) int32]     // see StampServing
	watcher  atomic.Pointer[func(autoscaling.UID, []Sample)] // see WatchPushes
}

// NewStore returns an empty store that does not listen yet. now is the clock
// against which it checks the times of samples. The store keeps what the alarms
// compare, however many samples there are.
func NewStore(now func() autoscaling.Time, alarms Alarms) *Store {
	return &Store{
		now: now, alarms: alarms, limit: maxSeries, maxBytes: maxBytes,
		since: notListening, groups: map[autoscaling.UID]*group{},
	}
}

// Put stores pushed samples of one group and returns how many it accepted. It
// stops at the first sample that it refuses, with an *autoscaling.Error.
func (s *Store) Put(uid autoscaling.UID, batch []Sample) (int, error) {
	return s.put(uid, autoscaling.MetricSourcePush, batch, s.stamp(uid, s.now()))
}

// PutMeasured stores samples that the leader read from a source.
func (s *Store) PutMeasured(uid autoscaling.UID, source string, batch []Sample) (int, error) {
	return s.put(uid, source, batch, s.stamp(uid, s.now()))
}

// WatchPushes has see called with the pushed samples that the store has accepted.
func (s *Store) WatchPushes(see func(group autoscaling.UID, batch []Sample)) { s.watcher.Store(&see) }

func (s *Store) put(uid autoscaling.UID, source string, batch []Sample, in stamp) (accepted int, _ error) {
	if see := s.watcher.Load(); see != nil && source == autoscaling.MetricSourcePush {
		defer func() { (*see)(uid, batch[:accepted]) }()
	}
	if a := s.arrivals.Load(); a != nil {
		defer a.add(Arrival{uid, source})
	}
	if source == autoscaling.MetricSourceProvider {
		defer s.noteStarved(uid, batch, in.time) // the group may not exist yet
	}
	for n := 0; n < len(batch); n++ {
		taken, err := s.addTo(uid, source, batch[n:], in)
		if n += taken; err != nil || n == len(batch) {
			return n, err
		}
		if err := s.addNew(uid, source, &batch[n], in); err != nil {
			return n, err
		}
	}
	return len(batch), nil
}

// addTo adds samples to existing series. It stops at the first sample that has no
// series or is refused.
func (s *Store) addTo(uid autoscaling.UID, source string, batch []Sample, in stamp) (n int, err error) {
	s.mu.RLock()
	defer s.mu.RUnlock()
	g := s.groups[uid]
	if g == nil {
		return 0, nil
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	g.serving.note(in)
	now := in.time
	for n < len(batch) && err == nil {
		key := seriesKey{source, batch[n].Metric}
		found := g.series[key]
		if found == nil {
			break
		}
		for ; n < len(batch) && batch[n].Metric == key.metric; n++ {
			at := batch[n].at(now)
			if err = check(&batch[n], at, now); err != nil {
				break
			}
			found.add(&batch[n], now, g.serving.at(at, in))
		}
		s.fit(uid, key, found, now)
	}
	return n, err
}

// addNew adds a sample and creates its series if necessary.
func (s *Store) addNew(uid autoscaling.UID, source string, sample *Sample, in stamp) error {
	now := in.time
	at, key := sample.at(now), seriesKey{source, sample.Metric}
	if err := check(sample, at, now); err != nil {
		return err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	g := s.groups[uid]
	if g == nil {
		g = &group{series: map[seriesKey]*series{}}
		s.groups[uid] = g
	}
	if g.series[key] == nil {
		if err := s.create(g, key, now); err != nil {
			return err
		}
	}
	g.serving.note(in)
	g.series[key].add(sample, now, g.serving.at(at, in))
	s.recount(g.series[key])
	return nil
}

// second returns the second in which a sample counts. A sample from a clock ahead
// of the cluster's counts now, so that it is not missing from a later period.
func second(at, now autoscaling.Time) int64 { return int64(min(at, now) / 1e6) }

// at returns when the sample was measured.
func (m *Sample) at(now autoscaling.Time) autoscaling.Time {
	if m.Time == autoscaling.Never {
		return now
	}
	return m.Time
}

// doubt returns why a sample that arrives at now is only a lower bound.
func (m *Sample) doubt(now autoscaling.Time) Doubt {
	switch {
	case m.Value < 0:
		return Negative
	case m.Time > now.Add(maxSkew):
		return Ahead
	}
	return m.Doubt
}

func check(sample *Sample, at, now autoscaling.Time) error {
	switch {
	case sample.Metric == "":
		return autoscaling.FieldErrorf("samples.metric", "is required")
	case math.IsNaN(sample.Value) || math.IsInf(sample.Value, 0):
		return autoscaling.FieldErrorf("samples.value", "must be a finite number")
	case at < now.Add(-maxAge):
		return autoscaling.Errorf(autoscaling.OutOfRange, "sample time %s is more than %s in the past", at, maxAge)
	case at > now.Add(maxAhead):
		return autoscaling.Errorf(autoscaling.OutOfRange, "sample time %s is more than %s ahead of the cluster's clock", at, maxAhead)
	}
	return nil
}
