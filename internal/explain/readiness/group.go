package readiness

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/asctl/as/internal/autoscaling"
)

// Group is what a verdict needs to know of a group as a whole.
type Group struct {
	State      autoscaling.GroupState
	Suspended  []autoscaling.Process
	Conditions []autoscaling.Condition
	// Command returns the command line of asctl with these words before the group's id, and the rest after it.
	Command func(words string, rest ...string) string

	// Refresh describes the refresh that runs, JobWait what its preDeploy job waits for, and JobFailure how that has failed.
	Refresh, JobWait, JobFailure string
	// IsTask reports that the group exists to run that job.
	IsTask, HasRunJob, IsEmpty bool
	// HasMaxOfZero reports that it may have no instance.
	HasMaxOfZero bool

	// IsShort reports that it lacks instances, and Launches that some are on their way.
	IsShort, Launches bool
	// Failure has the reason, the instance and the start of failed launches. It is nil if the last launch has succeeded.
	Failure *Doubt
}

func (g Group) deploys() bool { return g.Refresh != "" || g.JobWait != "" }

func (g Group) deployDoubts(q Request) []Doubt {
	if g.State == autoscaling.GroupDeleting {
		return []Doubt{{Code: Deleting, Reason: "its group is being deleted"}}
	}
	rolledBack := g.condition(func(c autoscaling.Condition) bool { return c.Type == autoscaling.ConditionNotRolledOut })
	halt := g.describeHalt()
	hasEnded := q.followsDeploy() && !g.deploys()
	showsHalt := halt != "" && (q.followsDeploy() || g.State == autoscaling.GroupPaused)
	switch {
	case hasEnded && g.JobFailure != "":
		return []Doubt{{Code: PreDeployFailed, Reason: g.JobFailure}}
	case hasEnded && rolledBack != nil:
		return []Doubt{{Code: RolledBack, Reason: rolledBack.Message.String()}}
	case showsHalt && (g.IsShort || g.IsTask):
		return []Doubt{{Code: Halted, Reason: halt}}
	case showsHalt:
		return []Doubt{{Code: DeployHalted, Reason: halt}}
	case g.Refresh == "" && g.JobWait != "":
		return []Doubt{{Code: PreDeploy, Reason: g.JobWait}}
	case g.Refresh != "" && q.followsDeploy():
		return []Doubt{{Code: Deploying, Reason: cmp.Or(g.JobWait, g.Refresh)}}
	}
	return nil
}

// describeHalt returns how a caller has stopped work that the group has left, or "".
func (g Group) describeHalt() string {
	needsLaunch := g.Refresh != "" || g.IsTask && !g.HasRunJob
	if g.State == autoscaling.GroupPaused && (needsLaunch || g.IsShort) {
		return "its group is paused: " + g.Command("group resume")
	}
	runsJobAlone := g.JobWait != "" && g.IsEmpty
	needsWaves := g.Refresh != "" && !runsJobAlone
	needs := map[autoscaling.Process]bool{
		autoscaling.ProcessLaunch: needsLaunch, autoscaling.ProcessRefresh: needsWaves, autoscaling.ProcessTerminate: needsWaves,
	}
	for _, p := range g.Suspended {
		if needs[p] {
			return fmt.Sprintf("its deploy waits, because the process %s is suspended: %s", p, g.Command("group resume-processes", string(p)))
		}
	}
	return ""
}

func (g Group) relayDoubts() []Doubt {
	c := g.condition(func(c autoscaling.Condition) bool { return c.Type == autoscaling.ConditionRelayFailing })
	if c == nil {
		return nil
	}
	d := Doubt{Code: RelayFailing, Reason: c.Message.String(), Command: g.Command("explain group"), Since: c.Time}
	switch c.Reason {
	case autoscaling.ReasonNamesLate:
		d.Code = NamesLate
	case autoscaling.ReasonNoConnection:
		d.Code = NoConnection
		d.IsRetrying = g.deploys() // its next instances may be reached
	}
	return []Doubt{d}
}

