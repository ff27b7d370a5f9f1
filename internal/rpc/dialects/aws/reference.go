package aws

import (
	"cmp"
	"context"
	"fmt"
	"strconv"
	"strings"

	"google.golang.org/protobuf/types/known/structpb"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/rpc/dialects"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// The notes of a configuration.
const (
	launchKindNote  = "launch_configuration" // set if it is not a launch template
	templateTagNote = "tags_version"         // "N:M": version N only changed the tags of version M
)

// The versions that are not numbers.
const (
	templateLatest  = "$Latest"
	templateDefault = "$Default"
)

type launchTemplateSpecification struct{ LaunchTemplateId, LaunchTemplateName, Version string }

func isLaunchConfiguration(c *call, m *pb.Configuration) bool { return c.Note(m, launchKindNote) != "" }

func isTemplate(c *call, m *pb.Configuration) bool {
	return !isLaunchConfiguration(c, m) && c.Note(m, mixedOwner) == ""
}

func templateID(m *pb.Configuration) string { return "lt-" + strings.ReplaceAll(m.GetUid(), "-", "") }

// templateNumber returns the number under which clients know a version. A change of tags is a native version with the
// same digest, but none in EC2, so it has the number of the version that it repeats.
func templateNumber(c *call, m *pb.Configuration) int32 {
	var own, repeated int32
	if _, err := fmt.Sscanf(c.Note(m, templateTagNote), "%d:%d", &own, &repeated); err == nil && own == m.GetVersion() {
		return repeated
	}
	return m.GetVersion()
}

func findLaunchConfiguration(ctx context.Context, c *call, name string) (*pb.Configuration, error) {
	m, err := dialects.Find[*pb.Configuration](ctx, c, c.Namespace(), name)
	if dialects.Is(err, autoscaling.NotFound) || err == nil && !isLaunchConfiguration(c, m) {
		return nil, dialects.Errorf(autoscaling.NotFound, "launch configuration %.255q was not found", name)
	}
	return m, err
}

// findTemplate returns the newest version of the template with an id, a name or both. Its errors have the codes of EC2.
func findTemplate(ctx context.Context, c *call, id, name string) (m *pb.Configuration, err error) {
	sent, code := id, "InvalidLaunchTemplateId.NotFound"
	switch hex, ok := strings.CutPrefix(id, "lt-"); {
	case id == "" && name == "":
		return nil, dialects.Refuse("LaunchTemplateId or LaunchTemplateName", "is required").WithCode("MissingParameter")
	case id == "":
		sent, code = name, "InvalidLaunchTemplateName.NotFoundException"
		m, err = dialects.Find[*pb.Configuration](ctx, c, c.Namespace(), name)
	case ok && len(hex) == 32:
		uid := strings.Join([]string{hex[:8], hex[8:12], hex[12:16], hex[16:20], hex[20:]}, "-")
		m, err = dialects.Get[*pb.Configuration](ctx, c, dialects.FullName[*pb.Configuration](c.Namespace(), uid))
	}
	switch {
	case dialects.Unless(err, autoscaling.NotFound) != nil:
		return nil, err
	case err != nil || m == nil || !isTemplate(c, m):
		return nil, dialects.Errorf(autoscaling.NotFound, "launch template %.255q was not found", sent).WithCode(code)
	case id != "" && name != "" && name != c.NameOf(m):
		return nil, dialects.Refuse("LaunchTemplateName", "is not the name of %s; send only one of them", id)
	}
	return m, nil
}

// templateVersionNumber returns the number that $Latest, $Default or a number stands for.
func templateVersionNumber(c *call, newest *pb.Configuration, version string) (int32, error) {
	switch n, err := strconv.ParseInt(version, 10, 32); {
	case version == templateLatest:
		return templateNumber(c, newest), nil
	case version == templateDefault:
		return newest.GetDefaultVersion(), nil
	case err != nil:
		return 0, dialects.Refuse("the version", "must be $Latest, $Default or a number, not %.40q", version)
	case n < 1 || n > int64(newest.GetVersion()):
		return 0, dialects.Errorf(autoscaling.NotFound, "version %d of launch template %s was not found", n, c.NameOf(newest)).
			WithCode("InvalidLaunchTemplateId.VersionNotFound")
	default:
		return int32(n), nil
	}
}

// launchVersion returns a version of a configuration.
func launchVersion(ctx context.Context, c *call, newest *pb.Configuration, number int32) (*pb.Configuration, error) {
	if number == newest.GetVersion() {
		return newest, nil
	}
	page, err := dialects.List(ctx, c, dialects.Query[*pb.Configuration]{
		Method: "ListConfigurationVersions", Parent: newest.GetName(), Filter: fmt.Sprint("version = ", number), Size: 1,
	})
	if err != nil {
		return nil, err
	}
	if len(page.Rows) == 0 {
		return nil, dialects.Errorf(autoscaling.NotFound, "version %d of %s was not found", number, c.NameOf(newest))
	}
	return page.Rows[0], nil
}

// launchSource are the members of which one says what a group launches.
type launchSource struct {
	LaunchConfigurationName string
	LaunchTemplate          *launchTemplateSpecification
	MixedInstancesPolicy    *mixedPolicy
}

// apply makes a group launch what was sent, if anything.
func (s launchSource) apply(ctx context.Context, c *call, g *pb.Group) error {
	if s.MixedInstancesPolicy == nil {
		return setConfiguration(ctx, c, g, s.LaunchConfigurationName, s.LaunchTemplate)
	}
	if s.LaunchConfigurationName != "" || s.LaunchTemplate != nil && *s.LaunchTemplate != (launchTemplateSpecification{}) {
		return dialects.Refuse("MixedInstancesPolicy", "cannot be sent with LaunchTemplate or LaunchConfigurationName")
	}
	return s.MixedInstancesPolicy.apply(ctx, c, g)
}

func (s launchSource) isSent() bool { return s != launchSource{} }

// setConfiguration makes a group launch from a launch configuration or a template. It does nothing if neither was sent.
func setConfiguration(
	ctx context.Context, c *call, g *pb.Group, launchConfigurationName string, template *launchTemplateSpecification,
) error {
	var m *pb.Configuration
	var err error
	version := structpb.NewStringValue("LATEST")
	switch hasTemplate := template != nil && *template != (launchTemplateSpecification{}); {
	case hasTemplate && launchConfigurationName != "":
		return dialects.Refuse("LaunchTemplate", "cannot be sent with LaunchConfigurationName")
	case hasTemplate:
		m, err = findTemplate(ctx, c, template.LaunchTemplateId, template.LaunchTemplateName)
		if template.Version == "" || template.Version == templateDefault {
			version = structpb.NewStringValue("DEFAULT")
		} else if err == nil && template.Version != templateLatest {
			var n int32
			n, err = templateVersionNumber(c, m, template.Version)
			version = structpb.NewNumberValue(float64(n))
		}
	case launchConfigurationName != "":
		m, err = findLaunchConfiguration(ctx, c, launchConfigurationName)
	default:
		return nil
	}
	if err == nil {
		g.Configuration = &pb.Group_ConfigurationReference{Name: dialects.LastID(m.GetName()), Version: version}
	}
	return withoutCodeOfEC2(err)
}

// withoutCodeOfEC2 words an error about a template for Auto Scaling.
func withoutCodeOfEC2(err error) error {
	if err != nil && dialects.Unless(err, autoscaling.NotFound, autoscaling.InvalidArgument) == nil {
		return dialects.Errorf(autoscaling.InvalidArgument, "%v", err)
	}
	return err
}

// configurations names the configurations of groups and instances, for one response.
type configurations struct {
	c        *call
	newest   map[string]*pb.Configuration // by id
	versions map[launchKey]launchNames    // those that were asked for
	read     func(newest *pb.Configuration, number int32) (*pb.Configuration, error)
}

type launchKey struct {
	id      string
	version int32 // 0: the newest
}

type launchNames struct {
	launchConfiguration, instanceType, image string
	tags                                     []ec2Tag // of instances
	template                                 *launchTemplateSpecification
}

// configurationsOf reads the configurations of the namespace. It finds none if the key may not read them.
func configurationsOf(ctx context.Context, c *call) (configurations, error) {
	rows, err := dialects.All[*pb.Configuration](ctx, c, c.Namespace(), "")
	all := configurations{
		c: c, newest: make(map[string]*pb.Configuration, len(rows)), versions: map[launchKey]launchNames{},
		read: func(newest *pb.Configuration, n int32) (*pb.Configuration, error) {
			return launchVersion(ctx, c, newest, n)
		},
	}
	for _, m := range rows {
		all.newest[dialects.LastID(m.GetName())] = m
	}
	return all, dialects.Unless(err, autoscaling.PermissionDenied)
}

// names reads an earlier version once for all of its instances. If that fails, they lack only its type, image and tags.
func (all configurations) names(key launchKey) launchNames {
	names, known := all.versions[key]
	m := all.newest[key.id]
	if known || m == nil {
		return names
	}
	c, number := all.c, key.version
	copied := c.Note(m, mixedVersion)
	if number > 0 {
		if version, err := all.read(m, number); err == nil {
			number, names.instanceType = templateNumber(c, version), c.InstanceType(version)
			names.image, names.tags = cmp.Or(c.Image(version), key.id), instanceTagsOf(c, version)
			copied = c.Note(version, mixedVersion)
		}
	}
	if p := mixedPolicyOf(c, m); p != nil {
		names.template = p.LaunchTemplate.LaunchTemplateSpecification
		names.template.Version = copied
	} else if isLaunchConfiguration(c, m) {
		names.launchConfiguration = c.NameOf(m)
	} else {
		names.template = &launchTemplateSpecification{templateID(m), c.NameOf(m), strconv.Itoa(int(number))}
	}
	all.versions[key] = names
	return names
}

func (all configurations) ofGroup(g *pb.Group) launchSource {
	own := ownConfiguration(all.c, g)
	id := dialects.LastID(own.GetName())
	if p := mixedPolicyOf(all.c, all.newest[id]); p != nil {
		return launchSource{MixedInstancesPolicy: p.describe(all.newest[id])}
	}
	names := all.names(launchKey{id: id})
	if names.template == nil {
		return launchSource{LaunchConfigurationName: names.launchConfiguration}
	}
	template := new(*names.template)
	switch version := own.GetVersion(); {
	case version.GetNumberValue() > 0:
		template.Version = strconv.Itoa(int(version.GetNumberValue()))
	case version.GetStringValue() == "DEFAULT":
		template.Version = templateDefault
	default:
		template.Version = templateLatest
	}
	return launchSource{LaunchTemplate: template}
}

// ofInstance returns a template that the instances of one version share.
func (all configurations) ofInstance(i *pb.Instance) launchNames {
	names := all.names(launchKey{dialects.LastID(i.GetConfiguration().GetName()), i.GetConfiguration().GetVersion()})
	names.instanceType = cmp.Or(i.GetInstanceType(), names.instanceType)
	return names
}
