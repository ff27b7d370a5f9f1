package main

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// latencyRun is a cluster that serves sites.
type latencyRun struct {
	*clusterRun
	sites []*site
}

func startLatencyRun(t *testing.T, bin string, sites []*site) *latencyRun {
	var names []string
	for _, s := range sites {
		names = append(names, s.name)
	}
	ctx, cluster := startClusterRun(t, bin, "auto", names)
	r := &latencyRun{clusterRun: cluster, sites: sites}

	var groups, rules strings.Builder
	for _, s := range sites {
		groups.WriteString(r.configuration(s.name, s.cost))
		fmt.Fprintf(&groups, siteGroup, s.name, s.start)
		if !s.isFixed {
			fmt.Fprintf(&rules, siteRule, s.name, siteObjective)
		}
	}
	r.apply(groups.String(), "--wait")
	r.apply(rules.String())
	for _, s := range sites {
		s.startLoad(ctx, r.bed.Nodes)
		t.Cleanup(s.stopLoad)
	}
	return r
}

func (r *latencyRun) configuration(name string, cost float64) string {
	source, err := filepath.Abs("testdata")
	r.must(err)
	return fmt.Sprintf(siteConfiguration, name, source, cost)
}

func (r *latencyRun) ruleStatus(s *site) *pb.Rule_Status {
	rule, err := r.rules.GetRule(r.Context(), &pb.GetRuleRequest{Name: parent + "/groups/" + s.name + "/rules/fast"})
	r.must(err)
	return rule.GetStatus()
}

// record ends the site's minute, and prints it.
func (r *latencyRun) record(s *site) {
	m := s.takeCounts()
	group, err := r.groups.GetGroup(r.Context(), &pb.GetGroupRequest{Name: parent + "/groups/" + s.name})
	r.must(err)
	m.size = group.GetDesiredCapacity()
	m.notFromLoad = slices.ContainsFunc(group.GetConditions(), func(c *pb.Condition) bool {
		return c.GetType() == notFromLoad && c.GetStatus() == pb.Condition_TRUE
	})
	if !s.isFixed {
		status := r.ruleStatus(s)
		m.target, m.belief = status.GetLearnedTarget(), status.GetBelief()
	}
	s.minutes = append(s.minutes, m)
	line := fmt.Sprintf("%2d min  %-11s size %2d  slow %5.1f %%  failed %4.0f of %4.0f  %s",
		len(s.minutes), s.name, m.size, slowPercent(m), m.failed, m.requests, m.belief)
	if m.notFromLoad {
		line += "; " + notFromLoad
	}
	fmt.Fprintln(r.Output(), line)
}
