package aws

import (
	"cmp"
	"context"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/rpc/dialects"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// templatePageSize is the default of MaxResults.
const templatePageSize = 200

type templateReference struct{ LaunchTemplateId, LaunchTemplateName string }

func (r templateReference) find(ctx context.Context, c *call) (*pb.Configuration, error) {
	return findTemplate(ctx, c, r.LaunchTemplateId, r.LaunchTemplateName)
}

// templateCreator stands for all callers. The audit log has the real one.
const templateCreator = "arn:aws:iam::" + dialects.Account + ":root"

type templateSummary struct {
	templateReference
	CreatedBy                                 string
	CreateTime                                time.Time
	DefaultVersionNumber, LatestVersionNumber int32
	Tags                                      []ec2Tag `out:"tagSet" as:"omitempty"`
}

type templateResult struct{ LaunchTemplate templateSummary }

func templateSummaryOf(c *call, m *pb.Configuration) templateSummary {
	return templateSummary{
		templateReference{templateID(m), c.NameOf(m)}, templateCreator, dialects.Time(m.GetCreateTime()),
		m.GetDefaultVersion(), templateNumber(c, m), templateTagsOf(c, m),
	}
}

type templateCreation struct {
	ClientToken        string
	LaunchTemplateName string `as:"required"`
	templateContent
	TagSpecifications []ec2TagSpecification `in:"TagSpecification"`
}

func createTemplate(ctx context.Context, c *call, in templateCreation) (out templateResult, err error) {
	var tags []ec2Tag
	for _, s := range in.TagSpecifications {
		if s.ResourceType != "launch-template" {
			return out, dialects.Refuse("TagSpecification.ResourceType", "must be launch-template")
		}
		tags = append(tags, s.Tags...)
	}
	m := &pb.Configuration{}
	if err := in.write(ctx, c, m, true); err != nil {
		return out, err
	}
	if err := setTemplateTags(c, m, tags); err != nil {
		return out, err
	}
	m, err = dialects.CreateNamed(ctx, c, c.Namespace(), in.LaunchTemplateName, m)
	if dialects.Is(err, autoscaling.AlreadyExists) {
		err = dialects.AsError(err).WithCode("InvalidLaunchTemplateName.AlreadyExistsException")
	}
	return templateResult{templateSummaryOf(c, m)}, err
}

type templateQuery struct {
	ec2Query
	LaunchTemplateIds   []string `in:"LaunchTemplateId"`
	LaunchTemplateNames []string `in:"LaunchTemplateName"`
}

type templatePage struct {
	LaunchTemplates []templateSummary
	NextToken       string
}

func describeTemplates(ctx context.Context, c *call, in templateQuery) (templatePage, error) {
	matches, err := ec2Fields[*pb.Configuration]{"launch-template-name": func(m *pb.Configuration) string { return c.NameOf(m) }}.
		matcher(in.Filters, func(m *pb.Configuration) []ec2Tag { return templateTagsOf(c, m) })
	if err != nil {
		return templatePage{}, err
	}
	names := append(
		dialects.Map(in.LaunchTemplateIds, func(id string) templateReference { return templateReference{LaunchTemplateId: id} }),
		dialects.Map(in.LaunchTemplateNames, func(name string) templateReference { return templateReference{LaunchTemplateName: name} })...)
	page, err := listOrFind(ctx, c, dialects.Query[*pb.Configuration]{
		Parent: c.Namespace(), Size: cmp.Or(in.MaxResults, templatePageSize), Token: in.NextToken,
		Keep: func(m *pb.Configuration) bool { return isTemplate(c, m) && matches(m) },
	}, names, func(r templateReference) (*pb.Configuration, error) { return r.find(ctx, c) })
	return templatePage{dialects.Map(page.Rows, func(m *pb.Configuration) templateSummary { return templateSummaryOf(c, m) }), page.Next}, err
}

type templateModification struct {
	ClientToken string
	templateReference
	DefaultVersion string `in:"SetDefaultVersion"`
}

func modifyTemplate(ctx context.Context, c *call, in templateModification) (templateResult, error) {
	m, err := in.find(ctx, c)
	if err == nil {
		m, err = dialects.Update(ctx, c, m.GetName(), func(m *pb.Configuration) (err error) {
			m.DefaultVersion, err = templateVersionNumber(c, m, cmp.Or(in.DefaultVersion, templateDefault))
			return err
		})
	}
	if err == nil {
		err = mixedFollow(ctx, c, m)
	}
	return templateResult{templateSummaryOf(c, m)}, err
}

func deleteTemplate(ctx context.Context, c *call, in templateReference) (templateResult, error) {
	m, err := in.find(ctx, c)
	if err == nil {
		err = dialects.Delete[*pb.Configuration](ctx, c, m.GetName())
	}
	return templateResult{templateSummaryOf(c, m)}, err
}
