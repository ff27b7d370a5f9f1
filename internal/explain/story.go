package explain

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/control"
)

// toldByGroup are the kinds of findings, besides conditions, for which Group has statements of its own.
var toldByGroup = []string{
	KindAlarmBlind, KindRuleBlind, KindRefreshRunning,
	KindOutOfMemory, KindHostOutOfMemory, KindStopTimedOut, KindVolumeWasRemoved,
}

// AddFindings adds the group's warnings, errors and queue to its explanation, after the first statement, and
// writes the overview.
func (e *Explanation) AddFindings(g *autoscaling.Group, findings []Finding) {
	var problems []Statement
	told := slices.Clone(toldByGroup)
	for _, f := range (&finder{found: findings}).sorted() {
		isCondition := assess.HasCondition(g, autoscaling.ConditionType(f.Kind))
		isMinor := f.Severity == Notice && f.Kind != KindRequestsQueued && f.Kind != KindInstancesIdle && !isAboutHold(f)
		if isMinor || isCondition || slices.Contains(told, f.Kind) {
			continue
		}
		if strings.HasPrefix(f.Resource, f.Group+"/instances/") {
			told = append(told, f.Kind) // one instance stands for all
		}
		problems = append(problems, Statement{Topic: Problem, Text: strings.TrimSpace(f.Problem + " " + f.Cause)})
		if f.Kind == KindRequestsQueued || f.Kind == KindQueueHidden || f.Kind == KindRuleMissesLoad {
			problems = append(problems, Statement{Topic: Problem, Text: f.Next})
		}
		if f.Kind == KindRequestsFailing || f.Kind == KindNoHealthyInstance || f.Kind == KindRequestsQueued {
			e.Summary += " " + f.Problem // its count of instances in service would mislead
		}
	}
	e.Statements = slices.Insert(e.Statements, min(1, len(e.Statements)), problems...)
	e.writeOverview(findings)
}

func isGoing(g *autoscaling.Group) bool {
	return g.State == autoscaling.GroupDeleting || g.State == autoscaling.GroupDeleted
}

// size says in one plain sentence why the group has its desired capacity.
func (t *explainer) size(statuses []autoscaling.RuleStatus) {
	if !isGoing(t.group) {
		t.add(Origin, t.describeSize(statuses), 0)
	}
}

func (t *explainer) describeSize(statuses []autoscaling.RuleStatus) string {
	why := cmp.Or(sizeByOverride(t.group), t.sizeByRule(statuses), t.sizeByActivity())
	if g := t.group; g.HostGroup != nil {
		why = fmt.Sprintf("it follows the need for hosts of provider %s (min %d, max %d)", g.HostGroup.Provider, g.Min, g.Max)
	}
	return fmt.Sprintf("the desired size is %d because %s", t.group.Desired, why)
}

// sizeByRule returns "" unless the present recommendation of a rule explains the size.
func (t *explainer) sizeByRule(statuses []autoscaling.RuleStatus) string {
	g := t.group
	for rule := range t.Rules(g.UID) {
		switch s := rule.StatusIn(statuses); {
		case s == nil, !s.Wins, !rule.IsActive(), s.State == autoscaling.RuleBlind, g.IsAsleep():
		case g.Growth.IsHeld() && g.Desired == g.Growth.Limit.Size:
			return "the instances beyond that have failed their requests"
		case s.Capacity > g.Max && g.Desired == g.Max:
			return fmt.Sprintf("that is the maximum, although rule %s asks for %d", rule.ID, s.Capacity)
		case s.Capacity <= g.Min && g.Desired == g.Min:
			return "that is the minimum, and no rule asks for more"
		case s.Capacity == g.Desired && s.DemandSize > 0 && s.DemandSize+rule.Spare >= s.Capacity:
			return "requests have queued in the balancer, so rule " + rule.ID + " asks for that many"
		case s.Capacity == g.Desired:
			return "rule " + rule.ID + " asks for that many"
		}
	}
	return ""
}

func (t *explainer) sizeByActivity() string {
	n := 0
	for a := range t.Activities(t.group.UID) {
		if n++; n > maxSearched {
			break
		}
		if !control.MovedDesired(a) {
			continue
		}
		if a.To > t.group.Desired && t.group.SingleUse {
			return "instances have finished their tasks since it was set"
		}
		if a.To != t.group.Desired {
			return "it followed the number of instances"
		}
		return sizeByTrigger(a)
	}
	return "no activity on record has changed it"
}

func sizeByTrigger(a *autoscaling.Activity) string {
	if endsOverride(a) {
		return "it returned to that when an override ended"
	}
	source, _ := linkOfARI(a.Trigger.Source)
	switch a.Trigger.Kind {
	case autoscaling.TriggerAlarm:
		return "alarm task " + source.idOf() + " fired"
	case autoscaling.TriggerScheduled:
		return "scheduled task " + source.idOf() + " set it"
	case autoscaling.TriggerRule:
		return "its rules set it earlier"
	case autoscaling.TriggerHealthCheck:
		return "an instance failed a health check"
	case autoscaling.TriggerTraffic:
		if a.To == 0 {
			return "the group sleeps while it has no requests"
		}
		return "a request woke the group"
	}
	return cmp.Or(a.Trigger.Principal, "a caller") + " set it"
}

// cooldownApplies reports whether the group has anything that a cooldown refuses unasked.
func (t *explainer) cooldownApplies() bool {
	for a := range t.AlarmTasks(t.group.UID) {
		if !a.Disabled {
			return true
		}
	}
	return t.group.CooldownScope == autoscaling.CooldownAll
}

// splitChain ends the sentence at the first of three or more colons. Later ones may be those of a quoted error.
func splitChain(text string) string {
	fact, reason, _ := strings.Cut(text, ": ")
	inParentheses := strings.Count(fact, "(") > strings.Count(fact, ")")
	inFormula := strings.HasSuffix(fact, " ") // as in "a > 1 ? b : c"
	if inParentheses || inFormula || strings.Count(reason, ": ") < 2 {
		return text
	}
	return fact + ". " + capitalize(reason)
}
