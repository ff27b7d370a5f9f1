package placement

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
)

// precedence says which instances leave before zones, policies and launches are considered. Lower ones leave first.
type precedence int

const (
	asCanary precedence = iota
	asFailing
	byDeadline
	asUsual
)

// IsGoingAnyway reports whether the instance would soon leave without a scale-in: it fails alone, or has a removal deadline.
func IsGoingAnyway(g *autoscaling.Group, i *autoscaling.Instance) bool {
	return g.IsFailing(i) || i.RemovalDeadline() != nil
}

// precedenceAmong returns who of the live instances leaves first. If all that serve have a deadline, the one with the most
// time leaves as usual, and so after the launches.
func (r VictimRules) precedenceAmong(live []*autoscaling.Instance) func(*autoscaling.Instance) precedence {
	last := r.lastServing(live)
	return func(i *autoscaling.Instance) precedence {
		switch {
		case i.Canary:
			return asCanary
		case r.Group.IsFailing(i):
			return asFailing
		case i.RemovalDeadline() != nil && i != last:
			return byDeadline
		}
		return asUsual
	}
}

// lastServing returns the serving instance with the latest deadline, or nil if one without a deadline serves.
func (r VictimRules) lastServing(live []*autoscaling.Instance) (last *autoscaling.Instance) {
	for _, i := range live {
		switch d := i.RemovalDeadline(); {
		case i.State != autoscaling.InService, i.Canary, r.Group.IsFailing(i), r.isBroken(i):
		case d == nil:
			return nil
		case last == nil, d.DrainTime > last.RemovalDeadline().DrainTime:
			last = i
		}
	}
	return last
}

// whyGoingAnyway returns why the instance would leave without a scale-in, or "".
func (r VictimRules) whyGoingAnyway(i *autoscaling.Instance) note.Note {
	switch {
	case r.Group.IsFailing(i):
		return r.Group.FailingInstance.Reason
	case i.RemovalDeadline() != nil:
		return note.HasDeadline()
	}
	return ""
}
