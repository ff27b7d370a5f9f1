package explain

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/admission"
	"github.com/asctl/as/internal/core/disruption"
	"github.com/asctl/as/internal/core/upkeep"
)

// obstacles says why the group is below its desired capacity, and why it keeps instances that are to be replaced. Call
// it after the statements that may have said so already.
func (t *explainer) obstacles() {
	if o := upkeep.WhyShort(t.Reader, t.group, t.now); o != nil && !t.hasSaid(o) {
		t.add(topicOf(o), "it is below its desired capacity: "+o.Why.String(), 0, t.linksOfObstacle(o)...)
	}
	if t.group.State == autoscaling.GroupDeleting {
		return
	}
	t.add(Next, t.describeWindow(), 0)
	kept := upkeep.WhyKept(t.Reader, t.group, t.now)
	var told assess.ObstacleKind // one instance stands for all with that kind
	for _, id := range slices.Sorted(maps.Keys(kept)) {
		o := kept[id]
		if o.Is(told) {
			continue
		}
		told |= o.Kind
		if !t.hasSaid(o) {
			i := t.Instance(t.group.UID, id)
			text := fmt.Sprintf("instance %s %s, and is not replaced yet: %s", id, t.whyDue(i), whyKept(t.Reader, i, o, t.now))
			t.add(topicOf(o), text, 0, t.instanceLink(id))
		}
	}
}

// describeWindow says when a maintenance window that is closed opens, or returns "".
func (t *explainer) describeWindow() string {
	opening := t.group.MaintenanceWindow.OpenFrom(t.now)
	if opening <= t.now {
		return ""
	}
	return "its maintenance window opens at " + formatTime(opening) + ", and replacements for age and by zoneRebalance wait for it"
}

func (t *explainer) hasSaid(o *assess.Obstacle) bool {
	why := strings.ToLower(o.Why.String())
	says := func(s Statement) bool { return strings.Contains(strings.ToLower(s.Text), why) }
	return slices.ContainsFunc(t.statements, says)
}

func (t *explainer) linksOfObstacle(o *assess.Obstacle) []Link {
	if o.Instance == "" {
		return nil
	}
	return []Link{t.instanceLink(o.Instance)}
}

// topicOf returns Problem unless the obstacle is part of ordinary work.
func topicOf(o *assess.Obstacle) Topic {
	if o.Is(assess.ByTurn | assess.ByStart | assess.ByReplacement | assess.ComingRoom | assess.ByMeasurement) {
		return Next
	}
	return Problem
}

// afterObstacle says what the service does about a group that the obstacle keeps short.
func afterObstacle(o *assess.Obstacle) string {
	switch {
	case o.Is(assess.Delays | assess.ByCrashLoop | assess.ByUnhealthyLoop):
		return "the service launches again at " + formatTime(o.Wake)
	case o.Is(assess.ByStart | assess.ByTrialLaunch):
		return "if the instance does not enter service within launch_timeout, the service launches another one"
	case topicOf(o) == Next:
		return "the service continues to launch instances"
	}
	return "the service continues as soon as that changes"
}

// whyDue says why a kept instance is to be replaced.
func (t *explainer) whyDue(i *autoscaling.Instance) string {
	switch {
	case i.Health == autoscaling.HealthUnhealthy:
		return "is unhealthy"
	case t.isTooOld(i):
		return "has reached its maximum lifetime"
	}
	return "is on a host that is being drained"
}

func (t *explainer) isTooOld(i *autoscaling.Instance) bool {
	return disruption.NewDecider(t.Reader, t.group, t.now, nil).IsExpired(i)
}

// keptBy returns why an instance that is to be replaced stays, or nil. Few instances need the decision about all.
func (t *explainer) keptBy(i *autoscaling.Instance) *assess.Obstacle {
	h := t.Host(i.Provider, i.Host)
	isDrained := h != nil && h.Drain != nil
	switch {
	case i.Health == autoscaling.HealthUnhealthy:
		return upkeep.WhyUnhealthyStay(t.Reader, t.group, t.now)[i.ID]
	case isDrained, t.isTooOld(i):
		return upkeep.WhyWornStay(t.Reader, t.group, t.now)[i.ID]
	}
	return nil
}

// replacement says why an instance that is to be replaced stays, or that it is about to leave.
func (t *explainer) replacement(i *autoscaling.Instance) {
	o := t.keptBy(i)
	switch {
	case o != nil:
		t.add(topicOf(o), describeStay(o, whyKept(t.Reader, i, o, t.now)), 0)
	case i.State == autoscaling.InService && i.Health == autoscaling.HealthUnhealthy:
		t.add(Next, "the service is about to replace it", 0)
	}
}

func describeStay(o *assess.Obstacle, why string) string {
	if topicOf(o) == Next {
		return "it is not replaced yet: " + why
	}
	return "it is not replaced: " + why
}

// takesItsTurn reports whether the obstacle is only the pace of replacements that work.
func (t *explainer) takesItsTurn(o *assess.Obstacle) bool {
	const ofCapacity = assess.BySurge | assess.ByQuota | assess.ByFullHosts
	isMoving := assess.LaunchingCount(t.Counts(t.group.UID)) > 0 || admission.FreesRoom(t.Reader, t.group)
	awaitsOthers := o.Is(ofCapacity) && isMoving
	isOrdinary := topicOf(o) == Next || awaitsOthers
	return isOrdinary && t.group.LaunchFailures == 0
}
