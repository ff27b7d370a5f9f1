package scheduler

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/reports"
	"github.com/asctl/as/internal/fsm"
)

// tellProblem keeps the condition RELAY_FAILING of the namespace's groups with names.
func (k *nameKeeper) tellProblem(view fsm.View, ns *namespaceNames) {
	problem, isKnown := ns.problem()
	if ns.telling || !isKnown {
		return
	}
	var groups []autoscaling.UID
	problems := map[autoscaling.UID]autoscaling.Condition{}
	for g := range view.NamedGroups(ns.id) {
		problems[g.UID] = problem
		if problem.Message == "" {
			problems[g.UID] = ns.pathProblem(view.Reader, g, k.t.Now())
		}
		if g.ConditionOf(autoscaling.ConditionRelayFailing).Message != problems[g.UID].Message {
			groups = append(groups, g.UID)
		}
	}
	if len(groups) == 0 {
		return
	}
	ns.telling = true
	tell := func(tx *fsm.Tx) {
		for _, group := range groups {
			reports.RecordRelayProblem(tx, group, problems[group])
		}
	}
	k.report(ns, tell, func() { ns.telling = false })
}

// problem returns that of the first host that fails, or else of the first that is late. It has no message if there is
// none. That is unknown while a first write may still fail.
func (ns *namespaceNames) problem() (problem autoscaling.Condition, isKnown bool) {
	sites := ns.sortedSites()
	if n := slices.IndexFunc(sites, (*nameSite).isFailing); n >= 0 {
		return autoscaling.Condition{Reason: autoscaling.ReasonNamesNotSet, Message: sites[n].problem}, true
	}
	isKnown = true
	for _, s := range sites {
		if s.isLate {
			message := fmt.Sprintf("waiting for host %s to take the service names of namespace %s", s.at.Host, ns.id)
			return autoscaling.Condition{Reason: autoscaling.ReasonNamesLate, Message: note.Text(message)}, true
		}
		isTrying := s.failures > 0 || !s.began.IsZero()
		if s.version == 0 && isTrying {
			isKnown = false
		}
	}
	return problem, isKnown
}

func (ns *namespaceNames) sortedSites() []*nameSite {
	byHost := func(a, b *nameSite) int {
		return cmp.Or(cmp.Compare(a.at.Provider, b.at.Provider), cmp.Compare(a.at.Host, b.at.Host))
	}
	return slices.SortedFunc(maps.Values(ns.sites), byHost)
}
