package alerting

import (
	"cmp"
	"slices"
	"strings"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/text"
	"github.com/asctl/as/internal/explain"
	"github.com/asctl/as/internal/fsm"
)

// Findings are those of `asctl doctor`, by what they rest on.
type Findings struct {
	Stored   []explain.Finding // on the replicated state
	Observed []explain.Finding // on the leader's memory, too
}

// Source returns the findings for a scope, as Check has it. NewCheck drops those that the scope does not see.
type Source func(v fsm.View, scope string, now autoscaling.Time) Findings

// Check is what the leader has found at one time, for the targets of one scope.
type Check struct {
	Scope       string // a namespace; empty: the cluster with all namespaces
	Time        autoscaling.Time
	LeaderSince autoscaling.Time
	sightings   map[string]sighting // by key
	// onSilentHosts has the kind and resource of each finding of an instance whose host is silent.
	onSilentHosts map[string]bool
}

// sighting is a finding of a check. It stands for all findings with its key.
type sighting struct {
	key        string
	finding    autoscaling.AlertFinding
	host       string // full name of the silent host that causes it
	isObserved bool
}

// ScopeOf returns the scope whose findings the target hears of.
func ScopeOf(t *autoscaling.NotificationTarget) string {
	if t.AllNamespaces {
		return ""
	}
	return t.Namespace
}

// Sees reports whether targets of the scope may learn of a resource, by its full name.
func Sees(scope, resource string) bool {
	return scope == "" || strings.HasPrefix(resource, autoscaling.NamespaceResource(scope)+"/")
}

// NewCheck selects the warnings and errors of a scope, and finds out which of them a silent host causes.
func NewCheck(r fsm.Reader, scope string, found Findings, now, leaderSince autoscaling.Time) Check {
	c := Check{
		Scope: scope, Time: now, LeaderSince: leaderSince, sightings: map[string]sighting{}, onSilentHosts: map[string]bool{},
	}
	var hosts outages
	if scope == "" {
		hosts = findOutages(r, now)
	}
	for _, f := range found.Stored {
		c.add(f, hosts, false)
	}
	for _, f := range found.Observed {
		c.add(f, hosts, true)
	}
	return c
}

func (c Check) add(f explain.Finding, hosts outages, isObserved bool) {
	sees := func(resource string) bool { return Sees(c.Scope, resource) }
	if f.Severity < explain.Warning || !sees(cmp.Or(f.Group, f.Resource)) {
		return
	}
	f.HideGroups(sees)
	if f.Kind == explain.KindHostSilent {
		f.Next = strings.TrimSpace(hosts.describeGuests(f.Resource) + " " + f.Next)
	}
	s := sighting{key: keyOf(f.Kind, f.Resource), finding: alertFinding(f), host: hosts.causeOf(f), isObserved: isObserved}
	// Instances come and go while their problem stays, so their findings are followed by group. Those on a silent host
	// are kept apart, or they would hide the others.
	if host := hosts.silentHostOf(instanceOf(f)); host != "" {
		c.onSilentHosts[s.key] = true
		s.key = keyOf(f.Kind, f.Group) + " " + host
	} else if instanceOf(f) != "" {
		s.key = keyOf(f.Kind, f.Group)
	}
	if other, exists := c.sightings[s.key]; exists {
		s = fold(other, s)
	}
	c.sightings[s.key] = s
}

func keyOf(kind, resource string) string { return kind + " " + resource }

// instanceOf returns the instance that a finding is about, or "".
func instanceOf(f explain.Finding) autoscaling.InstanceID {
	id, isOfInstance := strings.CutPrefix(f.Resource, f.Group+"/instances/")
	if !isOfInstance {
		return ""
	}
	return autoscaling.InstanceID(id)
}

// fold returns the first of the worst findings with a key, and counts the others.
func fold(first, next sighting) sighting {
	others := first.finding.Others + 1
	if next.finding.Severity > first.finding.Severity {
		first = next
	}
	first.finding.Others = others
	return first
}

func alertFinding(f explain.Finding) autoscaling.AlertFinding {
	short := func(s string) string { return text.Short(s, autoscaling.MaxAlertText) }
	severity := autoscaling.AlertWarning
	if f.Severity == explain.Error {
		severity = autoscaling.AlertError
	}
	return autoscaling.AlertFinding{
		Severity: severity, Kind: f.Kind, Resource: f.Resource, Since: f.Since,
		Problem: short(f.Problem), Cause: short(f.Cause), Next: short(f.Next), Advice: short(f.Advice),
		Command: short(f.Command),
	}
}

// sightingsFor returns the sightings that a target may be told, the most important first. A target is not told of
// itself: each message about its failure would fail, too.
func (c Check) sightingsFor(t *autoscaling.NotificationTarget) (all []sighting) {
	own := autoscaling.NotificationTargetResource(t.Namespace, t.ID)
	for _, s := range c.sightings {
		if s.finding.Resource != own {
			all = append(all, s)
		}
	}
	slices.SortFunc(all, func(a, b sighting) int {
		return cmp.Or(compareFindings(a.finding, b.finding), cmp.Compare(a.key, b.key))
	})
	return all
}

// compareFindings puts causes first: hosts, then nodes. The worst of the rest follow.
func compareFindings(a, b autoscaling.AlertFinding) int {
	rank := func(f autoscaling.AlertFinding) int {
		return -slices.Index([]string{kindNodeUnreachable, explain.KindHostSilent}, f.Kind)
	}
	return cmp.Or(cmp.Compare(rank(a), rank(b)), cmp.Compare(b.Severity, a.Severity))
}
