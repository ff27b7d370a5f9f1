package days

import (
	"path"
	"slices"
	"strings"

	"github.com/asctl/as/internal/providers"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

const (
	hookJobs promise = "G9 Hook jobs"

	maxHookJobs = 10
)

type jobKey struct{ instance, hook string }

// jobHistory is what the cloud and the promises remember of jobs.
type jobHistory struct {
	jobDice   dice
	scripts   []launchScript
	processes map[string]*process // those that exist, by id
	jobRuns   map[jobKey]*process // all that have started
}

// autoWaits is what the API has shown of an instance's waits that no worker completes.
type autoWaits struct {
	openAutoHooks []string
	isHeldAtEnd   bool
	// metRefusal is set if the provider has refused all calls while a terminating hook held the instance.
	metRefusal bool
}

// checkJobStart judges G9 when the command of a job starts.
func (d *days) checkJobStart(p *process) {
	d.logf("%s runs %s for %s (%s)", p.machine.Instance, p.hook, p.instance, p.cause)
	if d.jobRuns[p.jobKey] != nil {
		d.breakf(hookJobs, "%s runs again for %s", p.hook, p.instance)
	}
	d.jobRuns[p.jobKey] = p
	if p.hook == reportHook && !slices.Contains(d.files.reportCauses, p.cause) {
		d.breakf(hookJobs, "%s runs for the cause %s", p.hook, p.cause)
	}
	isForCrowd := func(job *process) bool { return d.workers[job.instance] == nil }
	if isForCrowd(p) && p.cause == "UNHEALTHY" {
		d.breakf(hookJobs, "%s of the crowd has failed, although its launch job is good", p.instance)
	}
	running := 0
	for _, other := range d.processes {
		if other.hook != "" && other.runs() && isForCrowd(other) == isForCrowd(p) {
			running++
		}
	}
	if running > maxHookJobs {
		d.breakf(hookJobs, "%d jobs of one group run at a time", running)
	}
}

// takeAutoWaits moves the waits that the worker does not complete out of its sight.
func (w *worker) takeAutoWaits() {
	w.openAutoHooks = nil
	w.openWaits = slices.DeleteFunc(w.openWaits, func(wait *pb.Instance_Wait) bool {
		hook := path.Base(wait.GetHook())
		isAuto := strings.HasPrefix(hook, autoPrefix)
		if isAuto {
			w.openAutoHooks = append(w.openAutoHooks, hook)
		}
		return isAuto
	})
}

// checkHookJobs judges G9 at each tick: the launch job comes before service, and every wait ends.
func (d *days) checkHookJobs() {
	for _, w := range d.serving {
		job := d.jobRuns[jobKey{w.id, prepareHook}]
		script := ""
		if job != nil && job.machine.Exit == (providers.Exit{Known: true}) {
			script = job.args[1]
		}
		if !d.hasRunItsScript(w, script) {
			d.breakf(hookJobs, "%s serves after %q, which is not the launch job of its version", w.id, script)
		}
	}
	for _, w := range d.existing {
		if len(w.openAutoHooks) == 0 {
			continue
		}
		if awaitsVeto := w.state == pb.Instance_TERMINATING_WAIT && len(w.openWaits) > 0; !awaitsVeto {
			d.expect(goal{promise: hookJobs, what: w.id + " waits for " + strings.Join(w.openAutoHooks, ", "), takes: keepTime})
		}
		if w.state == pb.Instance_TERMINATING_WAIT && d.refusal != nil {
			w.metRefusal = true
		}
		if w.state != pb.Instance_TERMINATING_WAIT || w.isHeldAtEnd {
			continue
		}
		w.isHeldAtEnd = true
		if w.hasLaunched && w.runs() { // G5, before the files can change
			d.checkTerminatingHooks(w)
		}
	}
	isKept := func(w *worker) bool { return w.runs() && slices.Contains(w.openAutoHooks, keepHook) }
	if kept := count(d.leaving, isKept); kept > 1 {
		d.breakf(hookJobs, "%d failed instances are kept at a time", kept)
	}
}

// checkCleanup judges G9 when a machine that has run goes.
func (d *days) checkCleanup(instance string) {
	w := d.workers[instance]
	mayHaveTimedOut := w != nil && w.metRefusal
	if d.files.hasJob(cleanHook) && d.jobRuns[jobKey{instance, cleanHook}] == nil && !mayHaveTimedOut {
		d.breakf(hookJobs, "%s goes without its cleanup job", instance)
	}
}

func (d *days) checkCrowdIsGone() {
	for id, p := range d.processes {
		if d.workers[p.instance] == nil {
			d.breakf(hookJobs, "%s is left of the crowd", id)
		}
	}
}

// isAboutTerminatingJob reports whether a finding is the failure of such a job, which lasts a day and explains no delay.
func isAboutTerminatingJob(f *pb.Finding) bool {
	return f.GetKind() == "JOB_FAILED" && !strings.Contains(f.GetProblem(), prepareHook)
}
