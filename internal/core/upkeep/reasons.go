package upkeep

import (
	"cmp"
	"maps"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/admission"
	"github.com/asctl/as/internal/core/assess/replace"
	"github.com/asctl/as/internal/core/assess/versions"
	"github.com/asctl/as/internal/core/disruption"
	"github.com/asctl/as/internal/fsm"
)

// The functions of this file tell people what the decisions have found. They run the decisions and have no rules of
// their own, so the two cannot disagree.

// Kept has the obstacle of each instance that is to be replaced, and whose replacement does not start now.
type Kept map[autoscaling.InstanceID]*assess.Obstacle

// add does nothing in a pass, which has a nil map.
func (k Kept) add(i *autoscaling.Instance, o *assess.Obstacle) {
	if k != nil {
		k[i.ID] = o
	}
}

// WhyKept returns the instances that stay although they are unhealthy, too old or on a drained host.
func WhyKept(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time) Kept {
	kept := WhyWornStay(r, g, now)
	maps.Copy(kept, WhyUnhealthyStay(r, g, now))
	return kept
}

// WhyUnhealthyStay is WhyKept for the unhealthy instances. It costs nothing if there are none.
func WhyUnhealthyStay(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time) Kept {
	if r.Counts(g.UID).Unhealthy == 0 {
		return nil
	}
	kept := Kept{}
	due := findReplaceable(r, withStormGuard(r, g, now), now, r.Instances(g.UID), kept)
	if o := heldByRestore(g); o != nil {
		for _, i := range due.victims() {
			kept.add(i, o)
		}
	}
	return kept
}

// WhyWornStay is WhyKept for the instances that are too old or on a drained host.
func WhyWornStay(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time) Kept {
	kept := Kept{}
	d := drainsOf(r, g.UID)
	ages := disruption.NewDecider(r, g, now, nil)
	var all []*autoscaling.Instance
	for i := range r.Instances(g.UID) {
		isWorn := d.move(r, g, i, now) || ages.IsExpired(i)
		if isWorn && !d.forces(r, g, i, now) {
			all = append(all, i)
		}
	}
	if len(all) == 0 {
		return kept
	}
	p := &Maintenance{kept: kept}
	stop := cmp.Or(heldByRestore(g), admission.ObstacleOf(r, g, now, ^assess.Halts), obstacleToMaintenance(r, g, now))
	switch stop {
	case groupIsChanging:
		if o := WhyShort(r, g, now); o.Is(^(assess.ByTurn | assess.ByStart | assess.ByReplacement)) {
			stop = o
		} else if r.Counts(g.UID).Replacing > 0 {
			stop = replace.OthersGoFirst
		}
	case nil:
		p.planReplacements(r, g, now, r.Instances(g.UID))
	}
	replaced := assess.BeingReplaced(r, g.UID)
	for _, i := range all {
		if replaced[i.ID] {
			kept[i.ID] = replace.ReplacementUnderWay
		}
		kept[i.ID] = cmp.Or(kept[i.ID], stop, replace.OthersGoFirst)
	}
	for _, i := range p.victims() {
		delete(kept, i.ID)
		if o := recordedImageWait(i); o != nil {
			kept.add(i, o)
		}
	}
	return kept
}

// heldByRestore is the obstacle of a group for which the leader makes no pass.
func heldByRestore(g *autoscaling.Group) *assess.Obstacle {
	for _, c := range g.Conditions {
		if c.Type == autoscaling.ConditionRestored {
			return &assess.Obstacle{Kind: assess.ByRestore, Why: c.Message}
		}
	}
	return nil
}

