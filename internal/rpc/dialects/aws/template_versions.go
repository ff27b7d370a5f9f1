package aws

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"
	"strconv"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/rpc/dialects"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

type templateVersion struct {
	templateReference
	VersionNumber  int32
	CreateTime     time.Time
	DefaultVersion bool
	CreatedBy      string
	templateContent
}

func templateVersionOf(c *call, m *pb.Configuration, number int32) templateVersion {
	return templateVersion{
		templateReference{templateID(m), c.NameOf(m)}, number, dialects.Time(cmp.Or(m.GetUpdateTime(), m.GetCreateTime())),
		number == m.GetDefaultVersion(), templateCreator, templateContentOf(c, m),
	}
}

type templateVersionCreation struct {
	ClientToken string
	templateReference
	SourceVersion string
	templateContent
}

type templateVersionResult struct{ LaunchTemplateVersion templateVersion }

func createTemplateVersion(ctx context.Context, c *call, in templateVersionCreation) (templateVersionResult, error) {
	m, err := in.find(ctx, c)
	if err == nil {
		m, err = dialects.Update(ctx, c, m.GetName(), func(m *pb.Configuration) error { return in.change(ctx, c, m) })
	}
	if err == nil {
		err = mixedFollow(ctx, c, m)
	}
	return templateVersionResult{templateVersionOf(c, m, templateNumber(c, m))}, err
}

// change turns the newest version into the requested one.
func (in templateVersionCreation) change(ctx context.Context, c *call, m *pb.Configuration) (err error) {
	tags, tagNote, d := templateTagsOf(c, m), c.Note(m, templateTagNote), &in.LaunchTemplateData
	keepsImage := in.SourceVersion != "" && d.ImageId == ""
	if in.SourceVersion == "" {
		c.ForgetMembers(m)
	} else {
		if err := templateRevert(ctx, c, m, in.SourceVersion); err != nil {
			return err
		}
		source := launchMachineOf(c, m)
		d.ImageId, d.InstanceType = cmp.Or(d.ImageId, source.ImageId), cmp.Or(d.InstanceType, source.InstanceType)
		if d.UserData = cmp.Or(d.UserData, source.UserData); d.BlockDeviceMappings == nil {
			d.BlockDeviceMappings = source.BlockDeviceMappings
		}
	}
	copyImage := false
	if !keepsImage {
		if copyImage, err = launchCopiesImage(ctx, c, m, d.ImageId); err != nil {
			return err
		}
	}
	if err := in.write(ctx, c, m, copyImage); err != nil {
		return err
	}
	c.SetNote(m, templateTagNote, tagNote)
	return setTemplateTags(c, m, tags)
}

// templateRevert gives the newest version the content of another one.
func templateRevert(ctx context.Context, c *call, m *pb.Configuration, version string) error {
	source, err := findTemplateVersion(ctx, c, m, version)
	if err != nil || source == m {
		return err
	}
	replaceContent(m, source)
	return nil
}

// replaceContent gives a configuration all of source but its identity. It changes source.
func replaceContent(m, source *pb.Configuration) {
	source.Name = m.Name
	source.Ari = m.Ari
	source.Uid = m.Uid
	source.CreateTime = m.CreateTime
	source.Version, source.Digest, source.UpdateTime, source.Etag = m.Version, m.Digest, m.UpdateTime, m.Etag
	source.DefaultVersion, source.ExternalNames = m.DefaultVersion, m.ExternalNames
	proto.Reset(m)
	proto.Merge(m, source)
}

func findTemplateVersion(ctx context.Context, c *call, newest *pb.Configuration, version string) (*pb.Configuration, error) {
	number, err := templateVersionNumber(c, newest, version)
	if err != nil {
		return nil, err
	}
	return launchVersion(ctx, c, newest, number)
}

type templateVersionQuery struct {
	templateReference
	ec2Query
	Versions               []string `in:"LaunchTemplateVersion"`
	MinVersion, MaxVersion int32
}

type templateVersionPage struct {
	LaunchTemplateVersions []templateVersion `out:"launchTemplateVersionSet"`
	NextToken              string
}

func describeTemplateVersions(ctx context.Context, c *call, in templateVersionQuery) (out templateVersionPage, err error) {
	isNumber := func(version string) bool { return version != templateLatest && version != templateDefault }
	ofAllTemplates := in.templateReference == templateReference{} && len(in.Versions) > 0 && !slices.ContainsFunc(in.Versions, isNumber)
	if !ofAllTemplates {
		return in.describe(ctx, c)
	}
	templates, err := dialects.List(ctx, c, dialects.Query[*pb.Configuration]{
		Parent: c.Namespace(), Size: cmp.Or(in.MaxResults, templatePageSize), Token: in.NextToken,
		Keep: func(m *pb.Configuration) bool { return isTemplate(c, m) },
	})
	in.MaxResults, in.NextToken, out.NextToken = 0, "", templates.Next
	for _, m := range templates.Rows {
		in.LaunchTemplateId = templateID(m)
		page, err := in.describe(ctx, c)
		if dialects.Unless(err, autoscaling.NotFound) != nil {
			return out, err
		}
		out.LaunchTemplateVersions = append(out.LaunchTemplateVersions, page.LaunchTemplateVersions...)
	}
	return out, err
}

// describe returns versions of the template that the query names.
func (in templateVersionQuery) describe(ctx context.Context, c *call) (out templateVersionPage, err error) {
	matches, err := ec2Fields[*pb.Configuration]{
		"image-id":           c.Image,
		"instance-type":      func(m *pb.Configuration) string { return launchMachineOf(c, m).InstanceType },
		"is-default-version": func(m *pb.Configuration) string { return strconv.FormatBool(m.GetVersion() == m.GetDefaultVersion()) },
	}.matcher(in.Filters, nil)
	if err != nil {
		return out, err
	}
	newest, err := in.find(ctx, c)
	if err != nil {
		return out, err
	}
	numbers := make([]int32, len(in.Versions))
	for i, version := range in.Versions {
		if numbers[i], err = templateVersionNumber(c, newest, version); err != nil {
			return out, err
		}
	}
	low, high := in.MinVersion, cmp.Or(in.MaxVersion, math.MaxInt32)
	page, err := listOrFind(ctx, c, dialects.Query[*pb.Configuration]{
		Method: "ListConfigurationVersions", Parent: newest.GetName(), Filter: fmt.Sprintf("version >= %d AND version <= %d", low, high),
		Size: cmp.Or(in.MaxResults, templatePageSize), Token: in.NextToken,
		Keep: func(m *pb.Configuration) bool {
			n := m.GetVersion()
			isListed := templateNumber(c, m) == n || n == m.GetDefaultVersion() || slices.Contains(numbers, n)
			return isListed && low <= n && n <= high && matches(m)
		},
	}, numbers, func(n int32) (*pb.Configuration, error) { return launchVersion(ctx, c, newest, n) })
	rows := dialects.Map(page.Rows, func(m *pb.Configuration) templateVersion { return templateVersionOf(c, m, m.GetVersion()) })
	return templateVersionPage{rows, page.Next}, err
}
