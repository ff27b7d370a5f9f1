package admission

import (
	"cmp"
	"slices"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/placement"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/versions"
	"github.com/asctl/as/internal/core/disruption"
	"github.com/asctl/as/internal/fsm"
)

// This file decides which instances give way to a launch that fits on no host: they are removed so that it gets their room.
// None does unless the launch then fits, and no more than it needs. Instances of a warm pool give way to any launch. Others do
// so only for an urgent launch, such as a job or one below its group's floor (min_size, and at least 1). They must be above their
// own floor, in a group that has no balancer and is neither exclusive nor a host group. The host with the smallest loss is
// chosen. Instances that have just begun to leave cost least, so the next pass chooses the same host and removes nobody else.

// Yield is the instances that give way.
type Yield struct {
	// Places are where the launches fit once these instances, and those that are leaving already, are gone.
	Places    []autoscaling.Reservation
	Instances []*autoscaling.Instance
	// AwaitsAnswers is set while a candidate has not yet answered its first busy check, which tells whether it is idle.
	AwaitsAnswers bool
}

func (y Yield) isFound() bool { return len(y.Places) > 0 }

// Displaces reports whether instances in service give way to the launch, and the room that they free is kept for it.
func (s Start) Displaces() bool { return s.displaces }

// Yield returns who gives way so that up to n of the launches fit. answers are the results of busy checks, by which idle
// instances go before busy ones; nil: all count as idle.
//
// If no removal makes the launch fit beside the measured memory, a launch that may start anyway needs only room within the
// containers' limits. Only one launch at a time gets that exception.
func (s Start) Yield(n int32, answers disruption.Answers) Yield {
	n = min(n, assess.InstancesFor(s.r, s.g, s.capacity), MaxReplacements)
	if !s.yieldBeside(1, nil).isFound() {
		relaxed, mayStart := s.relaxed()
		if !mayStart {
			return Yield{}
		}
		s, n = relaxed, 1
	}
	if y := s.yieldBeside(n, answers); y.isFound() || answers == nil {
		return y
	}
	// Choosing the idle instances first has used up what their groups can spare, and freed too little. Another choice may suffice.
	return s.yieldBeside(n, nil)
}

// yieldBeside returns who gives way so that up to n launches fit beside what the start's rule counts as taken.
func (s Start) yieldBeside(n int32, answers disruption.Answers) (found Yield) {
	y := s.newYielders(answers)
	if len(y.byHost) == 0 {
		return found
	}
	demand := s.demand()
	zones := s.zones()
	var hosts []placement.Host
	for _, h := range s.eligibleHosts() {
		if slices.ContainsFunc(zones, h.IsIn) {
			hosts = append(hosts, s.host(y.room, h))
		}
	}
	found.AwaitsAnswers = y.awaitsAnswers
	for range n {
		at, chosen := y.cheapest(hosts, demand.Admits)
		if at < 0 {
			break
		}
		found.Instances = append(found.Instances, y.take(&hosts[at], chosen)...)
		demand.Place(&hosts[at])
		t := &s.v.Template
		place := autoscaling.Reservation{Provider: t.Provider, Host: hosts[at].ID, CPUMillis: t.CPUMillis, MemoryMiB: t.MemoryMiB}
		found.Places = append(found.Places, place)
	}
	return found
}

// newYielders returns the instances that could give way to the launch.
func (s Start) newYielders(answers disruption.Answers) *yielders {
	y := newYielders(RoomFor(s.r, s.g, s.now), answers)
	groups := s.r.WarmGroups()
	if s.displaces {
		groups = s.r.Groups("")
	}
	for g := range groups {
		isHooked := s.job != nil && s.job.Job.Hook != nil && s.job.Job.Hook.Group == g.UID // its instances may wait for the job
		y.add(g, func(i *autoscaling.Instance) bool {
			return i.Provider == s.v.Template.Provider && (i.Warm || s.displaces && !isHooked && !s.isOfItsDeploy(i))
		})
	}
	return y
}

// isOfItsDeploy reports whether the instance is of the launching group, stays, and already has the version that the group's
// running refresh deploys.
func (s Start) isOfItsDeploy(i *autoscaling.Instance) bool {
	if i.Group != s.g.UID || !s.g.Refresh.Runs() || !assess.IsStaying(i) {
		return false
	}
	goal := versions.MatchRefreshGoal(s.r, s.g.Refresh)
	return goal.Matches(i)
}

// loss orders instances by what it costs if a launch counts on their room, from the cheapest.
type loss uint8

const (
	leavesNow loss = iota
	isWarm
	isIdle
	leavesLate
	isBusy
)

// leavingPatience is how long a launch waits for an instance that is leaving before idle ones give way in its place.
const leavingPatience = 2 * time.Minute

// yielder is an instance that is leaving, or could give way.
type yielder struct {
	*autoscaling.Instance
	share share
	loss  loss
	spent int32 // what its removal takes from the capacity that its group can spare
}

// yielders are the candidates for giving way on the hosts of one provider.
type yielders struct {
	room          *Room
	answers       disruption.Answers
	byHost        map[string][]yielder
	spare         map[autoscaling.UID]int32 // by group, the spare capacity that is left
	awaitsAnswers bool
}

func newYielders(room *Room, answers disruption.Answers) *yielders {
	return &yielders{room: room, answers: answers, byHost: map[string][]yielder{}, spare: map[autoscaling.UID]int32{}}
}

