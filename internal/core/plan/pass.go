package plan

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/admission"
	"github.com/asctl/as/internal/core/assess/versions"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/core/disruption"
	"github.com/asctl/as/internal/core/judge"
	"github.com/asctl/as/internal/core/lifecycle"
	"github.com/asctl/as/internal/core/outcome"
	"github.com/asctl/as/internal/core/upkeep"
	"github.com/asctl/as/internal/fsm"
)

// Outside is what a pass knows besides the state.
type Outside struct {
	// HoldReplacements holds the replacement of instances although it is due. It is set for a
	// while after a change of leader, when the recorded health may be outdated.
	HoldReplacements bool
	// Load returns how busy an instance was last seen; see assess.Platform. It may be nil.
	Load func(autoscaling.InstanceID) (percent float64, known bool)
	// Seen is what the leader has gathered for the verdict on the group's version.
	Seen judge.Observations
	// Outlier is the group's instance that fails alone. It may be nil.
	Outlier *outcome.Outlier
	// ParkModes returns the modes in which a provider parks machines. It may be nil.
	ParkModes func(provider string) []autoscaling.ParkMode
	// NeedsReadiness reports whether a provider must not park a new machine as soon as it runs. It may be nil.
	NeedsReadiness func(provider string) bool
	// Forecast lets host groups buy ahead. It may be nil. The writer calls it, too, so it must not wait.
	Forecast upkeep.Forecast
	// Images keeps the instance of an exclusive group until its host has the next image. It may be nil.
	Images upkeep.Images
	// Answers tells which instances are idle. It may be nil. The writer calls it, too.
	Answers disruption.Answers
	// Workers tells which workers are silent. It may be zero.
	Workers upkeep.Workers
}

// Pass is the result of one look at a group.
type Pass struct {
	// Decisions are the changes to write, each in one function of the writer. They check
	// their conditions again, so that an outdated pass does no harm.
	Decisions []Decision
	// Portions reports that activities have more to launch or to remove than fits into one
	// function; see upkeep.Portions. That is written beside the decisions.
	Portions bool
	// Machines are the effects on machines that should be under way.
	Machines []Machine
	// Commands are the jobs that run in instances; see CommandOf.
	Commands []*autoscaling.Instance
	// Shares are the group's parts of access lists and pools.
	Shares []Share
	// Probes are the instances that the service checks itself.
	Probes []*autoscaling.Instance
	// Ask is what the leader has to find out for the next verdict on the group's version.
	Ask judge.Questions
	// Overdue are the instances past their deadlines, by state.
	Overdue [autoscaling.StateCount]int32
	// Wake is the time of the next pass if nothing changes before; 0: never.
	Wake autoscaling.Time
	// Held is true if HoldReplacements kept back a decision. The group needs another pass
	// when that ends.
	Held bool
}

// Decision is one change to write for a group.
type Decision struct {
	Name  string
	Apply func(tx *fsm.Tx, o control.Operations) error
}

// maxPerDecision bounds the instances that one function of the writer changes: log
// entries should stay below 1 MiB.
const maxPerDecision = 500

// Look makes a pass over a group. It reads each live instance once.
func Look(r fsm.Reader, group autoscaling.UID, now autoscaling.Time, outside Outside) *Pass {
	g := r.Group(group)
	p := &Pass{}
	if g == nil || g.State == autoscaling.GroupDeleted {
		return p
	}
	l := look{pass: p, r: r, g: g, now: now, fitting: upkeep.FitDue(g), upkeep: upkeep.NewTally(r, g, now)}
	l.shares.group, l.shares.g = group, g
	l.answers = l.polled(outside.Answers)
	l.upkeep.Answers = l.answers
	l.upkeep.Workers = outside.Workers
	l.survey = upkeep.SurveyWithAnswers(r, g, now, l.answers)
	l.refresh = upkeep.NewRefreshTally(r, g, now)
	if r.Counts(group).Live > 0 { // skips the work for groups without instances
		l.admission = upkeep.AdmissionOf(r, g, now, l.survey)
		l.hosts = upkeep.SilentHostsOf(r, group)
		for i := range r.Instances(group) {
			l.addInstance(i)
		}
	}
	l.decideDeadlines()
	l.decideExclusive()
	l.decideSingleUse()
	l.decideLongerFinishes()
	l.decideInstances(1)
	l.decideUnnamed()
	l.decideHookJobs()
	l.addJobs()
	l.decideBackupStops(outside)
	l.decideOverdue()
	l.decideHosts(outside)
	l.decideGroup(outside)
	l.decideTasks()
	p.Portions = upkeep.PortionsDue(r, group, now)
	l.shares.addStandIns(g)
	p.Shares = l.shares.all()
	p.Ask = l.refresh.Verdict.Ask
	return p
}

