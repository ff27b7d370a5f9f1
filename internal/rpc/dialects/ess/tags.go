package ess

import (
	"context"
	"slices"

	"github.com/asctl/as/internal/rpc/dialects"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

type tagResource struct {
	ResourceId, ResourceType string
	groupTag
}

// listTagResources returns the tags of groups, all on one page.
func listTagResources(ctx context.Context, c *call, in struct {
	ResourceType string   `as:"required"`
	ResourceIds  []string `in:"ResourceId"`
	Tags         []tag    `in:"Tag"`
},
) (out struct {
	TagResources []tagResource `item:"TagResource"`
}, _ error) {
	if err := only("ResourceType", in.ResourceType, "scalinggroup"); err != nil {
		return out, err
	}
	page, err := dialects.List(ctx, c, dialects.Query[*pb.Group]{
		Parent: c.Namespace(), Keep: func(g *pb.Group) bool { return dialects.Passes(idOf(g.Name), in.ResourceIds...) },
	})
	for _, g := range page.Rows {
		for _, t := range groupOf(c, g).Tags {
			selects := func(wanted tag) bool { return wanted.Key == t.TagKey && dialects.Passes(t.TagValue, wanted.Value) }
			if len(in.Tags) == 0 || slices.ContainsFunc(in.Tags, selects) {
				out.TagResources = append(out.TagResources, tagResource{idOf(g.Name), "ALIYUN::ESS::SCALINGGROUP", t})
			}
		}
	}
	return out, err
}