// launchDoubts says why missing instances do not come. A deploy judges its launches itself.
func (g Group) launchDoubts(q Request) []Doubt {
	if !g.IsShort || g.State != autoscaling.GroupActive || g.deploys() && q.followsDeploy() {
		return nil
	}
	d := Doubt{Code: Stalled}
	var reasons []string
	for _, c := range g.Conditions {
		if slices.Contains(blockers, c.Type) {
			reasons = append(reasons, string(c.Type)+": "+c.Message.String())
			d.Since = max(d.Since, c.Time)
		}
	}
	d.Reason = strings.Join(reasons, "; ")
	wait := g.condition(isWait)
	switch {
	case g.Failure != nil:
		failure := *g.Failure
		failure.Code = LaunchFailed
		failure.Reason = "has failed, and starts again: " + failure.Reason
		failure.Advice = d.Reason
		failure.IsRetrying = g.Launches || wait != nil
		d = failure
	case wait != nil:
		d = Doubt{Code: LaunchWaits, Reason: wait.Message.String()}
	case g.Launches && g.condition(isLoop) != nil:
		d.Code = LaunchDelayed
	case g.Launches:
		return nil
	case g.IsBlocked():
		d.Code = LaunchBlocked
	}
	return []Doubt{d}
}

// blockers are the conditions that say why a group lacks instances.
var blockers = []autoscaling.ConditionType{
	autoscaling.ConditionBelowDesired, autoscaling.ConditionNoCapacity, autoscaling.ConditionNoConfiguration,
	autoscaling.ConditionDependencyMissing, autoscaling.ConditionProviderDown, autoscaling.ConditionHealthStorm,
	autoscaling.ConditionRestored,
}

// IsBlocked reports whether something other than a wait, the free space or the quota prevents launches.
func (g Group) IsBlocked() bool {
	return slices.ContainsFunc(g.Conditions, func(c autoscaling.Condition) bool {
		lacksSpace := c.Type == autoscaling.ConditionNoCapacity || c.Reason == "QUOTA_REACHED"
		return slices.Contains(blockers, c.Type) && !lacksSpace && !isWait(c)
	})
}

func (g Group) condition(matches func(autoscaling.Condition) bool) *autoscaling.Condition {
	if n := slices.IndexFunc(g.Conditions, matches); n >= 0 {
		return &g.Conditions[n]
	}
	return nil
}

// isLoop reports whether the condition says that instances fail soon after they enter service.
func isLoop(c autoscaling.Condition) bool {
	return c.Reason == "CRASH_LOOP" || c.Reason == "UNHEALTHY_LOOP"
}

// isWait reports whether the condition says that launches wait for a predecessor, a job or room.
func isWait(c autoscaling.Condition) bool {
	return c.Reason == "EXCLUSIVE" || c.Reason == "PRE_DEPLOY" || c.Reason == "HOST_ON_ITS_WAY" || c.Reason == "ROOM_BEING_FREED"
}

// SourceDoubt is for a rule whose source has no number. A group of size 0 would stay empty.
func SourceDoubt(rule, source, failure string) Doubt {
	reason := fmt.Sprintf("rule %s starts no instance until source %s has a number: %s", rule, source, failure)
	return Doubt{Code: SourceFailing, Reason: reason}
}

// RuleDoubt is for a request about a rule that the group does not have.
func RuleDoubt(rule string) Doubt {
	return Doubt{Code: RuleMissing, Reason: "rule " + rule + " does not exist"}
}

// AnswerDoubt is for a version whose workers are in service, and have not answered. failure may be empty.
func AnswerDoubt(failure, command string) Doubt {
	return Doubt{Code: Unanswered, Reason: "no answer to its busy check: " + cmp.Or(failure, "none yet"), Command: command}
}
