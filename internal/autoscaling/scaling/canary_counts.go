package scaling

import (
	"math"
	"time"

	"github.com/asctl/as/internal/autoscaling"
)

// residualErrors is by how much the share of errors of new instances may stay above that of the old ones.
const residualErrors = 0.005

// InstanceTraffic is an instance in service, with its own responses in the span of a Traffic.
type InstanceTraffic struct {
	Age          time.Duration // since it entered service
	Capacity     int32
	IsProtected  bool
	Good, Errors float64 // by whether their status is below 500
}

// responseCounts are the responses of some instances.
type responseCounts struct{ all, errors float64 }

func (c *responseCounts) add(all, errors float64) {
	c.all += all
	c.errors += errors
}

func (c responseCounts) share() float64 { return c.errors / max(c.all, 1) }

// comparison sets the responses of new instances against those of the old ones in the same samples.
type comparison struct {
	autoscaling.Goodput // of the whole group
	newer, older        responseCounts
	// expected are the errors that the new instances would have had at the old ones' share of each sample. New instances
	// join over time, so a common outage may weigh more in their sum.
	expected float64
}

// add adds a sample. The oldest instances up to the proven capacity are the old ones. The others count from minAge on,
// and the comparison begins with the first of them.
func (c *comparison) add(t *Traffic, proven int32, minAge time.Duration) {
	var newer, older responseCounts
	var capacity int32
	hasBegun := minAge == 0
	for _, i := range t.Instances {
		if capacity < proven {
			older.add(i.Good+i.Errors, i.Errors)
		} else if i.Age >= minAge {
			newer.add(i.Good+i.Errors, i.Errors)
			hasBegun = true
		}
		capacity += i.Capacity
	}
	if !hasBegun {
		return
	}
	c.Span += t.Span
	c.Arrivals += t.Arrivals
	c.Good += t.Completed
	if older.all == 0 { // they may hang on the dependency that refuses the new ones
		return
	}
	c.newer.add(newer.all, newer.errors)
	c.older.add(older.all, older.errors)
	c.expected += newer.all * older.errors / older.all
}

// usualShare returns the share of errors that is not the fault of the new instances.
func (c *comparison) usualShare() float64 {
	return max(c.older.share(), c.expected/max(c.newer.all, 1))
}

func (c *comparison) newOnesFail(f *Fleet) bool {
	return FailsMore(int64(c.newer.errors), int64(c.newer.all), c.usualShare(), f.MaxErrorPercent)
}

// errorsHaveEnded is for instances that are known to have failed, so it gives them less of a margin than newOnesFail.
func (c *comparison) errorsHaveEnded() bool {
	usual := c.usualShare()
	variance := usual * (1 - usual) * (1/max(c.newer.all, 1) + 1/max(c.older.all, 1))
	return c.newer.share() <= usual+residualErrors+2*math.Sqrt(variance)
}

// expectedGood returns the good responses that the span would have had at an earlier goodput. Fewer arrivals lower that.
func (c *comparison) expectedGood(earlier autoscaling.Goodput) float64 {
	return earlier.Good * min(c.Span.Seconds()/earlier.Span.Seconds(), c.Arrivals/max(earlier.Arrivals, 1))
}

// hasFallenFrom reports whether the good responses are below an earlier goodput by more than a share, and not by chance.
func (c *comparison) hasFallenFrom(earlier autoscaling.Goodput, share float64) bool {
	expected := c.expectedGood(earlier)
	chance := 2 * math.Sqrt(expected*(1+expected/max(earlier.Good, 1)))
	return expected-c.Good > max(share*expected, chance)
}
