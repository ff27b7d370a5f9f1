package explain

import (
	"cmp"
	"fmt"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
)

// orders describes the override and the timed pause.
func (t *explainer) orders() {
	g := t.group
	if isGoing(g) {
		return
	}
	if o := g.Override; o != nil {
		given := fmt.Sprintf("%s has overridden its bounds with min %d and max %d", giverOf(&o.Order), g.Min, g.Max)
		t.add(Present, withReason(given, o.Order.Reason), o.Order.StartTime)
		t.add(Next, fmt.Sprintf("the override ends at %s; then min_size %d and max_size %d hold again",
			formatTime(o.Order.EndTime), o.MinSetting, o.MaxSetting), o.Order.EndTime)
	}
	if p := g.TimedPause; p != nil {
		t.add(Next, describeTimedPause(p), p.EndTime)
	}
}

func giverOf(o *autoscaling.Order) string { return cmp.Or(o.Principal, "a caller") }

func describeTimedPause(p *autoscaling.Order) string {
	return withReason(fmt.Sprintf("%s has paused it until %s", giverOf(p), formatTime(p.EndTime)), p.Reason)
}

// sizeByOverride returns "" unless the group is at a bound that its override has ordered.
func sizeByOverride(g *autoscaling.Group) string {
	o := g.Override
	isAt := func(bound *int32) bool { return bound != nil && *bound == g.Desired }
	if o == nil || !isAt(o.Min) && !isAt(o.Max) {
		return ""
	}
	return fmt.Sprintf("an override by %s keeps it between %d and %d until %s", giverOf(&o.Order), g.Min, g.Max, formatTime(o.Order.EndTime))
}

// endsOverride reports whether the end of an override has started the activity.
func endsOverride(a *autoscaling.Activity) bool {
	return mentions(a.Cause, note.OverrideEnded(""), note.OverrideCleared("", ""))
}

// raiseMaxCommand returns the command that lets the group grow to the size. A higher max_size does not pass an ordered one.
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
