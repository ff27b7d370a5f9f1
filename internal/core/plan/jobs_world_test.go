package plan_test

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/providers"
)

// jobWorld is the world of deploys with one group, which has jobs or is exclusive. It checks each start and stop of a
// machine against what it has seen itself.
type jobWorld struct {
	*deploys
	template autoscaling.Template
	exitCode int32 // of the jobs that start from now on
	duration time.Duration
	refusal  error // of the last request

	starts   []string // "v1" for an instance, "job1" for a job
	runs     map[string]jobRun
	migrated map[string]bool // by digest
	dataHost string          // "": the volume may be anywhere
	lastHost string
	moves    int
	// leftBehind has the instances and jobs without a volume that a group with failover has had on a lost host.
	leftBehind map[string]bool

	commands map[string]*simCommand // by id
	deaf     bool                   // no signal reaches them
	hookJobs []hookJobRun
}

type jobRun struct {
	end  autoscaling.Time
	code int32
}

func newJobWorld(t judge, seed uint64, seen map[string]int) *jobWorld {
	w := &jobWorld{
		deploys: newDeploys(t, seed, seen), duration: 30 * time.Second,
		template: autoscaling.Template{Provider: "sim", Ports: []int32{80}, CPUMillis: 100},
		runs:     map[string]jobRun{}, migrated: map[string]bool{},
		commands: map[string]*simCommand{}, leftBehind: map[string]bool{},
	}
	w.command = w.followCommand
	w.cloud.started, w.cloud.stopping, w.check, w.chains = w.onStart, w.onStop, w.checkSometimes, true
	w.addHosts()
	w.calm = true
	return w
}

// checkSometimes checks the runaway bound after each commit, and the rest after some.
func (w *jobWorld) checkSometimes() {
	for _, g := range w.groups() {
		w.checkBound(g, w.view().Counts(g.UID).Usage.Bound)
		w.noteLeftBehind(g)
	}
	if w.commits++; w.commits%16 == 0 || *seedFlag != 0 {
		w.checkState()
	}
}

// group returns the group, also if it is deleted.
func (w *jobWorld) group() *autoscaling.Group {
	deleted := slices.Collect(w.view().DeletedGroups("default", "web"))
	return cmp.Or(w.view().GroupByID("default", "web"), cmp.Or(deleted...), &autoscaling.Group{})
}

// jobs returns the group's jobs, the oldest first.
func (w *jobWorld) jobs() []*autoscaling.Instance {
	all := slices.AppendSeq(slices.Collect(w.view().Jobs(w.group().UID)), w.view().FinalJobs(w.group().UID))
	slices.SortFunc(all, func(a, b *autoscaling.Instance) int { return cmp.Compare(a.ID, b.ID) })
	return all
}

func (w *jobWorld) recordOf(id string) (*autoscaling.Instance, *autoscaling.ConfigurationVersion) {
	i := w.view().FindInstance(autoscaling.InstanceID(id))
	return i, w.view().ConfigurationVersion(i.Configuration, i.Version)
}

func (w *jobWorld) onStart(m *providers.Machine, late bool) {
	i, v := w.recordOf(m.Instance)
	g := w.view().Group(i.Group)
	if g.Exclusive {
		w.checkOnlyWriter(m, v)
	}
	isMigration := i.ID.IsJob() && i.Job.PreDeploy
	switch {
	case isMigration && !g.NeedsPreDeploy(v.Digest) && !slices.Contains(g.PreDeploys.Undone, v.Digest):
		w.fail("%s migrates for a version that has passed", i.ID)
	case g.PreDeploy() == nil:
		w.migrated[v.Digest] = true
	case !isMigration && !w.migrated[v.Digest]:
		w.fail("%s starts before its preDeploy has succeeded", i.ID)
	}
	w.lastHost = m.Host
	if !i.ID.IsJob() {
		w.starts = append(w.starts, "v"+v.Template.Env["BUILD"])
		w.deploys.onStart(m, late)
		return
	}
	if _, again := w.runs[m.Instance]; again {
		w.fail("%s starts twice", i.ID)
	}
	if _, allowed := w.list.entries[m.Instance]; !allowed && len(g.AccessLists) > 0 && assess.IsStaying(i) {
		w.fail("%s starts outside the access list", i.ID)
	}
	w.starts = append(w.starts, "job"+v.Template.Env["BUILD"])
	w.runs[m.Instance] = jobRun{w.now.Add(w.duration), w.exitCodeOf(m.Instance)}
	w.endCommands()
}

