package scheduler

import (
	"slices"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/plan"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/upkeep"
)

// contact returns what this leader sees of machines.
func (t *term) contact(now autoscaling.Time) upkeep.Contact {
	return upkeep.Contact{
		Since:        now.Add(-time.Since(t.began)),
		RunningSince: func(i *autoscaling.Instance) autoscaling.Time { return t.runningSince(i, now) },
		LastSeen:     func(i *autoscaling.Instance) autoscaling.Time { return t.lastSeen(i, now) },
		PassesCheck:  t.passesCheck,
	}
}

// passesCheck leaves out the pools whose status cannot be read. The state keeps their last results.
func (t *term) passesCheck(i *autoscaling.Instance) bool {
	isUnread := func(b autoscaling.BalancerAttachment) bool {
		s := t.sets[plan.SetKey{Kind: plan.Pool, Provider: b.Provider, Name: b.Pool}]
		return s == nil || !s.hasStatus
	}
	checked := *i
	checked.Balancers = slices.DeleteFunc(slices.Clone(i.Balancers), isUnread)
	return upkeep.PassesCheck(t.State.View().Reader, t.Operations.Platform, &checked)
}

// uptimeReporter is a compute provider that can tell when a machine was restarted in place.
type uptimeReporter interface {
	RunningSince(machineID string) time.Time
}

func (t *term) runningSince(i *autoscaling.Instance, now autoscaling.Time) autoscaling.Time {
	o := t.observed[i.Provider]
	if o == nil {
		return autoscaling.Never
	}
	if reporter, ok := o.compute.(uptimeReporter); ok {
		if since := reporter.RunningSince(i.MachineID); !since.IsZero() {
			return now.Add(-time.Since(since))
		}
	}
	return autoscaling.Never
}

func (t *term) lastSeen(i *autoscaling.Instance, now autoscaling.Time) autoscaling.Time {
	o := t.observed[i.Provider]
	if o == nil {
		return autoscaling.Never
	}
	if sighter, ok := o.compute.(providers.Sighter); ok {
		if seen := sighter.LastSeen(i.MachineID); !seen.IsZero() {
			return now.Add(-time.Since(seen))
		}
		return autoscaling.Never
	}
	if h := o.host(i.Host); h.responds() {
		return now
	}
	return autoscaling.Never
}
