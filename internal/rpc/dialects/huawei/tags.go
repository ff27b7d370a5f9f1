package huawei

import (
	"context"
	"maps"
	"slices"

	"github.com/asctl/as/internal/rpc/dialects"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

func tagOperations() table {
	return table{
		"GET" + v1 + "scaling_group_tag/tags":                       dialects.Op(listAllTags),
		"GET" + v1 + "scaling_group_tag/{resource_id}/tags":         dialects.Op(listTags),
		"POST" + v1 + "scaling_group_tag/{resource_id}/tags/action": dialects.Op(actOnTags),
	}
}

type (
	tag struct {
		Key   string `as:"required"`
		Value string `as:"always"`
	}
	tagValues struct {
		Key    string
		Values []string
	}
)

// addTags sets labels, which new machines get as well.
func addTags(g *pb.Group, tags []tag) {
	if g.Labels == nil {
		g.Labels = map[string]string{}
	}
	for _, t := range tags {
		if g.Labels[t.Key] = t.Value; !slices.Contains(g.PropagatedLabels, t.Key) {
			g.PropagatedLabels = append(g.PropagatedLabels, t.Key)
		}
	}
}

// removeTags removes labels. A tag with a value removes only a label with that value.
func removeTags(g *pb.Group, tags []tag) {
	for _, t := range tags {
		if dialects.Passes(g.Labels[t.Key], t.Value) {
			delete(g.Labels, t.Key)
			g.PropagatedLabels = slices.DeleteFunc(g.PropagatedLabels, func(key string) bool { return key == t.Key })
		}
	}
}

func tagsOf(g *pb.Group) []tag {
	return dialects.Map(slices.Sorted(maps.Keys(g.GetLabels())), func(key string) tag { return tag{key, g.GetLabels()[key]} })
}

func actOnTags(ctx context.Context, c *call, in struct {
	ResourceId, Action string
	Tags               []tag `as:"required"`
},
) (none, error) {
	change := map[string]func(*pb.Group, []tag){"create": addTags, "update": addTags, "delete": removeTags}[in.Action]
	if change == nil {
		return none{}, dialects.Refuse("action", "must be create, update or delete")
	}
	_, err := dialects.Update(ctx, c, c.Group(in.ResourceId), func(g *pb.Group) error { change(g, in.Tags); return nil })
	return none{}, err
}

func listTags(ctx context.Context, c *call, in struct{ ResourceId string }) (out struct{ Tags, SysTags []tag }, err error) {
	g, err := dialects.Get[*pb.Group](ctx, c, c.Group(in.ResourceId))
	out.Tags = tagsOf(g)
	return out, err
}

func listAllTags(ctx context.Context, c *call, _ none) (out struct{ Tags []tagValues }, err error) {
	groups, err := dialects.All[*pb.Group](ctx, c, c.Namespace(), "")
	values := map[string][]string{}
	for _, g := range groups {
		for key, value := range g.GetLabels() {
			values[key] = append(values[key], value)
		}
	}
	for _, key := range slices.Sorted(maps.Keys(values)) {
		out.Tags = append(out.Tags, tagValues{key, slices.Compact(slices.Sorted(slices.Values(values[key])))})
	}
	return out, err
}