// look is the state of a pass.
type look struct {
	pass      *Pass
	r         fsm.Reader
	g         *autoscaling.Group
	now       autoscaling.Time
	survey    upkeep.Survey
	admission upkeep.Admission
	hosts     upkeep.SilentHosts
	shares    shares
	watch     upkeep.OverdueWatch
	upkeep    upkeep.Tally
	refresh   upkeep.RefreshTally
	answers   disruption.Answers

	begin, expire, mark, age, lost, follow, unprotect []autoscaling.InstanceID

	fitting bool // the group has changed since its instances were fitted to it
	unfit   []autoscaling.InstanceID
	unnamed []autoscaling.InstanceID // behind names that the group no longer has
	stopped []*autoscaling.Instance  // for a backup
	hooked  []*autoscaling.Instance  // wait for the job of a hook
}

func (l *look) addInstance(i *autoscaling.Instance) {
	if deadline := assess.DeadlineOf(l.g, i); deadline != 0 {
		if l.now >= deadline || assess.SkipsHooks(l.g, i) || admission.MustStopWaiting(l.r, l.g, i) {
			l.expire = append(l.expire, i.ID)
			l.decideInstances(maxPerDecision)
		} else {
			l.wakeAt(deadline)
		}
	}
	l.wakeAt(l.watch.Add(l.g, i, l.now))
	if upkeep.HasLostMachine(l.r, i) {
		l.lost = append(l.lost, i.ID)
		l.decideInstances(maxPerDecision)
	}
	if l.hosts.Due(l.r, i) {
		l.follow = append(l.follow, i.ID)
		l.decideInstances(maxPerDecision)
	}
	if due, wake := upkeep.ProtectionDue(i, l.now); due {
		l.unprotect = append(l.unprotect, i.ID)
		l.decideInstances(maxPerDecision)
	} else {
		l.wakeAt(wake)
	}
	switch i.State {
	case autoscaling.Initial:
		l.admit(i)
	case autoscaling.InService, autoscaling.Standby:
		due, wake := upkeep.HealthDue(l.g, i, l.now)
		if due {
			l.mark = append(l.mark, i.ID)
			l.decideInstances(maxPerDecision)
		}
		l.wakeAt(wake)
		if upkeep.LifetimeDue(l.g, i, l.now) {
			l.age = append(l.age, i.ID)
			l.decideInstances(maxPerDecision)
		}
	default:
		l.addMachine(i)
	}
	if i.Step == autoscaling.StepHooks && assess.NextJobWait(i) >= 0 {
		l.hooked = append(l.hooked, i)
	}
	if i.Step == autoscaling.StepBackup {
		l.stopped = append(l.stopped, i)
	}
	if l.fitting && upkeep.FitInstance(l.r, l.now, l.g, i) != nil {
		l.unfit = append(l.unfit, i.ID)
	}
	if i.Naming != nil && len(l.g.ServiceNames) == 0 {
		l.unnamed = append(l.unnamed, i.ID)
	}
	l.upkeep.Add(i)
	l.refresh.Add(i)
	l.shares.add(i)
	if assess.ProbeOf(l.g, i) != nil && probed(i) {
		l.pass.Probes = append(l.pass.Probes, i)
	}
}

// admit has the launch of an INITIAL instance begun, or finds when to look again.
func (l *look) admit(i *autoscaling.Instance) {
	ok, wake := l.admission.Admit(i)
	if ok {
		l.begin = append(l.begin, i.ID)
		l.decideInstances(maxPerDecision)
	}
	l.wakeAt(wake)
}

// probed reports whether the service's own probe checks the instance.
func probed(i *autoscaling.Instance) bool {
	return len(i.Addresses) > 0 && i.MachineRunning && (i.State == autoscaling.InService || i.Step == autoscaling.StepCheck)
}

func (l *look) wakeAt(t autoscaling.Time) {
	l.pass.Wake = autoscaling.Earliest(l.pass.Wake, t)
}

func (l *look) decide(name string, apply func(tx *fsm.Tx)) {
	l.try(name, func(tx *fsm.Tx, _ control.Operations) error { apply(tx); return nil })
}

// try adds a decision that may be refused.
func (l *look) try(name string, apply func(tx *fsm.Tx, o control.Operations) error) {
	l.pass.Decisions = append(l.pass.Decisions, Decision{Name: name, Apply: apply})
}

// decideUnlessHeld adds a decision. If held is true, it sets Held instead.
func (l *look) decideUnlessHeld(held bool, name string, apply func(tx *fsm.Tx)) {
	if held {
		l.pass.Held = true
		return
	}
	l.decide(name, apply)
}