// WhyShort returns why the group has less healthy capacity in service than it desires. It returns nil if it has enough,
// or is being deleted.
func WhyShort(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time) *assess.Obstacle {
	counts := r.Counts(g.UID)
	isDeleted := g.State == autoscaling.GroupDeleting || g.State == autoscaling.GroupDeleted
	isComplete := counts.Serving >= g.Desired && counts.Unhealthy == 0
	if isDeleted || isComplete {
		return nil
	}
	s := takeShortfall(r, g)
	if s.healthy >= g.Desired {
		return nil
	}
	if o := heldByRestore(g); o != nil {
		return o
	}
	survey := SurveyOf(r, g, now)
	w := gapOf(r, g, now, survey)
	lacksRecords := assess.StandingCapacity(r, g.UID)-counts.ToLaunch < wantedCapacity(r, g)
	switch {
	case w.launch > 0:
		return launchIsDue(g)
	case w.obstacle != nil:
		return w.obstacle
	case lacksRecords && g.State == autoscaling.GroupPaused:
		return admission.ObstacleOf(r, g, now, ^assess.ByPause)
	}
	if o := s.obstacle(r, g, now, survey); o != nil {
		return o
	}
	if counts.ToLaunch > 0 {
		// A refresh that has removed an instance first launches its own version, which may wait for its job.
		if o := admission.PreDeployBarrier(r, versions.AtRefreshGoal(g)); o != nil {
			return o
		}
		return launchIsDue(g)
	}
	return &assess.Obstacle{Kind: assess.ByTurn, Why: note.DesiredWillFall()}
}

func launchIsDue(g *autoscaling.Group) *assess.Obstacle {
	return &assess.Obstacle{Kind: assess.ByTurn, Why: note.LaunchIsDue(g.LastLaunchError)}
}

// shortfall sorts the instances that count for a group's capacity by what keeps them from serving.
type shortfall struct {
	healthy   int32 // capacity
	unhealthy []*autoscaling.Instance
	recorded  *autoscaling.Instance // the first INITIAL one
	starting  *autoscaling.Instance // the first that has begun; one with a problem, if there is any
}

func takeShortfall(r fsm.Reader, g *autoscaling.Group) (s shortfall) {
	for i := range r.Instances(g.UID) {
		switch {
		case !i.Counted():
		case i.State == autoscaling.InService && i.Health == autoscaling.HealthUnhealthy:
			s.unhealthy = append(s.unhealthy, i)
		case i.State == autoscaling.InService:
			s.healthy += i.Capacity()
		case i.State == autoscaling.Initial:
			s.recorded = cmp.Or(s.recorded, i)
		case s.starting == nil, startProblem(s.starting) == "" && startProblem(i) != "":
			s.starting = i
		}
	}
	return s
}

// obstacle returns the obstacle of the instance that tells most: one that is held up comes before one that is on its
// way.
func (s shortfall) obstacle(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time,
	survey Survey) *assess.Obstacle {
	kept := WhyUnhealthyStay(r, g, now)
	for _, i := range s.unhealthy {
		if o := kept[i.ID]; o.Is(^(assess.ByTurn | assess.ByReplacement)) {
			return keptInstance(i, o)
		}
	}
	if s.recorded != nil {
		if o := WhyNotBegun(r, g, s.recorded, now, survey); o != nil {
			return o
		}
	}
	if i := cmp.Or(s.starting, s.recorded); i != nil {
		return startingInstance(r, g, i, now)
	}
	if len(s.unhealthy) == 0 {
		return nil
	}
	i := s.unhealthy[0]
	if o := kept[i.ID]; o != nil {
		return keptInstance(i, o)
	}
	why := note.ReplacementIsDue(i.ID, i.UnhealthyReason())
	return &assess.Obstacle{Kind: assess.ByTurn, Why: why, Instance: i.ID}
}

func startingInstance(r fsm.Reader, g *autoscaling.Group, i *autoscaling.Instance,
	now autoscaling.Time) *assess.Obstacle {
	problem := startProblem(i)
	if h := r.Host(i.Provider, i.Host); h != nil && h.IsSilent() {
		if o := admission.ObstacleOf(r, g, now, ^assess.ByPredecessor); o != nil {
			return o // the launch cannot move to another host
		}
		problem = note.HostIsSilent(h.ID)
	}
	why := note.InstanceStarts(i.ID, i.State, i.Step, problem)
	return &assess.Obstacle{Kind: assess.ByStart, Why: why, Instance: i.ID}
}

func keptInstance(i *autoscaling.Instance, o *assess.Obstacle) *assess.Obstacle {
	why := note.InstanceIsKept(i.ID, i.UnhealthyReason(), o.Why)
	return &assess.Obstacle{Kind: o.Kind, Why: why, Wake: o.Wake, Instance: i.ID}
}

// startProblem returns the last failure of a check of a starting instance, or else its status.
func startProblem(i *autoscaling.Instance) note.Note {
	if i.AwaitsChecks() && i.HealthMessage() != "" {
		return i.HealthMessage()
	}
	return i.StatusReason
}
