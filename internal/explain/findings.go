package explain

import (
	"cmp"
	"slices"
	"strings"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
)

// Findings returns what is late or wrong in the namespace, the worst first, then
// by resource. An empty namespace means all namespaces.
func Findings(r fsm.Reader, namespace string, now autoscaling.Time) []Finding {
	f := &finder{Reader: r, now: now}
	return f.inNamespace(namespace)
}

func (f *finder) inNamespace(namespace string) []Finding {
	for g := range f.Groups(namespace) {
		f.inGroup(g)
	}
	for t := range f.NotificationTargets(namespace) {
		f.target(t)
	}
	f.orphans(namespace)
	f.unusedVolumes(namespace)
	f.backups(namespace, nil)
	f.backupRepository()
	f.hosts()
	return f.sorted()
}

// GroupFindings returns the findings of one group.
func GroupFindings(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time) []Finding {
	f := &finder{Reader: r, now: now}
	f.inGroup(g)
	f.backups(g.Namespace, g)
	return f.sorted()
}

// maxListed is how many instances of a group are listed for one kind of finding. The
// rest are only counted.
const maxListed = 10

// finder collects findings.
type finder struct {
	fsm.Reader
	now   autoscaling.Time
	found []Finding
	// endpoints takes the place of the method unreachable, if it is set.
	endpoints  func(*autoscaling.Group, *autoscaling.Instance, func(Finding))
	addressers map[string]addressers // by namespace, once they are read
}

func (f *finder) add(found Finding) {
	f.found = append(f.found, found.inSentences())
}

func (f Finding) inSentences() Finding {
	f.Problem, f.Cause, f.Next = sentence(f.Problem), sentence(f.Cause), sentence(f.Next)
	f.Advice = sentence(f.Advice)
	return f
}

func sentence(s string) string {
	if s == "" || strings.HasSuffix(s, ".") {
		return capitalize(s)
	}
	return capitalize(s) + "."
}

func (f *finder) sorted() []Finding {
	slices.SortStableFunc(f.found, func(a, b Finding) int {
		return cmp.Or(cmp.Compare(b.Severity, a.Severity), cmp.Compare(a.Resource, b.Resource), cmp.Compare(a.Kind, b.Kind))
	})
	return f.found
}

func (f *finder) inGroup(g *autoscaling.Group) {
	first := len(f.found)
	f.conditions(g)
	f.serving(g)
	f.crashing(g)
	f.hostGroup(g)
	f.uselessHosts(g)
	f.waste(g)
	f.reclaims(g)
	f.singleUse(g)
	f.retiredTypes(g)
	f.mismatches(g)
	f.outdated(g)
	f.refresh(g)
	f.leftByRollback(g)
	f.failingTrial(g)
	f.failedJobs(g)
	f.forcedEnds(g)
	f.memoryGrows(g)
	f.blindAlarms(g)
	f.pausedOrSuspended(g)
	f.deleting(g)
	f.idleWork(g)
	f.ignoredSettings(g)
	f.serviceNames(g)
	f.followedVolumes(g)
	if found, ok := QueueNotCounted(f.Reader, g); ok {
		f.add(found)
	}
	if f.Counts(g.UID).Live > 0 {
		f.instances(g)
		f.redirectedCheck(g)
		f.differences(g)
	}
	f.stalls(g, f.found[first:])
}
