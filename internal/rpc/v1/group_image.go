package v1

import (
	"context"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/versions"
	"github.com/asctl/as/internal/explain"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/rpc"
)

// tagLookupTimeout is how long a registry that hangs delays the response.
const tagLookupTimeout = 3 * time.Second

// TagLookup returns where the version's tag is known to name another image than the group runs. It returns when ctx ends.
type TagLookup func(ctx context.Context, r fsm.Reader, g *autoscaling.Group, v *autoscaling.ConfigurationVersion) explain.TagMove

// warnOfMovedTag tells the caller if the tag of the version that the group names has another image by now.
func (s groupService) warnOfMovedTag(ctx context.Context, r fsm.Reader, g *autoscaling.Group) {
	named, _ := assess.NamedVersion(r, g)
	if s.tagHasMoved == nil || named == nil || named.Template.Image == "" {
		return
	}
	asking, cancel := context.WithTimeout(ctx, tagLookupTimeout)
	defer cancel()
	g = versions.WithKeptImage(r, g, named)
	if move := s.tagHasMoved(asking, r, g, named); move != explain.TagStays {
		rpc.Warn(ctx, explain.MovedTagWarning(g, named, move))
	}
}

// warnOfUnpinnedSource tells the caller if the group's rollback may launch a later build than its source has had.
func (a *api) warnOfUnpinnedSource(ctx context.Context, g *autoscaling.Group) {
	r := a.node.View().Reader
	source := r.ConfigurationVersion(g.Refresh.Source.Configuration, g.Refresh.Source.Version)
	if !g.FollowsTag(source) {
		return
	}
	asking, cancel := context.WithTimeout(ctx, tagLookupTimeout)
	defer cancel()
	hasMoved := a.tagHasMoved != nil && a.tagHasMoved(asking, r, g, source) != explain.TagStays
	if hasMoved || versions.DescribeUnpinnedSource(r, g) != "" {
		rpc.Warn(ctx, note.RollbackFollowsTag(source.Template.Image).String())
	}
}
