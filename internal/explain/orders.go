package explain

import (
	"cmp"
	"fmt"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
)

// orders describes the group's orders, the changes that end by themselves: an override of its bounds, and a timed pause.
func (t *explainer) orders() {
	g := t.group
	if isGoing(g) {
		return
	}
	if o := g.Override; o != nil {
		t.add(Present, describeOverride(g), o.Order.StartTime)
		t.add(Next, fmt.Sprintf("after the override, min_size %d and max_size %d hold again", o.MinSetting, o.MaxSetting), o.Order.EndTime)
	}
	if p := g.TimedPause; p != nil {
		t.add(Next, describeTimedPause(p), p.EndTime)
	}
}

func describeOverride(g *autoscaling.Group) string {
	if g.Override == nil {
		return ""
	}
	return describeOrder(fmt.Sprintf("the bounds are overridden with min %d and max %d", g.Min, g.Max), &g.Override.Order)
}

func describeTimedPause(p *autoscaling.Order) string { return describeOrder("the group is paused", p) }

// describeOrder returns "" if the order is nil.
func describeOrder(what string, o *autoscaling.Order) string {
	if o == nil {
		return ""
	}
	return withReason(fmt.Sprintf("%s until %s, by %s", what, formatTime(o.EndTime), cmp.Or(o.Principal, "a caller")), o.Reason)
}

// sizeByOverride returns "" unless the group is at a bound that its override has ordered.
func sizeByOverride(g *autoscaling.Group) string {
	o := g.Override
	isAt := func(bound *int32) bool { return bound != nil && *bound == g.Desired }
	if o == nil || !isAt(o.Min) && !isAt(o.Max) {
		return ""
	}
	return "that is a bound of its override"
}

// endsOverride reports whether the end of an override has started the activity.
func endsOverride(a *autoscaling.Activity) bool {
	return mentions(a.Cause, note.OverrideEnded(""), note.OverrideCleared("", ""))
}

// raiseMaxCommand returns the command that lets the group grow to the size. While an override sets the maximum, raising max_size
// has no effect, so the command repeats the override with a higher maximum.
func raiseMaxCommand(g *autoscaling.Group, size int32) string {
	o := g.Override
	if o == nil || o.Max == nil {
		return asctl(g.Namespace, "group update", g.ID, "--max", formatSize(size))
	}
	words := []string{"group override", g.ID, "--max", formatSize(size), "--until", o.Order.EndTime.String()}
	if o.Min != nil {
		words = append(words, "--min", formatSize(*o.Min))
	}
	return asctl(g.Namespace, words...)
}
