package upkeep

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/autoscaling/placement"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/admission"
	"github.com/asctl/as/internal/core/lifecycle"
	"github.com/asctl/as/internal/fsm"
)

// Admission decides which INITIAL instances of a group may begin now.
type Admission struct {
	g    *autoscaling.Group
	now  autoscaling.Time
	room int32 // how many more may begin; negative: no bound
	open bool
	held autoscaling.Time // no launch begins before

	limit *assess.RentalLimit
	left  int32 // of max_launches_per_hour
}

// AdmissionOf looks at a group. While LAUNCH_SUSPENDED holds, one instance at a time
// may begin; while the provider is down, none; while instances fail soon after they
// enter service, one after another, none before a pause has passed. A rental limit
// admits one, when its time has come.
func AdmissionOf(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time, s Survey) Admission {
	a := Admission{g: g, now: now, room: -1, held: s.heldUntil, open: g.State != autoscaling.GroupDeleted &&
		!assess.HasCondition(g, autoscaling.ConditionProviderDown)}
	a.left = admission.LaunchesLeft(g, now)
	if assess.HasCondition(g, autoscaling.ConditionLaunchSuspended) {
		by := r.Counts(g.UID).ByState
		a.room = max(0, 1-by[autoscaling.Pending]-by[autoscaling.PendingWait]-by[autoscaling.PendingProceed])
	}
	if limit := assess.RentalLimitOf(r, g, now); limit != nil {
		a.limit = limit
		a.held = max(a.held, limit.Next)
		if a.room != 0 {
			a.room = 1
		}
	}
	return a
}

// Admit reports whether the instance may begin, and takes its place if so. Otherwise it
// returns when to look again; 0: when something changes.
func (a *Admission) Admit(i *autoscaling.Instance) (bool, autoscaling.Time) {
	if i.State != autoscaling.Initial {
		return false, 0
	}
	if kind, until := a.check(i); kind != 0 {
		return false, until
	}
	if i.Origin == autoscaling.OriginAttached {
		return true, 0
	}
	a.left--
	if a.room > 0 {
		a.room--
	}
	return true, 0
}

// check returns what keeps an INITIAL instance from beginning, and until when; 0: nothing. It words no note, since a
// pass may ask for thousands of instances.
func (a *Admission) check(i *autoscaling.Instance) (assess.ObstacleKind, autoscaling.Time) {
	switch {
	case !a.open:
		return assess.ByDeletion | assess.ByProvider, 0
	case i.Origin == autoscaling.OriginAttached:
		return 0, 0 // its machine exists, so that failed launches say nothing about it
	case admission.DescribeLaunchHold(a.g) != "":
		return assess.Halts, 0
	case a.left == 0:
		return assess.ByLaunchLimit, a.now.Add(assess.RoomInterval)
	case a.room == 0:
		return assess.ByTrialLaunch, 0
	case a.now < a.held && a.limit != nil && a.limit.Next == a.held:
		return assess.ByRentalLimit, a.held
	case a.now < a.held:
		return assess.ByCrashLoop, a.held
	}
	if b := placement.FindBackoff(a.g.Backoffs, i.Provider, i.Zone, i.InstanceType); b != nil && a.now < b.Until {
		return assess.ByBackoff, b.Until
	}
	return 0, 0
}

// WhyNotBegun returns why the launch of an INITIAL instance does not begin now, or nil.
func WhyNotBegun(r fsm.Reader, g *autoscaling.Group, i *autoscaling.Instance, now autoscaling.Time,
	s Survey) *assess.Obstacle {
	a := AdmissionOf(r, g, now, s)
	kind, until := a.check(i)
	switch kind {
	case 0:
		return nil
	case assess.ByCrashLoop:
		return s.earlyFailures()
	case assess.ByRentalLimit:
		return &assess.Obstacle{Kind: kind, Why: note.NextLaunch(until, a.limit.Why), Wake: until}
	case assess.ByBackoff:
		b := placement.FindBackoff(g.Backoffs, i.Provider, i.Zone, i.InstanceType)
		return &assess.Obstacle{Kind: kind, Why: note.NextLaunch(until, b.Error), Wake: until}
	default:
		return admission.ObstacleOf(r, g, now, ^kind)
	}
}

// BeginLaunches moves those INITIAL instances to PENDING that are admitted. From then on
// their machines may exist.
func BeginLaunches(tx *fsm.Tx, group autoscaling.UID, instances []autoscaling.InstanceID, s Survey) {
	g := tx.Group(group)
	if g == nil || len(instances) == 0 {
		return
	}
	a := AdmissionOf(tx.Reader, g, tx.Now(), s)
	for _, id := range instances {
		i := tx.Instance(group, id)
		if i == nil {
			continue
		}
		if ok, _ := a.Admit(i); ok {
			lifecycle.BeginLaunch(tx, i)
		}
	}
}

// ExpireDeadline acts on a deadline of the instance that has passed; see
// lifecycle.ExpireDeadline. A launch that waits because others failed early gets more
// time: if it failed, another one would be launched in its place and wait as well.
func ExpireDeadline(tx *fsm.Tx, group autoscaling.UID, id autoscaling.InstanceID, s Survey) {
	g, i := tx.Group(group), tx.Instance(group, id)
	if g != nil && i != nil && i.State == autoscaling.Initial && tx.Now() >= assess.DeadlineOf(g, i) && s.heldUntil != 0 {
		tx.ChangeInstance(group, id, func(i *autoscaling.Instance) bool {
			i.Deadline = s.heldUntil.Add(assess.LaunchTimeout(g.For(i)))
			return true
		})
		return
	}
	lifecycle.ExpireDeadline(tx, group, id)
}
