package lifecycle

import (
	"github.com/asctl/as/internal/autoscaling"
)

// LifetimeEnd returns when the instance has to be replaced because of its age; 0:
// never, or the instance has not served yet. Protected instances are replaced too,
// but not during a task. Time on standby counts; an instance that is
// there is replaced after it has come back.
func LifetimeEnd(g *autoscaling.Group, i *autoscaling.Instance) autoscaling.Time {
	if g == nil || g.MaxInstanceLifetime == 0 {
		return 0
	}
	return autoscaling.LifetimeEnd(g.MaxInstanceLifetime, servedAt(i), i.ID)
}

// servedAt returns when the instance first entered service; 0: it has not.
func servedAt(i *autoscaling.Instance) autoscaling.Time {
	if at, ok := FirstServed(i.Timeline); ok {
		return at
	}
	if i.Served {
		return i.CreateTime // the timeline of an older record may lack the entry
	}
	return 0
}
