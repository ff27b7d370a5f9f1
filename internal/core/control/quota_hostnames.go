package control

import (
	"fmt"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
)

// countHostnames returns how many different hosts the groups of a namespace serve or redirect. If changed is not nil, it
// counts in place of the stored group with its id.
func countHostnames(r fsm.Reader, namespace string, changed *autoscaling.Group) int32 {
	names := map[string]bool{}
	add := func(g *autoscaling.Group) {
		for _, b := range g.Balancers {
			for _, name := range b.Hosts() {
				names[name] = true
			}
		}
	}
	for g := range r.Groups(namespace) {
		if changed == nil || g.ID != changed.ID {
			add(g)
		}
	}
	if changed != nil {
		add(changed)
	}
	return int32(len(names))
}

// checkHostnameQuota refuses a group that raises the number of its namespace's host names beyond the quota. So a
// namespace that is above a lowered quota can still change its groups.
func checkHostnameQuota(r fsm.Reader, g *autoscaling.Group) error {
	limit, limited := r.Namespace(g.Namespace).Quota(autoscaling.QuotaHostnames)
	if !limited {
		return nil
	}
	use := countHostnames(r, g.Namespace, nil)
	wanted := countHostnames(r, g.Namespace, g)
	if wanted <= max(limit, use) {
		return nil
	}
	err := quotaReached(g.Namespace, autoscaling.QuotaHostnames, use, limit, "")
	err.Message += fmt.Sprintf(", and group %s would add %d", g.ID, wanted-use)
	return err
}
