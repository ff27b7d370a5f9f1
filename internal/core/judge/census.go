package judge

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/fsm"
)

// census counts the new and the old instances by their states and their checks.
type census struct {
	serving    []*autoscaling.Instance // the new instances in service
	launching  *autoscaling.Instance   // the new instance that has been launching longest
	firstEntry autoscaling.Time        // of those in service; Never: none is
	lastEntry  autoscaling.Time
	// sound and failing count the new instances, except those that are in the refresh's Failures.
	sound, failing       int32
	lastFailing          *autoscaling.Instance
	oldSound, oldFailing int32 // of those in service
}

func takeCensus(e Evidence, now autoscaling.Time) (c census) {
	for _, i := range e.New {
		c.addNew(i)
		c.addHealth(e.State, i, now)
	}
	for _, i := range e.Old {
		switch {
		case i.State != autoscaling.InService:
		case i.FailsCheck():
			c.oldFailing++
		default:
			c.oldSound++
		}
	}
	return c
}

func (c *census) addNew(i *autoscaling.Instance) {
	c.lastEntry = max(c.lastEntry, i.StateTime)
	switch {
	case i.State == autoscaling.InService:
		c.serving = append(c.serving, i)
		c.firstEntry = autoscaling.Earliest(c.firstEntry, i.StateTime)
	case c.launching == nil || i.CreateTime < c.launching.CreateTime:
		c.launching = i
	}
}

func (c *census) addHealth(r fsm.Reader, i *autoscaling.Instance, now autoscaling.Time) {
	marked := i.Health == autoscaling.HealthUnhealthy
	failsPool := i.State == autoscaling.InService && now >= i.GraceUntil && i.FailingPool() != nil
	switch {
	case i.HostLost, i.Stopped, marked && !i.UnhealthySource().IsFallible():
	case marked && assess.BeingReplaced(r, i.Group)[i.ID]:
	case marked, failsPool && !assess.IsHostSilent(r, i):
		c.failing++
		c.lastFailing = i
	default:
		c.sound++
	}
}

// fillsGap reports whether the group is about to get another instance.
func (j *judgment) fillsGap() bool { return j.launching != nil || !j.IsSteady }
