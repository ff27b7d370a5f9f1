package explain

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/upkeep"
)

// overviewParts are what the overview of a group needs besides its findings.
type overviewParts struct {
	problems []Finding // that are too young or too small for doctor
	serving  string
	size     []string // the load, and the reason for the size
}

// firstProblems ranks the kinds of findings that cause others. Any other kind follows them, by its severity.
var firstProblems = []string{
	string(autoscaling.ConditionDegraded), KindHostSilent, string(autoscaling.ConditionProviderDown),
	string(autoscaling.ConditionNoConfiguration), "PRE_DEPLOY_FAILED", kindObstacle, kindFailure,
	string(autoscaling.ConditionNotRolledOut), kindEarlierFailure,
	KindOutOfMemory, KindHostOutOfMemory, KindHostsNotJoining,
	KindQueueHidden, KindCPUShortage,
}

// The kinds of the problems that only an overview has.
const (
	kindObstacle       = "obstacle"
	kindFailure        = "failure"
	kindEarlierFailure = "earlier failure" // of the version that a failed deploy was to replace
	kindWait           = "wait"
)

// deployLeadsFor is how long the cause of a failed deploy comes before a failure of the version that runs.
const deployLeadsFor = 15 * time.Minute

// symptoms are the kinds of findings whose problem the count of instances shows. An overview has only their cause.
var symptoms = []string{
	KindNothingServes, KindCheckFailing, KindStepFailing, KindCrashing, string(autoscaling.ConditionBelowDesired),
	string(autoscaling.ConditionNoCapacity), string(autoscaling.ConditionDependencyMissing),
}

func rankOf(f Finding) int {
	kind := f.Kind
	if f.class == classObstacle {
		kind = kindObstacle
	}
	if n := slices.Index(firstProblems, kind); n >= 0 {
		return n
	}
	if isOfPastHookJob(f) {
		return len(firstProblems) + 1
	}
	return len(firstProblems)
}

// writeOverview begins with the cause of the first problem. What serves follows, then each other problem once,
// and then the reason for the size.
func (e *Explanation) writeOverview(findings []Finding) {
	all := slices.Concat(e.parts.problems, findings)
	slices.SortStableFunc(all, func(a, b Finding) int { return cmp.Compare(rankOf(a), rankOf(b)) })
	if n := slices.IndexFunc(all, func(f Finding) bool { return f.Severity > Notice }); n >= 0 {
		first := all[n]
		for _, f := range findings { // which knows more than the failure, such as that a rollback is stuck
			if f.class != "" && f.class == first.class && f.Cause == first.Cause {
				first.Advice = f.Advice
				first.Command = f.Command
				break
			}
		}
		if !isOfPastHookJob(first) {
			e.say(sentencesOf(first)[0])
		}
		e.Advice = cmp.Or(first.Advice, first.Next)
		if !strings.HasPrefix(first.Command, "asctl explain group") {
			e.Command = first.Command
		}
	}
	e.say(e.parts.serving)
	var told []string // kinds and classes
	for _, f := range all {
		sentences := sentencesOf(f)
		if slices.Contains(told, f.class) {
			sentences = sentences[1:]
		}
		if !slices.Contains(told, f.Kind) && f.Severity > Notice {
			e.say(sentences...)
			told = append(told, f.Kind, cmp.Or(f.class, f.Kind))
		}
	}
	e.say(e.parts.size...)
	for _, f := range all {
		if !slices.Contains(told, f.Kind) && f.Severity == Notice {
			e.say(sentencesOf(f)[0])
			told = append(told, f.Kind)
		}
	}
}

// sentencesOf returns the sentence that names the cause of a finding, and then its problem if that is news.
func sentencesOf(f Finding) []string {
	isSelfEvident := f.Severity == Notice && f.Kind != KindRefreshRunning && f.Kind != KindRequestsQueued && !isAboutHold(f)
	switch {
	case f.class != "" && slices.Contains(symptoms, f.Kind):
		return []string{f.Cause}
	case f.class != "":
		return []string{f.Cause, f.Problem}
	case f.Cause == "", isSelfEvident:
		return []string{f.Problem}
	}
	return []string{strings.TrimSuffix(f.Problem, ".") + ": " + uncapitalize(f.Cause)}
}

