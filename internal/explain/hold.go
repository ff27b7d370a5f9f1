package explain

import (
	"fmt"

	"github.com/asctl/as/internal/core/assess"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/disruption"
	"github.com/asctl/as/internal/fsm"
)

// describeHold returns the reason, the end and the remedy of a verdict, or "" if the instance may go.
func describeHold(r fsm.Reader, v disruption.Verdict) string {
	if v.MayGo() {
		return ""
	}
	text := v.Why().String()
	if v.End != autoscaling.Never {
		text += " until " + formatTime(v.End)
	}
	way := remedyForHold(r, v)
	return fmt.Sprintf("%s; %s (`%s`)", text, way.advice, way.command)
}

// whyKept words the obstacle of a kept instance. That of a hold gets its end and its remedy.
func whyKept(r fsm.Reader, i *autoscaling.Instance, o *assess.Obstacle, now autoscaling.Time) string {
	if o.Is(assess.ByProtection) {
		return describeHold(r, disruption.Decide(r, r.Group(i.Group), i, o.Cause, now))
	}
	return o.Why.String()
}

// remedyForHold returns the remedy of a verdict, or none if the instance may go.
func remedyForHold(r fsm.Reader, v disruption.Verdict) remedy {
	if v.MayGo() {
		return remedy{}
	}
	advice, command := v.Remedy(r)
	return remedy{advice, asctl(r.Group(v.Instance().Group).Namespace, command)}
}

// heldSurplus returns the verdict of the first instance in service that a scale-in cannot take, because of a protection
// or else because it may be busy. It reports false if there is none.
func (f *finder) heldSurplus(g *autoscaling.Group, byProtection bool) (disruption.Verdict, bool) {
	d := disruption.NewDecider(f.Reader, g, f.now, nil)
	for i := range f.Instances(g.UID) {
		v := d.Decide(i, disruption.ScaleIn)
		if i.State == autoscaling.InService && !v.MayGo() && v.ByProtection() == byProtection {
			return v, true
		}
	}
	return disruption.Verdict{}, false
}
