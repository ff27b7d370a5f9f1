package explain

import (
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
)

// KindCheckRedirected is the finding of a health check that passes with a redirect.
const KindCheckRedirected = "CHECK_REDIRECTED"

func (f *finder) redirectedCheck(g *autoscaling.Group) {
	for i := range f.Instances(g.UID) {
		at := slices.IndexFunc(i.Balancers, func(b autoscaling.BalancerAttachment) bool { return b.Redirected })
		check := "the group's probe"
		if at >= 0 {
			check = "the check of pool " + i.Balancers[at].Provider + "/" + i.Balancers[at].Pool
		} else if !i.ProbeRedirected || !assess.Probes(g.For(i)) {
			continue
		}
		name := autoscaling.GroupResource(g.Namespace, g.ID)
		f.add(Finding{
			Kind: KindCheckRedirected, Severity: Warning, Resource: name, Group: name,
			Problem: "instance " + string(i.ID) + " answers " + check + " with a redirect",
			Cause:   "the path may lack a slash, need a login or not exist, or the program ignores X-Forwarded-Proto",
			Next:    "a redirect counts as healthy even if the program is broken; check a path that answers 200",
		})
		return
	}
}
