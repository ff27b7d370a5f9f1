package assess

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
)

// ActivityOf returns the activity that moves the instance now, or moved it last.
func ActivityOf(i *autoscaling.Instance) autoscaling.ActivityID {
	switch {
	case i.Leaving != 0:
		return i.Leaving
	case i.Moving != 0:
		return i.Moving
	}
	return i.Activity
}

// StayingInstances returns the first instances of the group that have not begun to leave,
// at most the given number.
func StayingInstances(r fsm.Reader, group autoscaling.UID, most int) []autoscaling.InstanceID {
	var staying []autoscaling.InstanceID
	for i := range r.Instances(group) {
		if len(staying) >= most {
			break
		}
		if IsStaying(i) {
			staying = append(staying, i.ID)
		}
	}
	return staying
}

// LifetimeEnd returns when the instance has to be replaced because of its age; 0:
// never, or the instance has not served yet. Protected instances are replaced too,
// but not during a task. Time on standby counts; an instance that is
// there is replaced after it has come back.
func LifetimeEnd(g *autoscaling.Group, i *autoscaling.Instance) autoscaling.Time {
	if g == nil || g.MaxInstanceLifetime == 0 {
		return 0
	}
	return autoscaling.LifetimeEnd(g.MaxInstanceLifetime, ServedAt(i), i.ID)
}

// IsStaying reports whether the instance has neither left nor begun to leave.
func IsStaying(i *autoscaling.Instance) bool { return i.State.Staying() }

// IsServing reports whether the instance is in service, runs, and has no sign of trouble.
func IsServing(i *autoscaling.Instance) bool {
	return i.State == autoscaling.InService && i.Health != autoscaling.HealthUnhealthy && i.MachineRunning && !i.HostLost &&
		!i.FailsCheck()
}

// IsHostSilent reports whether the instance has a host that does not respond.
func IsHostSilent(r fsm.Reader, i *autoscaling.Instance) bool {
	h := r.Host(i.Provider, i.Host)
	return h != nil && h.IsSilent()
}
