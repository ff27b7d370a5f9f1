package days

import (
	"fmt"
	"slices"
	"time"

	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// firstHookEditSeed is the first seed in which hooks with jobs change, come and go.
const firstHookEditSeed = 7000

// launchScript is what the launch job runs from a version on.
type launchScript struct {
	version int
	except  int      // the version that a pin has left, which keeps its job
	name    string   // empty: there is no job
	spared  []string // the instances that were launched before, and were not parked
}

// recordScript notes the launch job of the files, which are about to be applied.
func (d *days) recordScript() {
	s := launchScript{version: d.files.version}
	if d.files.pin > 0 {
		s = launchScript{version: d.files.pin, except: d.files.version}
	}
	if d.files.hasJob(prepareHook) {
		s.name = d.files.script()
	}
	for _, w := range d.existing {
		if w.state != pb.Instance_WARMED || s.name == "" { // a warm one misses nothing by a prune
			s.spared = append(s.spared, w.id)
		}
	}
	d.scripts = append(d.scripts, s)
}

func (f *jobFields) script() string { return fmt.Sprint("script-", f.scriptEdits) }

// hasRunItsScript reports whether the script, which may be none, is the one for the worker's version.
func (d *days) hasRunItsScript(w *worker, name string) bool {
	for _, s := range slices.Backward(d.scripts) {
		isOfEarlier := s.name != name && slices.Contains(s.spared, w.id)
		if s.version <= w.version && s.except != w.version && !isOfEarlier {
			return s.name == name
		}
	}
	return name == ""
}

// editLaunchJob adds or changes the job without a version, so the warm pool has not run it.
func (d *days) editLaunchJob(r dice) {
	d.files.scriptEdits++
	d.files.jobPlaces[prepareHook] = drawPlace(r, prepareHook)
	d.recordScript()
	d.logFiles()
	d.apply()
}

// regretLaunchJob adds, changes or prunes the job with a deploy, which is then rolled back or cancelled.
func (d *days) regretLaunchJob(r dice) {
	d.files.scriptEdits++
	d.files.jobPlaces[prepareHook] = pick(r, "", drawPlace(r, prepareHook))
	d.newVersion(works)
	d.recordScript()
	d.logFiles()
	d.apply("--prune")
	d.regretSoon(r)
}

// deleteHookMidway deletes a hook for whose jobs the crowd queues, and creates it again.
func (d *days) deleteHookMidway(r dice) {
	hook := pick(r, saveHook, cleanHook)
	if !d.files.hasJob(hook) {
		return
	}
	d.resizeCrowd(crowdSize)
	d.after(15*time.Minute, func() {
		d.after(time.Hour, d.checkCrowdIsGone)
		d.resizeCrowd(0)
		d.after(tick, func() {
			d.asctl("hook", "delete", "crowd/"+hook, "--yes")
			d.apply()
		})
	})
}

// completeJobsHooks is a worker that completes all of its hooks, also those that have a job.
func (d *days) completeJobsHooks(w *worker) {
	for _, hook := range w.openAutoHooks {
		if d.seed < firstHookEditSeed || hook == keepHook || d.leader == nil {
			continue
		}
		request := &pb.CompleteLifecycleActionRequest{Parent: groupName, Instance: w.id, Hook: hook, Result: pb.LifecycleHook_CONTINUE}
		if _, err := callAs(d, w.token, pb.NewLifecycleHookServiceClient(d).CompleteLifecycleAction, request); err == nil {
			d.breakf(hookJobs, "%s has cancelled the job of %s", w.id, hook)
		}
	}
}
