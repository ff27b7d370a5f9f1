package readiness

import (
	"slices"
	"strings"

	"github.com/asctl/as/internal/autoscaling"
)

// This file tells a caller who waits for a group why the group's missing instances do not come. The answer is one doubt (a reason
// not to call the group ready), whose code decides how long the caller goes on waiting. A failed launch is reported first. Then
// come a wait that ends by itself, launches that are slowed because instances keep failing, and a condition that prevents
// launches. If nothing is launched for any other reason, as on full hosts, the group is Stalled.

// Shortage is what a group does about the instances that it lacks.
type Shortage struct {
	// IsLaunching reports that some are on their way.
	IsLaunching bool
	// Failure says why launches fail, for which instance, and since when. It is nil if the last launch has succeeded.
	Failure *Doubt
}

// launchDoubts returns the reason why an active group's missing instances do not come, or nil if they launch normally.
func (g Group) launchDoubts(q Request) []Doubt {
	if g.Shortage == nil || g.State != autoscaling.GroupActive {
		return nil
	}
	if q.followsDeploy() && g.Deploy.runs() { // a deploy judges its launches itself
		return nil
	}
	blocked, since := g.describeBlockers()
	wait := g.condition(isWait)
	switch s := g.Shortage; {
	case s.Failure != nil:
		return []Doubt{{
			Code: LaunchFailed, Reason: "has failed, and starts again: " + s.Failure.Reason, Advice: blocked,
			Instance: s.Failure.Instance, Since: s.Failure.Since, IsRetrying: s.IsLaunching || wait != nil,
		}}
	case wait != nil:
		return []Doubt{{Code: LaunchWaits, Reason: wait.Message.String()}}
	case s.IsLaunching && g.condition(isLoop) != nil:
		return []Doubt{{Code: LaunchDelayed, Reason: blocked, Since: since}}
	case s.IsLaunching:
		return nil
	case IsBlocked(g.Conditions):
		return []Doubt{{Code: LaunchBlocked, Reason: blocked, Since: since}}
	}
	return []Doubt{{Code: Stalled, Reason: blocked, Since: since}}
}

// describeBlockers returns the messages of the group's blockers, and when the newest one arose.
func (g Group) describeBlockers() (text string, since autoscaling.Time) {
	var messages []string
	for _, c := range g.Conditions {
		if slices.Contains(blockers, c.Type) {
			messages = append(messages, string(c.Type)+": "+c.Message.String())
			since = max(since, c.Time)
		}
	}
	return strings.Join(messages, "; "), since
}

// blockers are the conditions that say why a group lacks instances.
var blockers = []autoscaling.ConditionType{
	autoscaling.ConditionBelowDesired, autoscaling.ConditionNoCapacity, autoscaling.ConditionNoConfiguration,
	autoscaling.ConditionDependencyMissing, autoscaling.ConditionProviderDown, autoscaling.ConditionHealthStorm,
	autoscaling.ConditionRestored,
}

// IsBlocked reports whether a condition of the group prevents launches. A wait that ends by itself does not count. Nor does a
// lack of capacity or quota, since a group that rules scale may be ready below its desired capacity.
func IsBlocked(conditions []autoscaling.Condition) bool {
	return slices.ContainsFunc(conditions, func(c autoscaling.Condition) bool {
		lacksSpace := c.Type == autoscaling.ConditionNoCapacity || c.Reason == "QUOTA_REACHED"
		return slices.Contains(blockers, c.Type) && !lacksSpace && !isWait(c)
	})
}

// isLoop reports whether the condition says that instances fail soon after they enter service.
func isLoop(c autoscaling.Condition) bool {
	return c.Reason == "CRASH_LOOP" || c.Reason == "UNHEALTHY_LOOP"
}

// isWait reports whether the condition says that launches wait for a predecessor, a job or room.
func isWait(c autoscaling.Condition) bool {
	return c.Reason == "EXCLUSIVE" || c.Reason == "PRE_DEPLOY" || c.Reason == "HOST_ON_ITS_WAY" || c.Reason == "ROOM_BEING_FREED"
}
