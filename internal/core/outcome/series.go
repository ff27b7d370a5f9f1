package outcome

import (
	"cmp"
	"slices"
	"time"

	"github.com/asctl/as/internal/autoscaling"
)

const (
	// Window is the time over which outcomes are judged. Where they are few, a judgment reaches further back.
	Window = time.Minute
	// Retention is how long a series keeps every sample.
	Retention = 2 * Window
	// depth is how many outcomes a series keeps however old they are: a group may be idle for days before a deploy.
	depth = 100
)

// Counts counts requests or tasks. Ended includes Failed.
type Counts = autoscaling.TaskCounts

func shareOf(c Counts) float64 { return float64(c.Failed) / float64(max(c.Ended, 1)) }

// Kind says whether the outcomes are of requests or of tasks. Its value is a plural noun for messages.
type Kind string

// The kinds of outcomes.
const (
	Requests Kind = "requests"
	Tasks    Kind = "tasks"
)

// Series is the recent history of one instance's outcomes: the requests or tasks that it has completed or failed. The leader
// builds it from readings of the instance's counters. An instance without counters has no series.
type Series struct {
	// Instance is the record at the last reading. The instance may have left since.
	Instance *autoscaling.Instance
	// ReadTime is the time of the last reading, even if that had nothing new.
	ReadTime autoscaling.Time
	// IsSticky is set if a pool's own settings send the same clients or paths to the same instance.
	IsSticky bool
	// Awaited counts the requests that were open at the last reading, if the balancer cannot tell whether they hang.
	Awaited int64
	// WarmTime is until when the instance may fail by its group's settings, because it is still loading.
	WarmTime autoscaling.Time

	samples samples
}

// With returns the series after a reading. The increase of a first reading covers the instance's whole life. With only appends,
// so earlier copies stay valid if one writer owns the newest.
func (s Series) With(i *autoscaling.Instance, increase Counts, at autoscaling.Time) Series {
	since := cmp.Or(s.ReadTime, i.CreateTime)
	s.Instance = i
	s.ReadTime = at
	if increase.Ended > 0 {
		s.samples = append(s.samples, sample{since, at, increase}).recent(at.Add(-Retention), depth)
	}
	return s
}

// Sum returns the outcomes that the series has kept.
func (s Series) Sum() Counts { return s.samples.sum() }

// sample is the increase between two readings.
type sample struct {
	since, time autoscaling.Time
	Counts
}

// samples are in the order of their times.
type samples []sample

func merged(all []Series) samples {
	var m samples
	for _, s := range all {
		m = append(m, s.samples...)
	}
	slices.SortFunc(m, func(a, b sample) int { return cmp.Compare(a.time, b.time) })
	return m
}

// from returns those that lie mostly after start. So the first reading of an old instance is not taken for a recent one.
func (all samples) from(start autoscaling.Time) samples {
	return slices.DeleteFunc(slices.Clone(all), func(s sample) bool { return s.since+(s.time-s.since)/2 < start })
}

// recent returns those that were read after start, and earlier ones until there are that many outcomes.
func (all samples) recent(start autoscaling.Time, least int64) samples {
	var ended int64
	for n, s := range slices.Backward(all) {
		if ended >= least && s.time <= start {
			return all[n+1:]
		}
		ended += s.Ended
	}
	return all
}

// last returns the newest ones that have that many outcomes together.
func (all samples) last(least int64) samples {
	if len(all) == 0 {
		return nil
	}
	return all.recent(all[len(all)-1].time, least)
}

func (all samples) sum() (sum Counts) {
	for _, s := range all {
		sum = sum.Plus(s.Counts)
	}
	return sum
}
