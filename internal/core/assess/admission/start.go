package admission

import (
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/placement"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/storage"
	"github.com/asctl/as/internal/core/assess/versions"
	"github.com/asctl/as/internal/core/disruption"
	"github.com/asctl/as/internal/fsm"
)

// Groups compete for the memory of shared hosts. This file decides how much free room a launch needs there. Each launch gets one
// row of the table of startRules below: the more urgent it is, the less it has to leave for others. Under every rule, the
// instances' resource limits must fit. A container's use is its measured memory, and its need is what it is expected to use.
// A group's floor is its min_size, and at least 1. Growth is a launch above the floor and, in a group with a pool (a balancer),
// also above the capacity that has served (assess.GrowthThreshold).

// startRule is a row of the table.
type startRule struct {
	// beside is what the launch has to leave room for: the others' limits, their use, their needs, or also a deploy.
	beside placement.Fit
	// displaces is set if instances above their groups' floors are removed to make room. Any launch may remove warm ones.
	displaces bool
	anyway    anyway
}

// anyway is when a launch starts with a warning, although no host has the memory. A need is only an estimate.
type anyway uint8

const (
	never        anyway = iota
	asLastResort        // if neither giving way nor renting can make room
	inOwnPlace          // at once, where the group has served and has no instance now
	atOnce
)

// The rows, from the least urgent, and the launches that they are for:
//   - growth: a scale-out, a warm instance, or a replacement, outside a deploy, above the floor of a group without a pool.
//   - optionalMove: a move that can be left undone, to balance zones or to give a rented host back.
//   - amongEquals: a launch that adds no lasting capacity, but has no priority over other groups, such as the successor of an
//     instance that has left first. The hosts that a host group launches normally have this row too.
//   - withinFloor: a launch that is not growth, or a replacement in a group that has a pool or is not above its floor.
//   - mustStart: a job, or the launch without which a deploy cannot continue.
//   - repair: a launch that is not growth, of a group that keeps an unused place where it has served.
//   - firstInstance: a launch of a group that has no instance, or has them only on lost hosts.
var (
	growth        = startRule{beside: placement.BesideAll}
	optionalMove  = startRule{beside: placement.BesideNeeds}
	amongEquals   = startRule{beside: placement.BesideUse}
	withinFloor   = startRule{beside: placement.BesideUse, displaces: true}
	mustStart     = startRule{beside: placement.BesideUse, displaces: true, anyway: asLastResort}
	repair        = startRule{beside: placement.BesideUse, displaces: true, anyway: inOwnPlace}
	firstInstance = startRule{beside: placement.BesideUse, displaces: true, anyway: atOnce}
)

// Start is a launch that looks for room on hosts, with its row.
type Start struct {
	startRule
	r        fsm.Reader
	g        *autoscaling.Group
	v        *autoscaling.ConfigurationVersion // nil: the group cannot launch
	now      autoscaling.Time
	capacity int32
	job      *autoscaling.Instance        // the job to launch, or nil; it may borrow room (see lenderOf) and volumes
	accepts  func(*autoscaling.Host) bool // nil: any host
}

func newStart(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time, rule startRule) Start {
	return Start{startRule: rule, r: r, g: g, v: assess.ConfigurationOf(r, g), now: now, capacity: autoscaling.MaxSize}
}

// upTo returns the start with another rule, under which the group may launch at most the given capacity.
func (s Start) upTo(capacity int32, rule startRule) Start {
	s.startRule = rule
	s.capacity = capacity
	return s
}

// OfVersion returns the start for another version than the group's own.
func (s Start) OfVersion(v *autoscaling.ConfigurationVersion) Start {
	s.v = v
	return s
}

// InPlaceOfAnother returns the start of a launch that takes the place of an instance which has left first. That is no growth.
func (s Start) InPlaceOfAnother() Start { return s.upTo(s.capacity, amongEquals) }

// Group returns the group as the launch reads it.
func (s Start) Group() *autoscaling.Group { return s.g }

// HasVersion reports whether there is a version to launch. The zero Start has none.
func (s Start) HasVersion() bool { return s.v != nil }

// Capacity returns how much the group may launch by this row.
func (s Start) Capacity() int32 { return s.capacity }

// SkipsGivingWay reports whether the launch may start on a full host before others have given way.
func (s Start) SkipsGivingWay() bool { return s.anyway > asLastResort }

// NextStart returns the group's next launch that adds capacity.
func NextStart(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time) Start {
	if g.HostGroup != nil {
		return newStart(r, g, now, amongEquals)
	}
	s := newStart(r, g, now, growth)
	short := assess.GrowthThreshold(r, g) - assess.StayingCapacity(r, g)
	switch {
	case short > 0 && isEmpty(r, g):
		return s.upTo(short, firstInstance)
	case short > 0 && len(unusedPlaces(r, g)) > 0:
		return s.upTo(short, repair)
	case versions.OwesCapacity(g): // its instance has left first
		return s.upTo(1, mustStart)
	case short > 0:
		return s.upTo(short, withinFloor)
	case assess.CompletesWave(g):
		return s.upTo(g.Refresh.Owed, amongEquals)
	}
	return s
}

