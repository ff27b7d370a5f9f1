package aws

import (
	"context"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/asctl/as/internal/rpc/dialects"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

const groupResourceType = "auto-scaling-group"

// groupTag is a label of a group.
type groupTag struct {
	ResourceId, ResourceType string
	Key                      string `as:"required"`
	Value                    string `as:"always"`
	PropagateAtLaunch        *bool
}

func groupTagsOf(c *call, g *pb.Group) []groupTag {
	return dialects.Map(slices.Sorted(maps.Keys(g.GetLabels())), func(key string) groupTag {
		return groupTag{c.NameOf(g), groupResourceType, key, g.GetLabels()[key], new(slices.Contains(g.GetPropagatedLabels(), key))}
	})
}

// check refuses a tag that is not one of the group.
func (t groupTag) check(group string) error {
	switch {
	case t.ResourceType != "" && t.ResourceType != groupResourceType:
		return dialects.Refuse("Tags.ResourceType", "must be %s", groupResourceType)
	case group == "" || t.ResourceId != "" && t.ResourceId != group:
		return dialects.Refuse("Tags.ResourceId", "must be the name of the group")
	}
	return nil
}

// putOn sets the tag. Without PropagateAtLaunch a new tag is propagated, and another stays as it is.
func (t groupTag) putOn(g *pb.Group) {
	_, exists := g.GetLabels()[t.Key]
	propagate := !exists || slices.Contains(g.PropagatedLabels, t.Key)
	dialects.Set(&propagate, t.PropagateAtLaunch)
	if g.Labels == nil {
		g.Labels = map[string]string{}
	}
	g.Labels[t.Key] = t.Value
	t.propagate(g, propagate)
}

// removeFrom removes the tag, unless it was sent with another value than it has.
func (t groupTag) removeFrom(g *pb.Group) {
	if t.Value == "" || t.Value == g.GetLabels()[t.Key] {
		delete(g.Labels, t.Key)
		t.propagate(g, false)
	}
}

func (t groupTag) propagate(g *pb.Group, on bool) {
	switch at := slices.Index(g.PropagatedLabels, t.Key); {
	case on && at < 0:
		g.PropagatedLabels = append(g.PropagatedLabels, t.Key)
	case !on && at >= 0:
		g.PropagatedLabels = slices.Delete(g.PropagatedLabels, at, at+1)
	}
}

type groupTagsRequest struct {
	Tags []groupTag `as:"required"`
}

// change updates each group of the tags once, after it has found all of them.
func (in groupTagsRequest) change(ctx context.Context, c *call, change func(groupTag, *pb.Group)) (none, error) {
	byGroup, fullNames := map[string][]groupTag{}, map[string]string{}
	for _, t := range in.Tags {
		if err := t.check(t.ResourceId); err != nil {
			return none{}, err
		}
		if byGroup[t.ResourceId] = append(byGroup[t.ResourceId], t); fullNames[t.ResourceId] == "" {
			g, err := findGroup(ctx, c, t.ResourceId)
			if err != nil {
				return none{}, err
			}
			fullNames[t.ResourceId] = g.GetName()
		}
	}
	for _, name := range slices.Sorted(maps.Keys(byGroup)) {
		if _, err := dialects.Update(ctx, c, fullNames[name], func(g *pb.Group) error {
			for _, t := range byGroup[name] {
				change(t, g)
			}
			return nil
		}); err != nil {
			return none{}, err
		}
	}
	return none{}, nil
}

func putGroupTags(ctx context.Context, c *call, in groupTagsRequest) (none, error) {
	return in.change(ctx, c, groupTag.putOn)
}

func deleteGroupTags(ctx context.Context, c *call, in groupTagsRequest) (none, error) {
	return in.change(ctx, c, groupTag.removeFrom)
}

// groupFilter passes what has any of its values; without values, what has any value.
type groupFilter struct {
	Name   string `as:"required"`
	Values []string
}

// groupMatcher returns the test for groups that pass all filters of DescribeAutoScalingGroups.
func groupMatcher(filters []groupFilter) (func(*pb.Group) bool, error) {
	for _, f := range filters {
		if f.Name != "tag-key" && f.Name != "tag-value" && !strings.HasPrefix(f.Name, "tag:") {
			return nil, dialects.Refuse("Filters.Name", "must be tag-key, tag-value or tag:KEY, not %.100q", f.Name)
		}
	}
	return func(g *pb.Group) bool {
		return !slices.ContainsFunc(filters, func(f groupFilter) bool {
			for key, value := range g.GetLabels() {
				if f.Name == "tag-key" && selects(f.Values, key) || (f.Name == "tag-value" || f.Name == "tag:"+key) && selects(f.Values, value) {
					return false
				}
			}
			return true
		})
	}, nil
}

// groupTagFilters has the value of a tag for each filter of DescribeTags.
var groupTagFilters = map[string]func(groupTag) string{
	groupResourceType:     func(t groupTag) string { return t.ResourceId },
	"key":                 func(t groupTag) string { return t.Key },
	"value":               func(t groupTag) string { return t.Value },
	"propagate-at-launch": func(t groupTag) string { return strconv.FormatBool(*t.PropagateAtLaunch) },
}

func describeGroupTags(ctx context.Context, c *call, in struct {
	Filters []groupFilter
	groupPaging
}) (out struct {
	Tags      []groupTag
	NextToken string
}, err error) {
	var names []string
	for n, f := range in.Filters {
		switch {
		case groupTagFilters[f.Name] == nil:
			return out, dialects.Refuse("Filters.Name", "must be auto-scaling-group, key, value or propagate-at-launch, not %.100q", f.Name)
		case f.Name == groupResourceType && len(f.Values) > 0:
			names = f.Values
		case f.Name == "propagate-at-launch":
			in.Filters[n].Values = dialects.Map(f.Values, strings.ToLower)
		}
	}
	groups, err := listKnown(ctx, c, dialects.Query[*pb.Group]{Parent: c.Namespace()}, "Filters.Values", names, findGroup)
	if err != nil {
		return out, err
	}
	var tags []groupTag
	for _, g := range groups.Rows {
		tags = append(tags, slices.DeleteFunc(groupTagsOf(c, g), func(t groupTag) bool {
			return slices.ContainsFunc(in.Filters, func(f groupFilter) bool { return !selects(f.Values, groupTagFilters[f.Name](t)) })
		})...)
	}
	out.Tags, out.NextToken, err = groupPage(tags, in.groupPaging, defaultRecords)
	return out, err
}
