package upkeep

import (
	"cmp"
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/versions"
	"github.com/asctl/as/internal/core/lifecycle"
	"github.com/asctl/as/internal/fsm"
)

// The instances that wait for the jobs of hooks are a queue, which needs no record of its own. Launches go first, and then
// those that have waited longest.

// launchTurns are the turns that a group with a launch job keeps free of terminating ones, which may take hours.
const launchTurns = 2

// HookJobsDue returns those of the group's waiting instances for which KeepHookJobs has something to write.
func HookJobsDue(r fsm.Reader, g *autoscaling.Group, waiting []*autoscaling.Instance, now autoscaling.Time) (due []autoscaling.InstanceID) {
	slices.SortStableFunc(waiting, func(a, b *autoscaling.Instance) int {
		return cmp.Or(cmp.Compare(a.State, b.State), cmp.Compare(a.StateTime, b.StateTime))
	})
	turns := hookTurnsOf(r, g, now)
	for _, i := range waiting {
		if versions.JudgeJobWait(r, i).Result != "" || turns.take(r, g, i) {
			due = append(due, i.ID)
		}
	}
	return due[:min(len(due), assess.Portion)]
}

// KeepHookJobs ends the waits of the instances whose jobs have ended, and records the jobs whose turn has come.
func KeepHookJobs(tx *fsm.Tx, platform assess.Platform, group autoscaling.UID, due []autoscaling.InstanceID) {
	g := tx.Group(group)
	if g == nil {
		return
	}
	turns := hookTurnsOf(tx.Reader, g, tx.Now())
	for _, id := range due {
		i := lifecycle.LiveInstance(tx, group, id)
		if i == nil || assess.NextJobWait(i) < 0 {
			continue
		}
		if verdict := versions.JudgeJobWait(tx.Reader, i); verdict.Result != "" {
			lifecycle.EndJobWait(tx, i, verdict)
		} else if turns.take(tx.Reader, g, i) {
			lifecycle.StartHookJob(tx, platform, i)
		}
	}
}

// hookTurns has the instances of a group whose jobs are under way, in whichever group.
type hookTurns map[autoscaling.InstanceID]bool

func hookTurnsOf(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time) hookTurns {
	turns := hookTurns{}
	for runner := range r.Groups(g.Namespace) {
		for j := range r.Jobs(runner.UID) {
			isGivenUp := j.RunsInInstance() && outlivesSignals(j, now)
			if run := j.Job.Hook; run != nil && run.Group == g.UID && j.JobIsUnderWay() && !isGivenUp {
				turns[run.Instance] = true
			}
		}
	}
	return turns
}

func outlivesSignals(j *autoscaling.Instance, now autoscaling.Time) bool {
	return j.Step == autoscaling.StepStop && now >= j.StateTime.Add(assess.LongestStop(j))
}

// take reports whether the instance's next job may be recorded now, and counts it if so.
func (turns hookTurns) take(r fsm.Reader, g *autoscaling.Group, i *autoscaling.Instance) bool {
	job := i.Waits[assess.NextJobWait(i)].Job
	if job.Spec == nil || turns[i.ID] || len(turns) >= autoscaling.MaxHookJobs || assess.SkipsHooks(g, i) {
		return false
	}
	if assess.AwaitsVeto(r, g, i) {
		return false
	}
	if !i.State.Launching() && len(turns) >= autoscaling.MaxHookJobs-launchTurns && hasLaunchJob(r, g) {
		return false
	}
	runner := r.GroupByID(g.Namespace, job.Group)
	runsAlone := runner != nil && runner.Exclusive && !job.InInstance
	if runsAlone && startsJob(r, runner) { // the two would wait for each other
		return false
	}
	turns[i.ID] = true
	return true
}

func hasLaunchJob(r fsm.Reader, g *autoscaling.Group) bool {
	for h := range r.LifecycleHooks(g.UID) {
		if h.Job != nil && h.Transition == autoscaling.TransitionLaunching {
			return true
		}
	}
	return false
}

func startsJob(r fsm.Reader, g *autoscaling.Group) bool {
	for j := range r.Jobs(g.UID) {
		if j.JobState() == autoscaling.JobPending {
			return true
		}
	}
	return false
}