// add adds those of the group's accepted instances and jobs that are leaving or may give way, and resets its spare capacity.
func (y *yielders) add(g *autoscaling.Group, accepts func(*autoscaling.Instance) bool) {
	r, now := y.room.r, y.room.now
	mayRemove := g.State == autoscaling.GroupActive && !assess.Suspends(g, autoscaling.ProcessTerminate)
	if mayRemove && assess.GivesWay(g) {
		y.spare[g.UID] = assess.SpareCapacity(r, g, now)
	}
	if c := r.Counts(g.UID); y.spare[g.UID]+c.Warm+c.Jobs == 0 && !FreesRoom(r, g) {
		return
	}
	replaced := assess.BeingReplaced(r, g.UID)
	var occupancy *Occupancy
	for i := range r.InstancesAndJobs(g.UID) {
		c := yielder{Instance: i}
		isPaired := i.Canary || i.Replacing() || replaced[i.ID]
		switch {
		case i.Host == "", i.HostLost, !accepts(i):
			continue
		case i.State.LeavingForGood() && now.Sub(i.StateTime) < leavingPatience:
			c.loss = leavesNow
		case i.State.LeavingForGood():
			c.loss = leavesLate
		case i.Warm && mayRemove:
			c.loss = isWarm
		case i.ID.IsJob(), !i.Counted(), isPaired, i.Origin == autoscaling.OriginAttached, y.spare[g.UID] == 0:
			continue
		case !disruption.Decide(r, g, i, disruption.GiveWay, now).MayGo():
			continue
		default:
			if occupancy == nil {
				occupancy = y.occupancyOf(g)
			}
			c.spent = i.Capacity()
			c.loss = isIdle
			if _, mayWork := occupancy.busy[i.ID]; mayWork {
				c.loss = isBusy
			}
		}
		c.share = y.room.shareOf(i)
		y.byHost[i.Host] = append(y.byHost[i.Host], c)
	}
}

func (y *yielders) occupancyOf(g *autoscaling.Group) *Occupancy {
	if y.answers == nil {
		return &Occupancy{}
	}
	o := OccupancyOf(y.room.r, g, y.room.now, y.answers)
	y.awaitsAnswers = y.awaitsAnswers || o.AwaitsAnswers
	return &o
}

// cheapest returns the host on which the launch fits with the least loss, and who has to be gone for that; -1: none.
func (y *yielders) cheapest(hosts []placement.Host, fits func(*placement.Host) bool) (at int, chosen []yielder) {
	at = -1
	for n, host := range hosts {
		needed, isEnough := y.choose(host, fits)
		if isEnough && (at < 0 || compareLosses(needed, chosen) < 0) {
			at, chosen = n, needed
		}
	}
	return at, chosen
}

// compareLosses compares by the highest loss, and then by the number of instances. Both are in the order of choose.
func compareLosses(a, b []yielder) int {
	if len(a) == 0 || len(b) == 0 {
		return len(a) - len(b)
	}
	return cmp.Or(cmp.Compare(a[len(a)-1].loss, b[len(b)-1].loss), len(a)-len(b))
}

// choose returns who has to leave the host for fits to hold, by rising loss, and within what each group can spare. If that
// is not enough, it returns all that could leave.
func (y *yielders) choose(host placement.Host, fits func(*placement.Host) bool) (chosen []yielder, isEnough bool) {
	slices.SortStableFunc(y.byHost[host.ID], func(a, b yielder) int {
		return cmp.Or(cmp.Compare(a.loss, b.loss), cmp.Compare(b.share.useMiB, a.share.useMiB), cmp.Compare(b.ID, a.ID))
	})
	spent := map[autoscaling.UID]int32{}
	for _, c := range y.byHost[host.ID] {
		if fits(&host) {
			break
		}
		if spent[c.Group]+c.spent <= y.spare[c.Group] {
			spent[c.Group] += c.spent
			c.share.addTo(&host, -1)
			chosen = append(chosen, c)
		}
	}
	if !fits(&host) {
		return chosen, false
	}
	for n, c := range slices.Backward(chosen) { // an earlier one may free nothing that is lacking
		with := host
		c.share.addTo(&with, 1)
		if fits(&with) {
			host = with
			chosen = slices.Delete(chosen, n, n+1)
		}
	}
	return chosen, true
}

// take counts the chosen ones as gone, and returns those that have yet to give way.
func (y *yielders) take(host *placement.Host, chosen []yielder) (staying []*autoscaling.Instance) {
	for _, c := range chosen {
		c.share.addTo(host, -1)
		y.spare[c.Group] -= c.spent
		y.byHost[host.ID] = slices.DeleteFunc(y.byHost[host.ID], func(other yielder) bool { return other.ID == c.ID })
		if assess.IsStaying(c.Instance) {
			staying = append(staying, c.Instance)
		}
	}
	return staying
}

// FreesRoom reports whether an instance of the group is leaving, and will free its room on its host and in the quota.
func FreesRoom(r fsm.Reader, g *autoscaling.Group) bool {
	if by := r.Counts(g.UID).ByState; by[autoscaling.Terminating]+by[autoscaling.TerminatingWait]+by[autoscaling.TerminatingProceed] == 0 {
		return false
	}
	for i := range r.Instances(g.UID) {
		if i.State.LeavingForGood() && !i.HostLost {
			return true
		}
	}
	return false
}

// MaxReplacements bounds the replacements that one pass over a group begins.
const MaxReplacements = 100
