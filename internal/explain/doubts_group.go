package explain

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/explain/readiness"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/lifecycle"
)

// NeededOf returns the group with the desired capacity that makes it ready, and a doubt if that is less than its own. A
// group that rules scale needs only its minimum, or the size that the caller has set, unless its launches fail.
func NeededOf(r fsm.Reader, g *autoscaling.Group, size int32, now autoscaling.Time) (*autoscaling.Group, []Doubt) {
	isBlocked := readiness.Group{Conditions: g.Conditions}.IsBlocked()
	if !lifecycle.HasActiveRule(r, g.UID) || g.LaunchFailures > 0 || isBlocked {
		return g, nil
	}
	needed := *g
	needed.Desired = min(g.Desired, max(g.Min, size, 1))
	doubts := newExplainer(r, g, now).capacityDoubts(nil)
	onlyGrows := len(doubts) == 1 && doubts[0].Code == readiness.Short
	if !onlyGrows || len(newExplainer(r, &needed, now).capacityDoubts(nil)) > 0 {
		return g, nil
	}
	why := cmp.Or(g.ConditionOf(autoscaling.ConditionNoCapacity).Message, g.ConditionOf(autoscaling.ConditionBelowDesired).Message)
	return &needed, []Doubt{{Code: readiness.Growing, Reason: withReason(doubts[0].Reason, why.String())}}
}

// ReadinessOf returns what a verdict needs to know of the group besides its doubts.
func ReadinessOf(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time) readiness.Group {
	t := newExplainer(r, g, now)
	facts := readiness.Group{
		State: g.State, Suspended: g.Suspended, Conditions: g.Conditions,
		IsTask: g.IsTask(), HasRunJob: g.PreDeploys.Job != "", IsEmpty: r.Counts(g.UID).Live == 0, HasMaxOfZero: g.Max == 0,
		IsShort: t.lacksInstances(), Launches: t.isLaunching(), Failure: t.launchFailure(),
		Command: func(words string, rest ...string) string {
			return asctl(g.Namespace, slices.Concat([]string{words, g.ID}, rest)...)
		},
	}
	if f := g.Refresh; f.Runs() {
		facts.Refresh = strings.TrimSuffix(fmt.Sprintf("refresh %d is %s: %s", f.ID, f.State, f.Message()), ": ")
	}
	if g.PreDeploy() != nil {
		facts.JobFailure = g.PreDeploys.Failure.String()
		if lifecycle.PendingPreDeploy(r, g) != nil && lifecycle.DescribeLaunchHold(g) == "" {
			facts.JobWait = lifecycle.DescribePreDeployWait(r, g).String()
		}
	}
	return facts
}

// lacksInstances is false for a group whose instances are only on a silent host.
func (t *explainer) lacksInstances() bool {
	doubts := t.capacityDoubts(nil)
	if len(doubts) == 0 {
		return false
	}
	counts := t.Counts(t.group.UID)
	return doubts[0].Code == readiness.Short || counts.Serving-counts.Unhealthy < t.group.Desired
}

// isLaunching reports whether an activity may still add to the capacity.
func (t *explainer) isLaunching() bool {
	counts := t.Counts(t.group.UID)
	hasNewInstance := counts.ToLaunch+lifecycle.LaunchingCount(counts) > 0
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