// decideInstances turns the collected instances into a decision if there are at least that many.
func (l *look) decideInstances(least int) {
	if len(l.begin)+len(l.expire)+len(l.mark)+len(l.age)+len(l.lost)+len(l.follow)+len(l.unprotect) < max(least, 1) {
		return
	}
	group, survey, begin, expire, mark, age, lost, follow := l.g.UID, l.survey, l.begin, l.expire, l.mark, l.age, l.lost, l.follow
	unprotect := l.unprotect
	l.begin, l.expire, l.mark, l.age, l.lost, l.follow, l.unprotect = nil, nil, nil, nil, nil, nil, nil
	l.decide("instances", func(tx *fsm.Tx) {
		for _, id := range lost {
			upkeep.EndLostMachine(tx, group, id)
		}
		for _, id := range follow {
			lifecycle.FollowHost(tx, group, id)
		}
		for _, id := range expire {
			upkeep.ExpireDeadline(tx, group, id, survey)
		}
		for _, id := range mark {
			upkeep.MarkHealth(tx, group, id)
		}
		for _, id := range age {
			upkeep.SetLifetime(tx, group, id)
		}
		for _, id := range unprotect {
			upkeep.ExpireProtection(tx, group, id)
		}
		upkeep.BeginLaunches(tx, group, begin, survey)
	})
}

// decideFits adds the decisions to fit instances to the group. With the last ones, the group is
// recorded as fitted.
func (l *look) decideFits() {
	group, fitted := l.g.UID, l.g.Generation
	if len(l.unfit) > maxPerDecision {
		fitted = 0 // another pass finds the rest
	}
	for first := true; first || len(l.unfit) > 0; first = false {
		some := l.unfit[:min(len(l.unfit), maxPerDecision)]
		l.unfit = l.unfit[len(some):]
		l.decide("attachments", func(tx *fsm.Tx) { upkeep.FitAttachments(tx, group, some, fitted) })
	}
}

// decideOverdue adds the decision to report instances past their deadlines on the group.
func (l *look) decideOverdue() {
	l.pass.Overdue = l.watch.ByState
	if l.watch.Due(l.g) {
		group, watch := l.g.UID, l.watch
		l.decide("overdue", func(tx *fsm.Tx) { upkeep.MarkOverdue(tx, group, watch) })
	}
}

// decideGroup adds the decisions about the group as a whole.
func (l *look) decideGroup(outside Outside) {
	group, survey := l.g.UID, l.survey
	if steps := upkeep.Deletion(l.r, l.g); len(steps) > 0 {
		for _, write := range steps {
			l.decide("deletion", write)
		}
		return
	}
	if l.hasEndedOrder() {
		return // the other decisions could launch for an override that is over; the next pass takes them
	}
	if l.fitting {
		l.decideFits()
	}
	l.decideStandIns()
	l.decideLatency()
	l.decideDemandSize()
	if upkeep.ProviderDownIsOver(l.r, l.g) {
		l.decide("provider", func(tx *fsm.Tx) { upkeep.EndProviderDown(tx, group) })
	}
	if isOver, wake := versions.StarvedStartIsOver(l.r, l.g, l.now); isOver {
		l.decide("need", func(tx *fsm.Tx) { lifecycle.EndStarvedStart(tx, group) })
	} else {
		l.wakeAt(wake)
	}
	step := l.refreshStep(outside)
	if step != nil && step.Urgent() {
		l.decideRefresh(outside, step)
		return // the other decisions could launch the version that has failed; the next pass takes them
	}
	if upkeep.FailingDue(l.r, l.g, outside.Outlier, l.now) {
		l.decide("failing", func(tx *fsm.Tx) { upkeep.RecordFailing(tx, group, outside.Outlier) })
	}
	if upkeep.ShortenDue(l.r, l.g, l.now) {
		l.decide("backoff", func(tx *fsm.Tx) { upkeep.ShortenPauses(tx, group) })
	}
	if due, victims := upkeep.ReplaceDue(l.r, l.g, l.now); due {
		l.decideUnlessHeld(outside.HoldReplacements, "replacement", func(tx *fsm.Tx) { upkeep.ReplaceUnhealthy(tx, group, victims) })
	}
	l.wakeAt(upkeep.ReplaceWake(l.r, l.g, l.now))
	due, wake := upkeep.ConvergeDue(l.r, l.g, l.now, survey)
	if due {
		l.try("convergence", func(tx *fsm.Tx, o control.Operations) error { return upkeep.Converge(tx, o.Platform, group, survey) })
	}
	l.wakeAt(wake)
	found, wake := l.upkeep.Due(l.r, outside.Load)
	if found.YieldsTo(step) {
		found = nil
	}
	image := outside.Images.Awaited(l.r, l.g, l.now, found)
	if upkeep.ImageWaitDue(l.r, l.g, image) {
		l.decide("image", func(tx *fsm.Tx) { upkeep.RecordImageWait(tx, group, image) })
	}
	l.wakeAt(image.Until())
	if found != nil && image == nil {
		l.decideUnlessHeld(outside.HoldReplacements, "upkeep", func(tx *fsm.Tx) { upkeep.Maintain(tx, group, found) })
	}
	l.wakeAt(wake)
	l.decideWarm(outside) // after the upkeep, or the pool would fill the room that was freed for a replacement
	l.decideRefresh(outside, step)
	l.decideTrial()
	l.decideRoom(outside)
}
