package plan_test

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/replace"
	"github.com/asctl/as/internal/core/control/controltest"
	"github.com/asctl/as/internal/core/lifecycle"
	"github.com/asctl/as/internal/core/plan"
	"github.com/asctl/as/internal/core/reports"
	"github.com/asctl/as/internal/core/upkeep"
	"github.com/asctl/as/internal/explain"
	"github.com/asctl/as/internal/fsm"
)

const (
	hostBootTime       = time.Minute
	containerStartTime = 10 * time.Second
	hostWorldTick      = 10 * time.Second
)

// hostWorld has the group "hosts", whose machines from the provider "cloud" are hosts of "sim", and groups of
// containers. By default four containers fit on a host.
type hostWorld struct {
	*simulation
	soldOut  map[string]bool // types and zones
	forecast int32           // for the group "web"
	failing  string          // the group whose new containers fail, whatever their image
	hung     []string        // the hosts that the leader gives up by itself
	isBusy   bool            // each container with a busy check has a task
	onRental func(*autoscaling.Instance)
	passes   map[autoscaling.UID]lastPass
	serving  map[autoscaling.UID]int32

	engineMiB int64 // what the engine of a rented host reports when it joins; 0: nothing

	// checkCreate returns what to write in place of the creation of a container, or nil. It may be nil.
	checkCreate func(fsm.Reader, *autoscaling.Instance) plan.Fact

	bought, started int // machines of hosts, and of containers
	dips            int // how often a container left service while its group needed it
	gave            int // how many of them have given way instead
	peak            int // of the hosts' machines

	longWait      time.Duration // from which on wait takes longer steps
	keepsCapacity bool          // a dip is a failure
}

// lastPass lets a group sleep until the state changes or it asked to be woken.
type lastPass struct {
	index uint64
	wake  autoscaling.Time
}

func newHostWorld(t judge, seed uint64) *hostWorld {
	w := &hostWorld{
		simulation: newSimulation(t, seed), soldOut: map[string]bool{}, longWait: time.Hour,
		passes: map[autoscaling.UID]lastPass{}, serving: map[autoscaling.UID]int32{},
	}
	w.calm, w.check = true, w.observe
	w.ops.Platform.(*controltest.Platform).Compute["cloud"] = nil
	w.record("providers", func(tx *fsm.Tx) {
		tx.PutProviderStore(&autoscaling.ProviderStore{Provider: "cloud", Store: "store"})
		reports.RecordTakesHosts(tx, "sim", true)
	})
	w.bill(0)
	return w
}

func (w *hostWorld) record(what string, fn func(*fsm.Tx)) {
	w.do(what, func(tx *fsm.Tx) error { fn(tx); return nil })
}

func (w *hostWorld) bill(period time.Duration) {
	w.record("catalog", func(tx *fsm.Tx) {
		reports.RecordCatalog(tx, "cloud", autoscaling.Catalog{BillingPeriod: period, Types: []autoscaling.MachineType{
			{Name: "small", CPUMillis: 2000, MemoryMiB: 4000},
			{Name: "medium", CPUMillis: 4000, MemoryMiB: 8000, HourlyPrice: 0.05},
			{Name: "large", CPUMillis: 8000, MemoryMiB: 16000},
		}})
	})
}

func (w *hostWorld) named(id string) *autoscaling.Group {
	return cmp.Or(w.view().GroupByID("default", id), &autoscaling.Group{})
}

func (w *hostWorld) instances(group string) []*autoscaling.Instance {
	return slices.Collect(w.view().Instances(w.named(group).UID))
}

func (w *hostWorld) observe() {
	if w.index%128 == 0 || *seedFlag != 0 {
		w.checkInvariants()
	}
	for g := range w.view().Groups("") {
		counts := w.view().Counts(g.UID)
		for i := range w.view().ReplacingInstances(g.UID) {
			if i.State == autoscaling.InService && assess.BeingReplaced(w.view().Reader, g.UID)[i.Replaces] {
				counts.Serving-- // a canary and the instance beside it count as one
			}
		}
		switch {
		case g.HostGroup != nil:
			w.peak = max(w.peak, int(counts.Live))
		case counts.Serving >= min(w.serving[g.UID], g.Desired):
		case isGivingWay(w.view(), g.UID) && assess.StandingCapacity(w.view().Reader, g.UID) >= assess.Floor(g):
			w.gave += int(w.serving[g.UID] - counts.Serving)
		default:
			w.dips++
		}
		if w.keepsCapacity && w.dips > 0 {
			w.fail("%s loses capacity that it needs: %s", g.ID, w.describe())
		}
		w.serving[g.UID] = counts.Serving
	}
}

func (w *hostWorld) checkInvariants() {
	if broken := w.view().CheckInvariants(); len(broken) > 0 {
		w.fail("broken invariants: %v", broken)
	}
}

