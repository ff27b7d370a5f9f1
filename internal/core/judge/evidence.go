package judge

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/outcome"
	"github.com/asctl/as/internal/fsm"
)

// Evidence is all that a verdict rests on.
type Evidence struct {
	State fsm.Reader
	Group *autoscaling.Group
	Instances
	Observations
}

// Instances are those of the group, as the refresh has sorted them, and how far it is with them.
type Instances struct {
	// New were launched for the refresh, and count as capacity. Old are still to be replaced.
	New, Old []*autoscaling.Instance
	// Carried are from before the refresh, and stay.
	Carried []*autoscaling.Instance
	// OfGoal and Others have all that may work, by whether they have the refresh's version.
	OfGoal, Others []*autoscaling.Instance

	IsSteady   bool // the group has its capacity, so a wave may start
	CanReplace bool // an old instance may leave now
	OnlyTries  bool // the canary replaces nothing, so the refresh ends with its wait
}

// Observations are what the leader knows of a group besides the state. The zero value has seen nothing.
type Observations struct {
	// LeaderSince is the start of its term.
	LeaderSince autoscaling.Time

	// Traffic is what the built-in balancer has lately seen. Totals include what it counted before the term.
	Traffic Traffic
	Totals  autoscaling.RefreshTraffic
	// SeesOnlyConnections is set if the group has pools, and all have mode tcp.
	SeesOnlyConnections bool
	// CountsRequests is set if an HTTP pool of the group counts the outcomes of each instance.
	CountsRequests bool
	// Requests and Tasks have the outcomes of each instance, also of those that have lately left.
	Requests, Tasks []outcome.Series
	// Responses has the watched groups, by id.
	Responses map[string]ResponseHistory
	// Counters has the readings of the group's load rule; nil: the leader reads none.
	Counters *TaskHistory

	// Answers has those to the busy check; nil: the leader asks nobody. They are read before Tasks, or a worker could be seen
	// to have answered while its totals are still missing.
	Answers map[autoscaling.InstanceID]Answers
	// Sightings is needed once a wait is over. With nil, all machines count as seen.
	Sightings map[autoscaling.InstanceID]Sighting
	// Probes has the last one of each instance; nil: the leader does not probe the group.
	Probes map[autoscaling.InstanceID]Probe
}

// Answers are an instance's answers to its busy check.
type Answers struct {
	Last autoscaling.BusyAnswer
	// Fresh is Last, unless that is so old that a decision has to wait for the next.
	Fresh autoscaling.BusyAnswer
}

// judgment is the evidence while the rules go through it.
type judgment struct {
	Evidence
	r      fsm.Reader
	g      *autoscaling.Group
	f      *autoscaling.RefreshStatus
	limits autoscaling.Rollout
	now    autoscaling.Time
	end    autoscaling.Time // of the present wait; Never: there is none

	census
	contact
	traffic         Traffic
	requests, tasks compared
	awaitsTotals    bool // it is not yet known whether new workers count their tasks

	wake autoscaling.Time
	ask  Questions
	keep Memory
}

func newJudgment(e Evidence, limits autoscaling.Rollout, now autoscaling.Time) *judgment {
	g := e.Group
	j := &judgment{Evidence: e, r: e.State, g: g, f: g.Refresh, limits: limits, now: now, end: g.RefreshWaitEnd()}
	j.census = takeCensus(e, now)
	j.traffic = j.chooseTraffic()
	j.compareOutcomes()
	j.countContact()
	j.keep = memoryOf(g)
	j.keep.Traffic = j.seenTraffic()
	j.keep.OldTasks = j.tasks.Old
	j.keep.Trial = j.trialAtEnd()
	if len(g.Balancers) > 0 || j.watches() {
		j.poll()
	}
	return j
}

func (j *judgment) wakeAt(t autoscaling.Time) { j.wake = autoscaling.Earliest(j.wake, t) }

// poll asks for another verdict soon, since nothing announces a change of the observations.
func (j *judgment) poll() { j.wakeAt(j.now.Add(autoscaling.RefreshInterval)) }

func (j *judgment) isWaiting() bool {
	return j.end != autoscaling.Never && !j.f.Approved && j.f.FrozenTime == autoscaling.Never
}

// isOver reports whether the wait has lasted its time.
func (j *judgment) isOver() bool { return j.end != autoscaling.Never && j.now >= j.end }

// isAtLastWait reports whether the refresh succeeds with its present wait.
func (j *judgment) isAtLastWait() bool { return j.f.Is(autoscaling.RefreshBaking) || j.OnlyTries }
