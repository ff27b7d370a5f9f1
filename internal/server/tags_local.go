package server

import (
	"context"
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess/versions"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
)

// Only a host can tell whether someone has built or loaded another image under a tag there.

// localUse is what a version has made of its tag on one host.
type localUse struct {
	machines []string
	ran      string // without machines, the id of the image that a task has run
}

// localUsesOf returns the serving and the parked instances with the version's content, by host. For a task, its job stands in.
func localUsesOf(r fsm.Reader, g *autoscaling.Group, v *autoscaling.ConfigurationVersion) map[string]localUse {
	uses := map[string]localUse{}
	hasContent := versions.MatchVersion(r, v.Digest)
	for i := range r.Instances(g.UID) {
		isUsed := i.State == autoscaling.InService || i.State == autoscaling.Warmed
		if isUsed && hasContent.Matches(i) {
			uses[i.Host] = localUse{machines: append(uses[i.Host].machines, i.MachineID)}
		}
	}
	if image := versions.ImageOfTask(g, v); image != nil && len(uses) == 0 {
		uses[image.Host] = localUse{ran: image.ID}
	}
	return uses
}

// hasLocalTagMoved reports whether a launch on some host would get another image than is used there. It asks all hosts
// concurrently, and ignores those that fail.
func hasLocalTagMoved(
	ctx context.Context, resolver providers.ImageResolver, spec providers.MachineSpec, uses map[string]localUse,
) (hasMoved bool) {
	answers := make(chan bool, len(uses))
	for host, use := range uses {
		go func() { // ends with ctx
			next, used, _ := resolver.LocalImages(ctx, host, spec, use.machines)
			if use.ran != "" {
				used = []string{use.ran}
			}
			answers <- next != "" && slices.ContainsFunc(used, func(id string) bool { return id != next })
		}()
	}
	for range uses {
		hasMoved = <-answers || hasMoved
	}
	return hasMoved
}
