package explain

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/admission"
	"github.com/asctl/as/internal/core/assess/versions"
	"github.com/asctl/as/internal/explain/readiness"
	"github.com/asctl/as/internal/fsm"
)

// NeededCapacity returns the capacity that makes the group ready, and a doubt if that is less than its desired capacity. A
// group that rules scale needs only its minimum, or the size that the caller has set, unless its launches fail.
func NeededCapacity(r fsm.Reader, g *autoscaling.Group, size int32, now autoscaling.Time) (int32, []Doubt) {
	if !assess.HasActiveRule(r, g.UID) || g.LaunchFailures > 0 || readiness.IsBlocked(g.Conditions) {
		return g.Desired, nil
	}
	t := newExplainer(r, g, now)
	least := max(g.Min, size, 1)
	doubts := t.capacityDoubts(g.Desired)
	onlyGrows := len(doubts) == 1 && doubts[0].Code == readiness.Short
	if !onlyGrows || !t.suffices(t.servingCapacity(nil), least) {
		return g.Desired, nil
	}
	why := cmp.Or(g.ConditionOf(autoscaling.ConditionNoCapacity).Message, g.ConditionOf(autoscaling.ConditionBelowDesired).Message)
	return least, []Doubt{{Code: readiness.Growing, Reason: withReason(doubts[0].Reason, why.String())}}
}

// ReadinessOf returns what a verdict needs to know of the group besides its doubts. needed is the capacity that makes it ready.
func ReadinessOf(r fsm.Reader, g *autoscaling.Group, needed int32, now autoscaling.Time) readiness.Group {
	t := newExplainer(r, g, now)
	facts := readiness.Group{
		State: g.State, Suspended: g.Suspended, Conditions: g.Conditions, HasMaxOfZero: g.Max == 0, Deploy: t.deploy(),
		Command: func(words string, rest ...string) string {
			return asctl(g.Namespace, slices.Concat([]string{words, g.ID}, rest)...)
		},
	}
	if t.lacksInstances(needed) {
		facts.Shortage = &readiness.Shortage{IsLaunching: t.isLaunching(), Failure: t.launchFailure()}
	}
	return facts
}

// deploy returns how far the group is on its way to a version.
func (t *explainer) deploy() readiness.Deploy {
	g := t.group
	d := readiness.Deploy{IsTask: g.IsTask()}
	awaitsJob := versions.PendingPreDeploy(t.Reader, g) != nil && admission.DescribeLaunchHold(g) == ""
	switch f := g.Refresh; {
	case f.Runs() && awaitsJob:
		d.Stage = readiness.Deploying
		d.Reason = admission.DescribePreDeployWait(t.Reader, g).String()
	case f.Runs():
		d.Stage = readiness.Deploying
		d.Reason = strings.TrimSuffix(fmt.Sprintf("refresh %d is %s: %s", f.ID, f.State, f.Message()), ": ")
	case awaitsJob:
		d.Stage = readiness.PreDeploy
		d.Reason = admission.DescribePreDeployWait(t.Reader, g).String()
	case g.PreDeploy() != nil && g.PreDeploys.Failure != "":
		d.Stage = readiness.PreDeployFailed
		d.Reason = g.PreDeploys.Failure.String()
	}
	runsJobAlone := awaitsJob && t.Counts(g.UID).Live == 0
	isTaskDue := g.IsTask() && g.PreDeploys.Job == ""
	switch {
	case g.Refresh.Runs() && !runsJobAlone:
		d.Needs = []autoscaling.Process{autoscaling.ProcessLaunch, autoscaling.ProcessRefresh, autoscaling.ProcessTerminate}
	case g.Refresh.Runs(), isTaskDue:
		d.Needs = []autoscaling.Process{autoscaling.ProcessLaunch}
	}
	return d
}

// lacksInstances is false for a group whose instances are only on a silent host.
func (t *explainer) lacksInstances(needed int32) bool {
	doubts := t.capacityDoubts(needed)
	if len(doubts) == 0 {
		return false
	}
	counts := t.Counts(t.group.UID)
	return doubts[0].Code == readiness.Short || counts.Serving-counts.Unhealthy < needed
}

// isLaunching reports whether an activity may still add to the capacity.
func (t *explainer) isLaunching() bool {
	counts := t.Counts(t.group.UID)
	hasNewInstance := counts.ToLaunch+assess.LaunchingCount(counts) > 0
	for a := range t.RunningActivities(t.group.UID) {
		awaitsHost := t.group.Failover && a.Kind == autoscaling.Replace
		mayLinger := awaitsHost || counts.Usage.Finishing > 0
		if a.Kind != autoscaling.ChangeWarmPool && (hasNewInstance || !mayLinger) {
			return true
		}
	}
	return false
}

// launchFailure describes the launches that have failed in a row, or returns nil.
func (t *explainer) launchFailure() *Doubt {
	left := t.group.LaunchFailures
	if len(t.quickExitDoubts()) > 0 { // the group does not count these
		left = math.MaxInt32
	}
	if left == 0 {
		return nil
	}
	d := &Doubt{Reason: t.group.LastLaunchError.String()}
	for i := range t.FinalInstances(t.group.UID) { // the newest first
		if i.Served || left == 0 {
			break
		}
		d.Instance = cmp.Or(d.Instance, i.ID)
		d.Since = i.EndTime
		left--
	}
	return d
}
