package judge

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
)

// A rule returns a verdict that is Bad or holds the refresh, or nil if its evidence gives no reason for that.
type rule func(*judgment) *Verdict

// standingRules apply at each moment of a refresh. The first verdict counts.
var standingRules = []rule{
	(*judgment).judgeInstances, // more than a tenth of the new instances have failed to launch, or have ended
	(*judgment).judgeAlarms,    // an alarm with fails_refresh has entered ALARM
	(*judgment).judgeResponses, // the built-in balancer sees more errors, nearly only 4xx, or slow responses
	(*judgment).judgeOutcomes,  // the new instances fail more of their requests or tasks than the old ones
	(*judgment).judgeCounters,  // the counters of a load rule show more failed tasks than before
	(*judgment).judgeChecks,    // new instances fail their health checks, and no outage explains that
	(*judgment).judgeWatched,   // the errors of a watched group have risen, and stay high
	(*judgment).awaitBaseline,  // of judgeProbes
}

// waitRules follow them during a wait that no caller has ended. Each may extend the wait, within a bound.
var waitRules = []rule{
	(*judgment).judgeOpenRequests, // requests hang, or are slow in the warm-up
	(*judgment).awaitLastingWorker,
	(*judgment).judgeContact,      // no listing shows the new machines, or none of them lasts
	(*judgment).judgeBusyChecks,   // a new worker does not answer
	(*judgment).judgeProbes,       // a new instance fails each request of the leader, and an old one none
	(*judgment).awaitSuccess,      // judgeOutcomes needs fewer failures after that
	(*judgment).awaitCounts,       // of the last tasks
	(*judgment).judgeEarlierAlarm, // the alarm of an earlier refresh outlasts the bake time
}

// State is what is known of a version.
type State int

// The states of a version.
const (
	Unknown State = iota
	Good          // it has completed a request or a task, and nothing speaks against it
	Bad
)

// Scope is how much of a refresh a verdict stops.
type Scope int

// The scopes, in ascending order.
const (
	StopsNothing Scope = iota
	StopsWait          // it counts only while the refresh is at its wait
	StopsWaves         // the refresh may still freeze, and run its preDeploy job
	StopsAll
)

// Verdict is what the evidence says of the version of a refresh.
type Verdict struct {
	State State
	Scope Scope
	// Why is the cause of Bad, or what the refresh waits for. With StopsNothing, it is what could not be judged.
	Why note.Note
	// LacksInstance is set if the wait goes on until a new instance serves again.
	LacksInstance bool
	// Until is when to judge again; Never: when something changes.
	Until autoscaling.Time
	Ask   Questions
	Keep  Memory
}

// Questions are the instances about which the leader has to find out more.
type Questions struct {
	Listing []*autoscaling.Instance // whether its machine runs
	Answer  []*autoscaling.Instance // for a fresh answer to its busy check
	Tasks   []*autoscaling.Instance // for its totals of tasks
	Probe   []*autoscaling.Instance // for a probe of its version
}

// Memory is what a refresh stores for later verdicts, also under another leader.
type Memory struct {
	// Tasks and Watch are stored as soon as they differ from the record. Watch is the record's own while it does not.
	Tasks autoscaling.RefreshTasks
	Watch *autoscaling.RefreshWatch
	// LastFailure is stored with each phase of the comparison of health checks.
	LastFailure note.Note
	// Traffic and OldTasks are stored at the end of each wait, and with a failure.
	Traffic  autoscaling.RefreshTraffic
	OldTasks autoscaling.TaskCounts
	// Baseline is the group's. It is stored as soon as it differs.
	Baseline *autoscaling.ProbeBaseline
	// Trial is stored when the refresh succeeds, and afterwards as soon as it differs.
	Trial autoscaling.Trial
}

func memoryOf(g *autoscaling.Group) Memory {
	m := Memory{Baseline: g.ProbeBaseline}
	if f := g.Refresh; f != nil {
		m.Tasks = f.Tasks
		m.Watch = f.Watch
		m.Trial = f.Trial
	}
	return m
}

// Judge returns the verdict on the version of the group's refresh. Unless that advances, the verdict stops nothing.
func Judge(e Evidence, limits autoscaling.Rollout, now autoscaling.Time) Verdict {
	if !e.Group.Refresh.Advances() {
		return followVersion(e, limits, now)
	}
	j := newJudgment(e, limits, now)
	v := j.first(standingRules)
	if v == nil && j.isWaiting() {
		v = j.first(waitRules)
	}
	if v == nil {
		v = j.sumUp()
	}
	v.Until = j.wake
	v.Ask = j.ask
	v.Keep = j.keep
	return *v
}

func (j *judgment) first(rules []rule) *Verdict {
	for _, judge := range rules {
		if v := judge(j); v != nil {
			return v
		}
	}
	return nil
}

// fail returns the verdict of a standing rule; nil without a cause.
func fail(cause note.Note) *Verdict {
	if cause == "" {
		return nil
	}
	return &Verdict{State: Bad, Scope: StopsAll, Why: cause}
}

func failWait(cause note.Note) *Verdict { return &Verdict{State: Bad, Scope: StopsWait, Why: cause} }

func extendWait(why note.Note) *Verdict { return &Verdict{Scope: StopsWait, Why: why} }