func (w *jobWorld) checkOnlyWriter(m *providers.Machine, v *autoscaling.ConfigurationVersion) {
	for _, other := range w.cloud.machines {
		hasJob := autoscaling.InstanceID(m.Instance).IsJob() || autoscaling.InstanceID(other.Instance).IsJob()
		isAllowed := hasJob && w.group().AllowJobs && len(v.WritableVolumes()) == 0
		if other != m && other.State == providers.MachineRunning && !w.leftBehind[other.Instance] && !isAllowed {
			w.fail("%s starts while %s runs", m.Instance, other.Instance)
		}
	}
	if w.lastHost != "" && w.lastHost != m.Host {
		w.moves++
	}
	if len(v.WritableVolumes()) == 0 {
		return
	}
	if w.dataHost != "" && w.dataHost != m.Host {
		w.fail("%s starts on %s, and its volume is on %s", m.Instance, m.Host, w.dataHost)
	}
	home := w.view().VolumeHome("sim", "data")
	if home == nil || home.Host != m.Host {
		w.fail("%s starts on %s, and its volume is recorded as %+v", m.Instance, m.Host, home)
	}
	if !home.Released {
		w.dataHost = m.Host
	}
}

// onStop checks that only a timeout, a doubt or a request about the job, its host or its group stops a command.
func (w *jobWorld) onStop(m *providers.Machine) {
	w.simulation.onStop(m)
	j, _ := w.recordOf(m.Instance)
	if !j.ID.IsJob() || j.Job.Result == autoscaling.JobUnknown {
		return
	}
	isReason := func(text string) bool { return strings.Contains(j.Job.Reason.String(), text) }
	if !slices.ContainsFunc([]string{"its timeout", "cancelled it", "was forced", "deleted", "hook "}, isReason) {
		w.fail("%s is killed: %s", j.ID, j.Job.Reason)
	}
}

// endCommands ends the commands whose time is over, and returns when the next one's is.
func (w *jobWorld) endCommands() (next autoscaling.Time) {
	for id, m := range w.cloud.machines {
		switch run, isJob := w.runs[id]; {
		case !isJob || m.State != providers.MachineRunning:
		case w.now < run.end:
			next = autoscaling.Earliest(next, run.end)
		default:
			m.State, m.Exit = providers.MachineStopped, providers.Exit{Known: true, Code: run.code}
			m.Message = fmt.Sprint("exit status ", run.code)
			if j, v := w.recordOf(id); j.Job.PreDeploy && run.code == 0 {
				w.migrated[v.Digest] = true
			}
		}
	}
	return autoscaling.Earliest(next, w.endSimCommands())
}

// wait lets time pass, and skips that in which nothing happens.
func (w *jobWorld) wait(d time.Duration) {
	end, quiet := w.now.Add(d), 0
	for w.now < end {
		index := w.index
		wake := autoscaling.Earliest(w.endCommands(), w.tick())
		if quiet++; w.index != index {
			quiet = 0
		}
		if quiet > 12 { // longer than a new leader's grace
			w.now = min(end, max(autoscaling.Earliest(wake, end), w.now.Add(time.Duration(quiet)*time.Second)))
			if wake != 0 && w.now >= wake {
				w.endCommands()
				w.tick()
			}
		}
	}
}

// describe returns what a user can see.
func (w *jobWorld) describe() string {
	g, v := w.group(), w.view()
	var jobs, serving, details []string
	for _, j := range w.jobs() {
		jobs, details = append(jobs, string(j.JobState())), append(details, j.Job.Reason.String())
		if j.Job.ExitCode != nil {
			details = append(details, fmt.Sprint("code ", *j.Job.ExitCode))
		}
	}
	for i := range v.Instances(g.UID) {
		if _, version := w.recordOf(string(i.ID)); i.State == autoscaling.InService {
			serving = append(serving, "v"+version.Template.Env["BUILD"])
		}
	}
	if f := g.Refresh; f != nil {
		details = append(details, fmt.Sprintf("refresh %s %s: %s", f.State, f.PreDeployJob, f.Message()))
	}
	for _, c := range g.Conditions {
		details = append(details, c.Reason+": "+c.Message.String())
	}
	for a := range v.Activities(g.UID) {
		details = append(details, fmt.Sprintf("%s %s %s", a.Kind, a.Status, a.Message))
	}
	for t := range v.ScheduledTasks(g.UID) {
		details = append(details, fmt.Sprintf("task %v, failure [%s]", t.LastRun, t.JobFailure))
	}
	details = append(details, w.describeReboots()...)
	details = append(details, w.describeHooks())
	records := int(v.Counts(g.UID).Live) + len(slices.Collect(v.FinalInstances(g.UID)))
	return fmt.Sprintf("%s, starts %v, jobs %v, serving %v, desired %d, records %d, machines %d, pool %d, moves %d\n%s",
		g.State, w.starts, jobs, serving, g.Desired, records, len(w.cloud.machines), len(w.pool.targets), w.moves,
		strings.Join(details, "\n"))
}
