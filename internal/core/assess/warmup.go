package assess

import (
	"strings"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/scaling"
	"github.com/asctl/as/internal/fsm"
)

// InstanceWarmup returns how long an instance that enters service warms up. A step rule may set that for the instances
// that it launches.
func InstanceWarmup(r fsm.Reader, g *autoscaling.Group, i *autoscaling.Instance) time.Duration {
	a := r.Activity(i.Activity)
	if i.Served || a == nil || a.Trigger.Rule == "" {
		return Warmup(g)
	}
	id := a.Trigger.Rule[strings.LastIndexByte(a.Trigger.Rule, '/')+1:] // the end of its ARI
	return scaling.Warmup(r.Rule(g.UID, id), Warmup(g))
}

// LongestWarmup returns the longest that an instance of the group may warm up.
func LongestWarmup(r fsm.Reader, g *autoscaling.Group) time.Duration {
	longest := Warmup(g)
	for rule := range r.Rules(g.UID) {
		longest = max(longest, scaling.Warmup(rule, 0))
	}
	return longest
}

// WarmingCapacity returns the part of desired that is being launched, or is in service and still warms up. until is the
// earliest time at which all of it can have warmed up. It reads each live instance.
func WarmingCapacity(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time) (warming int32, until autoscaling.Time) {
	warm, launching := int32(0), r.Counts(g.UID).ToLaunch
	for i := range r.Instances(g.UID) {
		switch {
		case !i.Counted():
		case i.State != autoscaling.InService:
			launching += i.Capacity()
		case now < i.WarmUntil:
			warming, until = warming+i.Capacity(), max(until, i.WarmUntil)
		default:
			warm += i.Capacity()
		}
	}
	if launching > 0 {
		until = max(until, now.Add(Warmup(g)))
	}
	// What warms up above desired, such as a replacement beside the instance that it replaces, is no part of it.
	return min(warming+launching, max(g.Desired-warm, 0)), until
}
