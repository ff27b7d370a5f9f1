package explain

import (
	"fmt"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/explain/readiness"
	"github.com/asctl/as/internal/fsm"
)

// newCheckTime is how long any changed check is doubted. In that time instances join a new pool, and a balancer that is
// not built in gives its first result.
const newCheckTime = 10 * time.Second

// UnpassedChecks names, for each instance of a group that has one, a check that the leader has not seen it pass with the
// present settings.
type UnpassedChecks func(fsm.Reader, *autoscaling.Group) map[autoscaling.InstanceID]string

// newCheckDoubts is for a group that has got another check. An instance from before keeps the result of the former one
// until it has passed or failed the new one. That can take any time, since the timeouts of a busy instance do not count.
func (t *explainer) newCheckDoubts(unpassed UnpassedChecks) []Doubt {
	earlier := t.servingSinceBeforeChange()
	if len(earlier) == 0 {
		return nil
	}
	if t.now < t.group.CheckChangeTime.Add(newCheckTime) {
		return []Doubt{{Code: readiness.Unproven, Reason: "its health check has changed, and may still fail"}}
	}
	if unpassed == nil {
		return nil
	}
	checks := unpassed(t.Reader, t.group)
	for _, i := range earlier {
		if check := checks[i.ID]; check != "" && t.failedCheck(i) == "" {
			reason := fmt.Sprintf("instance %s has not passed %s since its change; it may fail, or time out behind requests", i.ID, check)
			return []Doubt{{Code: readiness.Unproven, Reason: reason}}
		}
	}
	return nil
}

// servingSinceBeforeChange returns the instances that serve, and were launched before the last change of a check.
func (t *explainer) servingSinceBeforeChange() (earlier []*autoscaling.Instance) {
	g := t.group
	if g.CheckChangeTime == autoscaling.Never {
		return nil
	}
	for i := range t.Instances(g.UID) {
		if t.serves(i) && i.CreateTime <= g.CheckChangeTime {
			earlier = append(earlier, i)
		}
	}
	return earlier
}