// say adds the sentences to the overview that it does not contain yet.
func (e *Explanation) say(sentences ...string) {
	for _, s := range sentences {
		core := strings.ToLower(strings.TrimSuffix(s, "."))
		contains := func(earlier string) bool { return strings.Contains(strings.ToLower(earlier), core) }
		if s != "" && !slices.ContainsFunc(e.Overview, contains) {
			e.Overview = append(e.Overview, sentence(s))
		}
	}
}

// overviewParts collects what the state and the rules' statuses contribute to the overview.
func (t *explainer) overviewParts(statuses []autoscaling.RuleStatus) overviewParts {
	if isGoing(t.group) {
		return overviewParts{serving: "group " + t.groupSummary()}
	}
	p := overviewParts{serving: t.describeServing(), size: []string{t.describeLoad(statuses), t.describeSize(statuses)}}
	p.size = append(p.size, describeOverride(t.group), describeTimedPause(t.group.TimedPause), t.describeWindow(), t.describeLaterTypes())
	p.size = append(p.size, t.describeDemotions()...)
	p.size = append(p.size, t.describeTrial())
	if names := t.describeNames(); names != "" {
		p.size = slices.Insert(p.size, 0, names)
	}
	p.problems = slices.Concat(t.silentHosts(), t.failingInstances(), t.shortage(), t.blindRules(statuses))
	own := newExplainer(t.Reader, t.group, t.now)
	own.sleep()
	own.brokenHosts()
	own.exclusiveWait()
	for _, s := range own.statements {
		if s.Topic == Problem {
			p.problems = append(p.problems, Finding{Kind: s.Text, Severity: Warning, Problem: s.Text})
		}
	}
	return p
}

// failingInstances returns the present failure as a problem, if there is one.
func (t *explainer) failingInstances() []Finding {
	failed := presentFailure(t.Reader, t.group, t.now)
	if failed == nil {
		return nil
	}
	found := Finding{Kind: kindFailure, Severity: Warning}
	if r := t.group.Refresh; r != nil && r.HoldsBack && t.now.Sub(r.EndTime) < deployLeadsFor {
		found.Kind = kindEarlierFailure
	}
	found.explainBy(*failed)
	if crashed := recentCrashes(t.Reader, t.group, t.now); len(crashed) > 0 {
		found.Problem = describeCrashes(crashed, t.now)
	}
	if found.Cause == "" {
		return nil
	}
	return []Finding{found.inSentences()}
}

// shortage returns what keeps the group below its desired capacity, unless a failure or a condition says so. What ends
// by itself is a notice.
func (t *explainer) shortage() []Finding {
	const ofFailures = assess.Delays | assess.ByTrialLaunch | assess.ByCrashLoop | assess.ByUnhealthyLoop
	o := upkeep.WhyShort(t.Reader, t.group, t.now)
	if o == nil || o.Is(ofFailures|assess.ByTurn|assess.ByPause|assess.ByProvider) {
		return nil
	}
	if o.Is(assess.ByStart) {
		i := t.Instance(t.group.UID, o.Instance)
		isOrdinary := t.now.Sub(i.StateTime) < ordinaryStartTime
		if isOrdinary || i.FailsCheck() {
			return nil
		}
	}
	if topicOf(o) == Next {
		return []Finding{{Kind: kindWait, Severity: Notice, Problem: o.Why.String()}}
	}
	hasCondition := assess.HasCondition(t.group, autoscaling.ConditionBelowDesired) ||
		assess.HasCondition(t.group, autoscaling.ConditionNoCapacity)
	isKept := o.Instance != "" && !o.Is(assess.ByPredecessor) // which is the finding UNHEALTHY_KEPT
	if hasCondition || isKept {
		return nil
	}
	found := Finding{Kind: kindObstacle, Severity: Warning}
	(&finder{Reader: t.Reader, now: t.now}).adviseOnObstacle(&found, t.group, o.Why)
	return []Finding{found.inSentences()}
}

// blindRules returns the rules without data as notices. They become findings only after a while.
func (t *explainer) blindRules(statuses []autoscaling.RuleStatus) (found []Finding) {
	for _, s := range statuses {
		if s.State == autoscaling.RuleBlind && !t.group.IsAsleep() {
			problem := withReason("rule "+s.Rule+" cannot measure the load", s.Reason.String())
			found = append(found, Finding{Kind: KindRuleBlind, Severity: Notice, Problem: problem})
		}
	}
	return found
}