// wait lets time pass. A long wait takes longer steps while nothing happens.
func (w *hostWorld) wait(d time.Duration) {
	for end, tick := w.now.Add(d), hostWorldTick; ; w.now = min(end, w.now.Add(tick)) {
		if d >= w.longWait {
			tick = min(2*tick, 2*time.Minute)
		}
		for rounds := 0; w.round(); rounds++ {
			if tick = hostWorldTick; rounds == 100 {
				w.fail("the state does not come to rest")
			}
		}
		if w.now >= end {
			return
		}
	}
}

// round makes the passes that are due and answers their calls. It reports whether anything changed.
func (w *hostWorld) round() bool {
	before := w.index
	w.loseHungHosts()
	for _, g := range w.groups() {
		if !w.chance(30) {
			w.passOver(g)
		}
		for i := range w.view().LiveRecords(g.UID) {
			w.failYoung(i)
			isBusy := i.Step != autoscaling.StepNone || i.ID.IsJob()
			if isBusy && !w.chance(20) {
				w.record(fmt.Sprint(g.ID, " ", i.ID, " ", i.Step), func(tx *fsm.Tx) { w.answer(tx, tx.Instance(g.UID, i.ID)) })
			}
		}
	}
	return w.index != before
}

func (w *hostWorld) passOver(g *autoscaling.Group) {
	last := w.passes[g.UID]
	if isDue := last.wake != 0 && w.now >= last.wake; !isDue && last.index == w.index {
		return
	}
	outside := plan.Outside{HoldReplacements: w.now < w.leader.grace, Forecast: w.expect, Answers: w.answerBusyCheck}
	w.checkReasons(g.UID)
	p := plan.Look(w.view().Reader, g.UID, w.now, outside)
	if p.Held {
		p.Wake = w.now
	}
	w.passes[g.UID] = lastPass{w.index, p.Wake}
	for _, d := range p.Decisions {
		w.do(g.ID+": "+d.Name, func(tx *fsm.Tx) error { return d.Apply(tx, w.ops) })
	}
	if p.Portions {
		for _, portion := range upkeep.Portions(w.view().Reader, w.ops.Platform, g.UID, w.now, w.answerBusyCheck) {
			w.record(g.ID+": portion", portion)
		}
	}
}

func (w *hostWorld) expect(group autoscaling.UID, _ time.Duration) int32 {
	if group != w.named("web").UID {
		return 0
	}
	return w.forecast
}

// failYoung ends or silences a rented machine that has served for a moment, if its image says so.
func (w *hostWorld) failYoung(i *autoscaling.Instance) {
	isDue := i.State == autoscaling.InService && w.now.Sub(i.StateTime) >= hostWorldTick
	if i.Provider != "cloud" || !isDue || w.cloud.off[string(i.ID)] {
		return
	}
	if verb := map[string]string{"dies": "kill", "falls-silent": "silence"}[imageIn(w.view().Reader, i)]; verb != "" {
		w.cloud.off[string(i.ID)] = true
		w.do(verb+" "+string(i.ID), func(tx *fsm.Tx) error { return w.requestAbout(tx, i, verb, "") })
	}
}

func imageIn(r fsm.Reader, i *autoscaling.Instance) string {
	if i == nil {
		return ""
	}
	return r.ConfigurationVersion(i.Configuration, i.Version).Template.Image
}

func (w *hostWorld) answer(tx *fsm.Tx, i *autoscaling.Instance) {
	h := tx.Host(i.Provider, i.Host)
	if i.RunsInInstance() {
		h = tx.Host(i.Provider, replace.InstanceForJob(tx.Reader, i, tx.Now()).Host)
	}
	onBrokenHost := h.IsBought() && imageIn(tx.Reader, tx.FindInstance(autoscaling.InstanceID(h.ID))) == "runs-nothing"
	crashes := onBrokenHost || imageIn(tx.Reader, i) == "crashes" || tx.Group(i.Group).ID == w.failing
	switch {
	case i.Provider == "cloud":
		w.answerForHost(tx, i)
	case h == nil, h.IsSilent():
	case i.IsFinishing() && w.isBusy:
		lifecycle.RecordSignal(tx, i.Group, i.ID, true)
	case i.ID.IsJob() && i.State == autoscaling.InService:
		if lasts, _ := time.ParseDuration(i.Job.Spec.Command[0]); w.now.Sub(i.RunningSince) >= lasts {
			lifecycle.ExitJob(tx, i.Group, i.ID, 0, "")
		}
	case i.Step == autoscaling.StepStart && w.now.Sub(i.CreateTime) < containerStartTime:
	case i.Step == autoscaling.StepStart && crashes:
		reports.RecordMachineGone(tx, reports.MachineGone{Group: i.Group, Instance: i.ID, Message: "exit status 1"})
	default:
		if i.Step == autoscaling.StepCreate && w.checkCreate != nil {
			if instead := w.checkCreate(tx.Reader, i); instead != nil {
				instead(tx)
				return
			}
		}
		if i.Step == autoscaling.StepCreate {
			w.started++
		}
		controltest.Answer(tx, w.ops, i)
	}
}

