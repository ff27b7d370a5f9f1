package ess

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/rpc/dialects"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// In the cloud a configuration belongs to a group. Here its external name, GROUP/NAME, says so. A configuration without
// one is shown with the groups that use it.

func configurationOperations() table {
	return table{
		"CreateScalingConfiguration":    dialects.Op(createConfiguration),
		"ModifyScalingConfiguration":    dialects.Op(modifyConfiguration),
		"DeleteScalingConfiguration":    dialects.Op(deleteConfiguration),
		"DescribeScalingConfigurations": dialects.Op(describeConfigurations),
	}
}

// ownerAndName returns the native id of the configuration's group, or "", and its name there.
func ownerAndName(c *call, conf *pb.Configuration) (owner, name string) {
	if owner, name, ok := strings.Cut(c.NameOf(conf), "/"); ok {
		return owner, name
	}
	return "", c.NameOf(conf)
}

// activeConfiguration returns the native id of the configuration that a group launches, or "".
func activeConfiguration(g *pb.Group) string { return dialects.LastID(g.GetConfiguration().GetName()) }

// activate lets a group launch the configuration with an id, unless that is empty.
func activate(ctx context.Context, c *call, g *pb.Group, id string) error {
	name := configurations.name(c, id)
	if id == "" || dialects.LastID(name) == activeConfiguration(g) {
		return nil
	}
	conf, err := dialects.Get[*pb.Configuration](ctx, c, name)
	if owner, _ := ownerAndName(c, conf); err == nil && !dialects.Passes(dialects.LastID(g.Name), owner) {
		return configurations.notFound("in this group, ActiveScalingConfigurationId", id)
	}
	g.Configuration = &pb.Group_ConfigurationReference{Name: dialects.LastID(name)}
	return err
}

type configurationRef struct {
	ScalingConfigurationId string `as:"required"`
}

// keptOptions have the same form in requests and responses.
type keptOptions struct {
	SecurityGroupId, KeyPairName, RamRoleName, InternetChargeType, IoOptimized, InstanceName, HostName *string `as:"kept"`
	InstanceDescription, CreditSpecification, SecurityEnhancementStrategy, HttpEndpoint, HttpTokens    *string `as:"kept"`
	ResourceGroupId, Tenancy                                                                           *string `as:"kept"`
	InternetMaxBandwidthIn, Ipv6AddressCount, LoadBalancerWeight                                       *int32  `as:"kept"`

	SecurityGroupIds     []string `as:"kept" item:"SecurityGroupId"`
	SystemDiskCategories []string `as:"kept" item:"SystemDiskCategory"`
}

type systemDisk struct {
	Category, DiskName, Description, PerformanceLevel string
	Size                                              *int32
}

type dataDisk struct {
	Size                                                      int32 `as:"required"`
	DeleteWithInstance                                        *bool
	Category, DiskName, Description, Device, PerformanceLevel string   `as:"kept"`
	ProvisionedIops                                           *int32   `as:"kept"`
	Categories                                                []string `as:"kept,omitempty" item:"Category"`
}

type configurationMembers struct {
	keptOptions
	ScalingConfigurationName, ImageId, ImageName, InstanceType, SpotStrategy string
	UserData                                                                 *string
	InternetMaxBandwidthOut                                                  *int32
	Tags                                                                     map[string]string

	InstanceTypes []string    `as:"spelling"`
	DataDisks     []dataDisk  `in:"DataDisk"`
	SystemDisk    *systemDisk `as:"kept"`
}