// ReplacementStart returns the group's next launch beside an instance that is replaced for the cause. For a deploy, g is
// the group at its goal.
func ReplacementStart(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time, cause disruption.Cause) Start {
	s := newStart(r, g, now, withinFloor)
	least, _ := g.HealthyPercents()
	mayLeaveFirst := least < 100 && !assess.HasPool(g)
	isAboveFloor := !assess.HasPool(g) && assess.RecordedCapacity(r, g.UID) > max(g.Min, 1)
	short := max(g.Min, 1) - assess.StayingCapacity(r, g)
	switch {
	case cause == disruption.Rebalance, cause == disruption.Drain && onlyEmptiesHosts(r, g):
		return s.upTo(s.capacity, optionalMove)
	case g.HostGroup != nil:
		return s.upTo(s.capacity, amongEquals)
	case cause == disruption.Deploy && !mayLeaveFirst:
		return s.upTo(s.capacity, mustStart)
	case cause == disruption.Deploy && isAboveFloor: // one of its own can leave first
		return s.upTo(s.capacity, amongEquals)
	case cause == disruption.Health && isEmpty(r, g):
		return s.upTo(max(g.Min, 1), firstInstance)
	case !isAboveFloor:
		return s
	case short > 0:
		return s.upTo(short, withinFloor)
	}
	return s.upTo(s.capacity, growth)
}

// WarmStart returns the launch of an instance for the group's warm pool.
func WarmStart(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time) Start {
	return newStart(r, g, now, growth)
}

// JobStart returns the launch of a job of the version. Backoffs and anti-affinity do not apply. j is nil if the job has no
// record yet.
func JobStart(r fsm.Reader, g autoscaling.Group, v *autoscaling.ConfigurationVersion, j *autoscaling.Instance, now autoscaling.Time) Start {
	g.Backoffs = nil
	g.OnePerHost = false
	if storage.RunsBeside(r, &g, j) { // the group's last host and its reservation are for the instance
		g.Exclusive = false
	}
	return Start{startRule: mustStart, r: r, g: &g, v: v, now: now, capacity: 1, job: j}
}

// StartElsewhere returns the launch of a recorded instance that needs another host than its own.
func StartElsewhere(r fsm.Reader, i *autoscaling.Instance, now autoscaling.Time) Start {
	g := r.Group(i.Group)
	s := newStart(r, g, now, amongEquals)
	s.v = r.ConfigurationVersion(i.Configuration, i.Version)
	if i.Replaces == "" && assess.StayingCapacity(r, g) > assess.GrowthThreshold(r, g) {
		s.startRule = growth
	}
	return s
}

// isEmpty reports whether the group has no instance, outside lost hosts, that counts as capacity or still runs while it leaves.
// Workers that a drain has stopped for a reboot count until the drain ends: a drain must not lead to a start without memory.
func isEmpty(r fsm.Reader, g *autoscaling.Group) bool {
	for i := range r.Instances(g.UID) {
		isLeaving := i.State.LeavingForGood() && i.MachineRunning
		if !i.HostLost && (i.Counted() || isLeaving) {
			return false
		}
	}
	return !wasStoppedForReboot(r, g)
}

func wasStoppedForReboot(r fsm.Reader, g *autoscaling.Group) bool {
	last := storage.LastServed(r, g)
	if last == nil {
		return false
	}
	h := r.Host(last.Provider, last.Host)
	return h != nil && h.LostSince == 0 && assess.AwaitsReboot(g, h) && last.EndTime >= h.Drain.StartTime
}

// onlyEmptiesHosts reports whether the group's hosts are drained only because their host group could do without them. Such a
// drain can be cancelled.
func onlyEmptiesHosts(r fsm.Reader, g *autoscaling.Group) bool {
	isDrained := func(h *autoscaling.Host) bool { return h.Drain != nil && !assess.IsBeingEmptied(h) }
	return assess.HasInstanceOn(r, g, assess.IsBeingEmptied) && !assess.HasInstanceOn(r, g, isDrained)
}

// relaxed returns the start with only the resource limits left to fit, and whether its rule lets it start now on a host
// that lacks the memory.
func (s Start) relaxed() (_ Start, mayStart bool) {
	switch s.anyway {
	case never:
		return s, false
	case asLastResort:
		if s.rents() || s.yieldBeside(1, nil).isFound() {
			return s, false
		}
		if finishing := s.finishingHosts(); len(finishing) > 0 {
			s.accepts = func(h *autoscaling.Host) bool { return slices.Contains(finishing, h) }
		}
	case inOwnPlace:
		places := unusedPlaces(s.r, s.g)
		s.accepts = func(h *autoscaling.Host) bool { return places[hostKey{h.Provider, h.ID}].Instances > 0 }
	case atOnce: // on any host
	}
	s.beside = placement.BesideLimits
	return s, true
}

// finishingHosts returns the hosts on which an old worker of the group is still leaving. A last-resort launch waits for it
// there, since starting without the memory could make the kernel kill the worker's task.
func (s Start) finishingHosts() []*autoscaling.Host {
	if s.anyway != asLastResort || s.job != nil || assess.HasPool(s.g) {
		return nil
	}
	finishing := map[string]bool{}
	for i := range s.r.Instances(s.g.UID) {
		if i.State.LeavingForGood() {
			finishing[i.Host] = true
		}
	}
	return slices.DeleteFunc(s.eligibleHosts(), func(h *autoscaling.Host) bool { return !finishing[h.ID] })
}