func (w *hostWorld) answerForHost(tx *fsm.Tx, i *autoscaling.Instance) {
	switch i.Step {
	case autoscaling.StepCreate:
		if w.soldOut[i.Zone] || w.soldOut[i.InstanceType] {
			failure := reports.LaunchFailure{Group: i.Group, Instance: i.ID, OutOfCapacity: true, Message: "sold out"}
			reports.RecordLaunchFailed(tx, failure)
			return
		}
		w.bought++
		delete(w.cloud.off, string(i.ID)) // a restored instance gets another machine
		if w.onRental != nil {
			w.onRental(i)
		}
	case autoscaling.StepStart:
		if imageIn(tx.Reader, i) == "never-starts" {
			return
		}
	case autoscaling.StepCheck:
		join := reports.HostJoin{Group: i.Group, Instance: i.ID, Store: "store", MemoryMiB: w.engineMiB}
		join.Added = autoscaling.AddedHost{Address: i.Addresses[0], SSHAddress: i.Addresses[0] + ":22"}
		if w.now.Sub(i.CreateTime) < hostBootTime || imageIn(tx.Reader, i) == "never-joins" {
			join.Problem = "connection refused"
		}
		reports.RecordHostJoin(tx, join)
		return
	case autoscaling.StepStop, autoscaling.StepDelete:
		w.checkNothingRunsOn(i)
		if i.Step == autoscaling.StepDelete {
			w.cloud.off[string(i.ID)] = true // a restore may bring back its record, and those of its containers
		}
	default:
	}
	controltest.Answer(tx, w.ops, i)
}

// checkNothingRunsOn holds for a forced drain, too, because containers stop at once here. Only a silent host stops none,
// and a forced drain does not wait for it.
func (w *hostWorld) checkNothingRunsOn(host *autoscaling.Instance) {
	if w.cloud.off[string(host.ID)] {
		return
	}
	for _, g := range w.groups() {
		for i := range w.view().InstancesAndJobs(g.UID) {
			hasFinished := i.Finish() != nil && i.Stopped
			h := w.view().Host(i.Provider, i.Host)
			isSilent := h != nil && h.IsSilent() && h.Drain != nil
			isGivenUp := isSilent && (h.Drain.Force || h.Fenced) && i.Finish() == nil
			if i.Host == string(host.ID) && !hasFinished && !isGivenUp {
				w.fail("host %s is deleted under %s, which is %s", host.ID, i.ID, i.State)
			}
		}
	}
}

// describe returns what a user can see. Hosts are shown by the number of their containers.
func (w *hostWorld) describe() string {
	v := w.view()
	var bought, fixed []int64
	var kinds, details []string
	for h := range v.Hosts("sim") {
		if taken, _ := v.HostUse("", "sim", h.ID); h.IsBought() {
			bought, details = append(bought, taken.Instances), append(details, h.ID+": "+h.Bought.Stays.String())
		} else {
			fixed = append(fixed, taken.Instances)
		}
	}
	for _, i := range w.instances("hosts") {
		kinds = append(kinds, i.Zone+"/"+i.InstanceType)
	}
	for _, g := range w.groups() {
		details = append(details, w.describeGroup(g)...)
	}
	for _, f := range explain.Findings(v.Reader, "", w.now) {
		details = append(details, fmt.Sprint(f.Kind, " ", f.Problem, " ", f.Cause))
	}
	slices.Sort(bought)
	slices.Sort(kinds)
	slices.Sort(details)
	return fmt.Sprintf("hosts %v fixed %v machines %v bought %d peak %d started %d dips %d gave %d \n%s \n",
		bought, fixed, kinds, w.bought, w.peak, w.started, w.dips, w.gave, strings.Join(slices.Compact(details), " \n"))
}

func (w *hostWorld) describeGroup(g *autoscaling.Group) []string {
	v := w.view()
	lines := []string{fmt.Sprintf("%s %d/%d warm %d", g.ID, v.Counts(g.UID).Serving, g.Desired, v.Counts(g.UID).Warm)}
	if f := g.Refresh; f != nil {
		lines = append(lines, fmt.Sprintf("%s refresh %s %s", g.ID, f.State, f.Message()))
	}
	for _, c := range g.Conditions {
		lines = append(lines, fmt.Sprintf("%s %s %s", g.ID, c.Reason, c.Message))
	}
	for a := range v.Activities(g.UID) {
		lines = append(lines, fmt.Sprintf("%s %s %s %s", g.ID, a.Kind, a.Status, a.Message))
		for _, n := range a.Notes {
			if n.SameCode(note.StartsAnyway("", "")) {
				lines = append(lines, g.ID+" starts anyway")
			}
		}
	}
	for _, j := range slices.AppendSeq(slices.Collect(v.Jobs(g.UID)), v.FinalJobs(g.UID)) {
		lines = append(lines, fmt.Sprintf("job %s %s", j.JobState(), j.Job.Reason))
	}
	return lines
}