func (in configurationMembers) apply(ctx context.Context, c *call, conf *pb.Configuration) (err error) {
	if err := cmp.Or(only("SpotStrategy", in.SpotStrategy, "NoSpot"), only("Tenancy", *cmp.Or(in.Tenancy, new("")), "default")); err != nil {
		return err
	}
	if len(in.InstanceTypes) == 0 && in.InstanceType != "" {
		in.InstanceTypes = []string{in.InstanceType}
	}
	c.Remember(conf, in)
	if len(in.InstanceTypes) > 0 {
		c.SetInstanceType(conf, in.InstanceTypes[0])
	}
	if in.UserData != nil {
		if conf.UserData, err = dialects.DecodeUserData("UserData", *in.UserData); err != nil {
			return err
		}
	}
	if in.DataDisks != nil {
		conf.Disks = dialects.Map(in.DataDisks, func(d dataDisk) *pb.Disk { return &pb.Disk{SizeGib: d.Size} })
	}
	if slices.ContainsFunc(in.DataDisks, func(d dataDisk) bool { return d.DeleteWithInstance != nil && !*d.DeleteWithInstance }) {
		return dialects.Refuse("DataDisks.DeleteWithInstance", "must be true: disks are deleted with their machine")
	}
	if in.Tags != nil {
		conf.Labels = in.Tags
	}
	dialects.Set(&conf.BandwidthMbps, in.InternetMaxBandwidthOut)
	if image := cmp.Or(in.ImageId, in.ImageName); image != "" {
		err = c.SetImage(ctx, conf, image)
	}
	if err != nil || len(in.InstanceTypes) < 2 {
		return err
	}
	return c.SetInstanceTypes(conf, "InstanceTypes.*",
		dialects.Map(in.InstanceTypes, func(name string) *pb.InstanceType { return &pb.InstanceType{Type: name} }))
}

func createConfiguration(ctx context.Context, c *call, in struct {
	groupRef
	configurationMembers
	ClientToken string
},
) (out configurationRef, err error) {
	if in.ImageId == "" && in.ImageName == "" {
		return out, dialects.Refuse("ImageId", "is required")
	}
	g, err := dialects.Get[*pb.Group](ctx, c, groups.name(c, in.ScalingGroupId))
	if err != nil {
		return out, err
	}
	if g.State == pb.Group_DELETING { // the configuration would outlive it
		return out, dialects.Errorf(autoscaling.GroupIsDeleting, "group %s is being deleted", in.ScalingGroupId)
	}
	conf := &pb.Configuration{}
	if err := in.apply(ctx, c, conf); err != nil {
		return out, err
	}
	name := dialects.LastID(g.Name) + "/" + cmp.Or(in.ScalingConfigurationName, c.NewID("asc"))
	out.ScalingConfigurationId, err = createAs(ctx, c, configurations, c.Namespace(), name, conf)
	return out, err
}

func modifyConfiguration(ctx context.Context, c *call, in struct {
	configurationRef
	configurationMembers
},
) (none, error) {
	return modify(ctx, c, configurations, in.ScalingConfigurationId, "", func(conf *pb.Configuration) error {
		if owner, name := ownerAndName(c, conf); !dialects.Passes(name, in.ScalingConfigurationName) {
			if owner == "" && strings.Contains(in.ScalingConfigurationName, "/") {
				return dialects.Refuse("ScalingConfigurationName", "must not contain a slash")
			}
			c.SetName(conf, strings.TrimPrefix(owner+"/"+in.ScalingConfigurationName, "/"))
		}
		return in.apply(ctx, c, conf)
	})
}

func deleteConfiguration(ctx context.Context, c *call, in configurationRef) (none, error) {
	return none{}, dialects.Delete[*pb.Configuration](ctx, c, configurations.name(c, in.ScalingConfigurationId))
}

// deleteConfigurationsOf deletes the configurations of a group, except those that another group launches.
func deleteConfigurationsOf(ctx context.Context, c *call, group string) (deleted int, err error) {
	page, err := dialects.List(ctx, c, dialects.Query[*pb.Configuration]{
		Parent: c.Namespace(), Keep: func(conf *pb.Configuration) bool { owner, _ := ownerAndName(c, conf); return owner == group },
	})
	for _, conf := range page.Rows {
		if err = dialects.Delete[*pb.Configuration](ctx, c, conf.Name); err == nil {
			deleted++
		} else if err = dialects.Unless(err, autoscaling.NotFound, autoscaling.InUse); err != nil {
			break
		}
	}
	return deleted, dialects.Unless(err, autoscaling.PermissionDenied) // the key may be for this group only
}

type tag struct {
	Key   string `as:"required"`
	Value string `as:"always"`
}

