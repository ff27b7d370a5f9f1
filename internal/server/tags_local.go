package server

import (
	"context"
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/lifecycle"
	"github.com/asctl/as/internal/plan"
	"github.com/asctl/as/internal/providers"
)

// Only a host can tell whether someone has built or loaded another image under a tag there.

// localUse is what a version has made of its tag on one host.
type localUse struct {
	machines []string
	firstID  string // the id or digest of the image at the version's first launch; it counts only without machines
}

// localUsesOf returns the instances in service with the version's content, by host. A task has none, so its first launch stands in.
func localUsesOf(r fsm.Reader, g *autoscaling.Group, v *autoscaling.ConfigurationVersion) map[string]localUse {
	uses := map[string]localUse{}
	hasContent := lifecycle.MatchVersion(r, v.Digest)
	for i := range r.Instances(g.UID) {
		if i.State == autoscaling.InService && hasContent.Matches(i) {
			uses[i.Host] = localUse{machines: append(uses[i.Host].machines, i.MachineID)}
		}
	}
	switch pin := g.PinOf(v.Digest); {
	case len(uses) > 0:
	case pin.LocalID != "":
		uses[pin.LocalHost] = localUse{firstID: pin.LocalID}
	case pin.ImageDigest != "":
		for _, host := range plan.HostsToAsk(r, g, v) {
			uses[host] = localUse{firstID: pin.ImageDigest}
		}
	}
	return uses
}

// hasLocalTagMoved reports whether the tag names another image on some host than is used there. It asks all hosts
// concurrently, and ignores those that fail.
func hasLocalTagMoved(
	ctx context.Context, resolver providers.ImageResolver, spec providers.MachineSpec, uses map[string]localUse,
) (hasMoved bool) {
	answers := make(chan bool, len(uses))
	for host, use := range uses {
		go func() { // ends with ctx
			tagged, used, _ := resolver.LocalImages(ctx, host, spec, use.machines)
			if use.firstID != "" {
				used = []string{use.firstID}
			}
			answers <- tagged != "" && slices.ContainsFunc(used, func(id string) bool { return id != tagged })
		}()
	}
	for range uses {
		hasMoved = <-answers || hasMoved
	}
	return hasMoved
}
