package story

import (
	"cmp"
	"fmt"

	"github.com/asctl/as/internal/autoscaling"
)

// keepingSpec sets the named fields of a group's maintenance.
func keepingSpec(a args, g *autoscaling.GroupSpec) {
	g.Maintenance.MinHealthyPercent = a.number("min-healthy", g.Maintenance.MinHealthyPercent)
	g.Maintenance.MaxHealthyPercent = a.number("max-healthy", g.Maintenance.MaxHealthyPercent)
	g.MaxInstanceLifetime = a.duration("lifetime", g.MaxInstanceLifetime)
	if _, given := a.named["min-uptime"]; given {
		least := a.duration("min-uptime", 0)
		g.MinUptime = &least
	}
	if v, ok := a.named["rebalance"]; ok {
		g.ZoneRebalance = v == "on"
	}
	if v, ok := a.named["zone-policy"]; ok {
		g.ZonePolicy = autoscaling.ZonePolicy(v)
	}
	if policies := a.list("policies"); policies != nil {
		g.TerminationPolicies = nil
		for _, p := range policies {
			g.TerminationPolicies = append(g.TerminationPolicies, autoscaling.TerminationRule(p))
		}
	}
	if _, given := a.named["warm"]; given {
		mode := autoscaling.ParkMode(cmp.Or(a.named["park"], "PAUSED"))
		g.WarmPool = &autoscaling.WarmPoolSpec{Size: a.number("warm", 0), Mode: mode, Reuse: a.has("reuse")}
	}
	g.KeepProtectedUnhealthy = g.KeepProtectedUnhealthy || a.has("keep-protected")
}

// victims prints the instances that an activity removed, and why.
func (s *Story) victims(a args) {
	for _, v := range s.View().Activity(autoscaling.ActivityID(number(a.Word(1)))).Victims {
		fmt.Fprintf(&s.Out, "= %s %s\n", Short(v.Instance), shorten(v.Why.String()))
	}
}