type configuration struct {
	keptOptions
	ScalingConfigurationId, ScalingConfigurationName, ScalingGroupId, LifecycleState      string
	ImageId, InstanceType, UserData, SpotStrategy                                         string
	SystemDiskCategory, SystemDiskName, SystemDiskDescription, SystemDiskPerformanceLevel string
	SystemDiskSize                                                                        *int32
	CreationTime                                                                          time.Time

	InternetMaxBandwidthOut int32      `as:"omitempty"`
	InstanceTypes           []string   `item:"InstanceType"`
	DataDisks               []dataDisk `item:"DataDisk"`
	Tags                    []tag      `item:"Tag"`
}

type configurationList struct {
	paged
	ScalingConfigurations []configuration `item:"ScalingConfiguration"`
}

func describeConfigurations(ctx context.Context, c *call, in struct {
	paging
	ScalingGroupId            string
	ScalingConfigurationIds   []string `in:"ScalingConfigurationId"`
	ScalingConfigurationNames []string `in:"ScalingConfigurationName"`
},
) (configurationList, error) {
	query := dialects.Query[*pb.Group]{Parent: c.Namespace(), Keep: func(g *pb.Group) bool {
		return dialects.Passes(idOf(g.Name), in.ScalingGroupId)
	}}
	page, err := dialects.List(ctx, c, query)
	if err != nil {
		return configurationList{}, err
	}
	users := map[string]string{} // a group that launches each configuration
	for _, g := range slices.Backward(page.Rows) {
		users[activeConfiguration(g)] = idOf(g.Name)
	}
	rows, p, err := describe(ctx, c, configurations, in.paging, in.ScalingConfigurationIds, dialects.Query[*pb.Configuration]{
		Parent: c.Namespace(), Keep: func(conf *pb.Configuration) bool {
			owner, name := ownerAndName(c, conf)
			inGroup := dialects.Passes(groups.prefix+owner, in.ScalingGroupId) && (owner != "" || in.ScalingGroupId == "")
			return (inGroup || users[dialects.LastID(conf.Name)] != "") && dialects.Passes(name, in.ScalingConfigurationNames...)
		},
	})
	convert := func(conf *pb.Configuration) configuration {
		return configurationOf(c, conf, users[dialects.LastID(conf.Name)])
	}
	return configurationList{p, dialects.Map(rows, convert)}, err
}

// configurationOf describes a configuration. user is the id of a group that launches it, or "".
func configurationOf(c *call, conf *pb.Configuration, user string) configuration {
	var sent struct{ SystemDisk systemDisk }
	c.Recall(conf, &sent)
	owner, name := ownerAndName(c, conf)
	root := sent.SystemDisk
	out := configuration{
		ScalingConfigurationId: idOf(conf.Name), ScalingConfigurationName: name, ScalingGroupId: user, LifecycleState: "Active",
		ImageId: c.Image(conf), InstanceType: c.InstanceType(conf), UserData: dialects.EncodeUserData(conf.UserData), SpotStrategy: "NoSpot",
		SystemDiskCategory: root.Category, SystemDiskName: root.DiskName, SystemDiskDescription: root.Description,
		SystemDiskPerformanceLevel: root.PerformanceLevel, SystemDiskSize: root.Size,
		CreationTime: dialects.Time(conf.CreateTime), InternetMaxBandwidthOut: conf.BandwidthMbps,
	}
	c.Recall(conf, &out)
	if user == "" {
		out.LifecycleState = "Inactive"
	}
	if user == "" && owner != "" {
		out.ScalingGroupId = groups.prefix + owner
	}
	if len(conf.InstanceTypes) > 1 {
		out.InstanceTypes = dialects.Map(conf.InstanceTypes, (*pb.InstanceType).GetType)
	} else if !slices.Contains(out.InstanceTypes, out.InstanceType) {
		out.InstanceTypes = strings.Fields(out.InstanceType)
	}
	out.DataDisks = dialects.Spelled(out.DataDisks, dialects.Map(conf.Disks, (*pb.Disk).GetSizeGib),
		func(d dataDisk) int32 { return d.Size }, func(size int32) dataDisk { return dataDisk{Size: size} })
	for _, key := range slices.Sorted(maps.Keys(conf.Labels)) {
		out.Tags = append(out.Tags, tag{key, conf.Labels[key]})
	}
	return out
}
