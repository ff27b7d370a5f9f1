package server

import (
	"context"
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/lifecycle"
	"github.com/asctl/as/internal/providers"
)

// An image that was built or loaded on a host has no digest, so only that host can tell whether its tag has moved.

// localUse is what a version has made of its tag on one host.
type localUse struct {
	machines []string
	firstID  string // of the image at the version's first launch; it counts only without machines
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
	if pin := g.PinOf(v.Digest); len(uses) == 0 && pin.Resolved && pin.LocalID != "" {
		uses[pin.LocalHost] = localUse{firstID: pin.LocalID}
	}
	return uses
}

// hasLocalTagMoved reports whether the tag names another image on some host than is used there. It asks all hosts
// concurrently, and ignores those that fail.
func hasLocalTagMoved(ctx context.Context, resolver providers.ImageResolver, tag string, uses map[string]localUse) (hasMoved bool) {
	answers := make(chan bool, len(uses))
	for host, use := range uses {
		go func() { // ends with ctx
			tagged, used, _ := resolver.LocalImages(ctx, host, tag, use.machines)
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
