package explain

import (
	"slices"
	"strings"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/disruption"
	"github.com/asctl/as/internal/explain/readiness"
	"github.com/asctl/as/internal/fsm"
)

// WorkerDoubts returns a doubt until a worker of the group's version has answered its busy check. A deploy judges its
// own workers, and a single-use instance may end before it is asked.
func WorkerDoubts(r fsm.Reader, g *autoscaling.Group, last disruption.Answers) []Doubt {
	check := g.CheckIDOf(assess.ConfigurationOf(r, g))
	isJudged := assess.WatchesWorkers(r, g) && !g.SingleUse && !g.Refresh.Runs()
	if !isJudged || check == "" || g.Answered(check) != nil {
		return nil
	}
	var doubts []Doubt
	for i := range r.Instances(g.UID) {
		if i.State != autoscaling.InService || g.CheckIDOf(r.ConfigurationVersion(i.Configuration, i.Version)) != check {
			continue
		}
		if doubts == nil || i.StateTime < doubts[0].Since {
			doubts = []Doubt{readiness.AnswerDoubt(last(i).Message, asctl(g.Namespace, "instance list", g.ID, "--check-busy"))}
			doubts[0].Since = i.StateTime
		}
	}
	if doubts != nil || g.Max == 0 {
		return doubts
	}
	isStopped := g.State != autoscaling.GroupActive || slices.Contains(g.Suspended, autoscaling.ProcessAlarm)
	return []Doubt{{
		Code: readiness.Untried, Reason: "no worker of this version has answered its busy check yet",
		Command:    asctl(g.Namespace, "group set-desired", g.ID, "1", "--wait"),
		IsRetrying: g.Desired > 0, OnlyWarns: isStopped,
	}}
}

// findingCodes has the code of the doubt for each kind of finding that is one.
var findingCodes = map[string]readiness.Code{
	KindRuleBlind:       readiness.RuleBlind,
	KindQueueStalled:    readiness.QueueStalled,
	KindQueueNotCounted: readiness.QueueNotCounted,

	string(autoscaling.ConditionDependencyMissing): readiness.DependencyMissing,
}

// FindingDoubts returns a doubt for each finding that says why the group cannot scale, or its work stands.
func FindingDoubts(findings []Finding) (doubts []Doubt) {
	for _, f := range findings {
		code, isDoubt := findingCodes[f.Kind]
		if !isDoubt || f.Severity < Warning {
			continue
		}
		d := Doubt{Code: code, Reason: strings.TrimSpace(f.Problem + " " + f.Cause), Advice: f.Advice, Command: f.Command}
		if code == readiness.QueueNotCounted {
			d.Reason += " " + f.Advice
		}
		doubts = append(doubts, d)
	}
	return doubts
}
