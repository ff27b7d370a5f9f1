package aws

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/asctl/as/internal/rpc/dialects"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// A template's tags are kept members of its newest version. As labels they would be given to the machines and change the
// digest, so that a new tag would outdate all instances.

const templateMaxTags = 50

type ec2Tag struct {
	Key   string `as:"required"`
	Value string `as:"always"`
}

type ec2TagSpecification struct {
	ResourceType string
	Tags         []ec2Tag `in:"Tag" out:"tagSet"`
}

type templateTags struct {
	Tags []ec2Tag `in:"Tag" as:"kept,required"`
}

func templateTagsOf(c *call, m *pb.Configuration) []ec2Tag {
	var t templateTags
	c.Recall(m, &t)
	return t.Tags
}

// instanceTagsOf returns the tags that a version of a template has for instances.
func instanceTagsOf(c *call, m *pb.Configuration) (tags []ec2Tag) {
	var sent struct{ TagSpecifications []ec2TagSpecification }
	c.Recall(m, &sent)
	for _, s := range sent.TagSpecifications {
		if s.ResourceType == "instance" {
			tags = append(tags, s.Tags...)
		}
	}
	return tags
}

// ec2TagsOf returns tags in the order of their keys.
func ec2TagsOf(values map[string]string) []ec2Tag {
	return dialects.Map(slices.Sorted(maps.Keys(values)), func(key string) ec2Tag { return ec2Tag{key, values[key]} })
}

// setTemplateTags replaces the tags. Of two with one key, the later wins.
func setTemplateTags(c *call, m *pb.Configuration, tags []ec2Tag) error {
	values := map[string]string{}
	for _, t := range tags {
		if utf8.RuneCountInString(t.Key) > 128 || utf8.RuneCountInString(t.Value) > 256 || strings.HasPrefix(t.Key, "aws:") {
			return dialects.Refuse("the tag "+t.Key, "needs a key of at most 128 characters, without aws:, and a value of at most 256")
		}
		values[t.Key] = t.Value
	}
	if len(values) > templateMaxTags {
		return dialects.Refuse("a launch template", "has at most %d tags", templateMaxTags).WithCode("TagLimitExceeded")
	}
	c.Remember(m, templateTags{ec2TagsOf(values)})
	return nil
}

type ec2Resources struct {
	Resources []string `in:"ResourceId" as:"required"`
}

type ec2Success struct{ Return bool }

// templates returns the templates with the ids, or an error if one of them is something else.
func (r ec2Resources) templates(ctx context.Context, c *call) (all []*pb.Configuration, err error) {
	for _, id := range slices.Compact(slices.Sorted(slices.Values(r.Resources))) {
		if !strings.HasPrefix(id, "lt-") {
			return nil, dialects.Refuse("the resource "+id, "is not a launch template; instances get the tags of theirs, and of their group").
				WithCode("InvalidID")
		}
		m, err := findTemplate(ctx, c, id, "")
		if err != nil {
			return nil, err
		}
		all = append(all, m)
	}
	return all, nil
}

func (r ec2Resources) retag(ctx context.Context, c *call, change func([]ec2Tag) []ec2Tag) (ec2Success, error) {
	all, err := r.templates(ctx, c)
	for i := 0; err == nil && i < len(all); i++ {
		_, err = dialects.Update(ctx, c, all[i].GetName(), func(m *pb.Configuration) error {
			before := templateTagsOf(c, m)
			err := setTemplateTags(c, m, change(slices.Clone(before)))
			if !slices.Equal(before, templateTagsOf(c, m)) {
				c.SetNote(m, templateTagNote, fmt.Sprintf("%d:%d", m.GetVersion()+1, templateNumber(c, m)))
			}
			return err
		})
	}
	return ec2Success{true}, err
}

func createTemplateTags(ctx context.Context, c *call, in struct {
	ec2Resources
	templateTags
},
) (ec2Success, error) {
	return in.retag(ctx, c, func(tags []ec2Tag) []ec2Tag { return append(tags, in.Tags...) })
}

// ec2TagSelector selects the tag with a key, and with a value if it has one.
type ec2TagSelector struct {
	Key   string `as:"required"`
	Value *string
}

type templateTagDeletion struct {
	ec2Resources
	Tags []ec2TagSelector `in:"Tag"` // not sent: all
}

func deleteTemplateTags(ctx context.Context, c *call, in templateTagDeletion) (ec2Success, error) {
	return in.retag(ctx, c, func(tags []ec2Tag) []ec2Tag {
		return slices.DeleteFunc(tags, func(t ec2Tag) bool {
			isTag := func(s ec2TagSelector) bool { return s.Key == t.Key && (s.Value == nil || *s.Value == t.Value) }
			return in.Tags == nil || slices.ContainsFunc(in.Tags, isTag)
		})
	})
}

type templateTagRow struct {
	ResourceId, ResourceType string
	ec2Tag
}

type templateTagPage struct {
	Tags      []templateTagRow `out:"tagSet"`
	NextToken string
}

func describeTemplateTags(ctx context.Context, c *call, in ec2Query) (out templateTagPage, err error) {
	matches, err := ec2Fields[templateTagRow]{
		"resource-id": func(t templateTagRow) string { return t.ResourceId }, "key": func(t templateTagRow) string { return t.Key },
		"resource-type": func(t templateTagRow) string { return t.ResourceType }, "value": func(t templateTagRow) string { return t.Value },
	}.matcher(in.Filters, nil)
	if err != nil {
		return out, err
	}
	ids := slices.IndexFunc(in.Filters, func(f ec2Filter) bool { return f.Name == "resource-id" })
	if ids < 0 {
		return out, dialects.Refuse("the filter resource-id", "is required, with the ids of launch templates or instances")
	}
	rows, err := tagRowsOf(ctx, c, in.Filters[ids].Values)
	if err != nil {
		return out, err
	}
	rows = slices.DeleteFunc(rows, func(row templateTagRow) bool { return !matches(row) })
	out.Tags, out.NextToken, err = offsetPage(rows, in.MaxResults, in.NextToken)
	return out, err
}

// tagRowsOf returns the tags of templates and instances.
func tagRowsOf(ctx context.Context, c *call, ids []string) (rows []templateTagRow, _ error) {
	var instances, others []string
	for _, id := range ids {
		if strings.HasPrefix(id, "i-") {
			instances = append(instances, id)
		} else {
			others = append(others, id)
		}
	}
	templates, err := ec2Resources{others}.templates(ctx, c)
	for _, m := range templates {
		for _, t := range templateTagsOf(c, m) {
			rows = append(rows, templateTagRow{templateID(m), "launch-template", t})
		}
	}
	if err != nil || len(instances) == 0 {
		return rows, err
	}
	page, err := ec2DescribeInstances(ctx, c, ec2InstanceQuery{InstanceIds: instances})
	for _, r := range page.ReservationSet {
		for _, t := range r.InstancesSet[0].TagSet {
			rows = append(rows, templateTagRow{r.InstancesSet[0].InstanceId, "instance", t})
		}
	}
	return rows, err
}
