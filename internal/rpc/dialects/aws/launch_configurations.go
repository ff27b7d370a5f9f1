package aws

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/asctl/as/internal/rpc/dialects"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

func launchConfigurationOperations() table {
	return table{
		"CreateLaunchConfiguration":    dialects.Op(createLaunchConfiguration),
		"DescribeLaunchConfigurations": dialects.Op(describeLaunchConfigurations),
		"DeleteLaunchConfiguration":    dialects.Op(deleteLaunchConfiguration),
	}
}

type launchConfigurationName struct {
	LaunchConfigurationName string `as:"required"`
}

type launchConfigurationData struct {
	launchConfigurationName
	launchMachine
	PlacementTenancy                       string                 `as:"kept" only:"default" keep:"Tenancy"`
	SpotPrice                              string                 `as:"kept" keep:"InstanceMarketOptions"`
	KeyName, IamInstanceProfile            string                 `as:"kept"`
	SecurityGroups                         []string               `as:"kept"`
	EbsOptimized, AssociatePublicIpAddress *bool                  `as:"kept"`
	InstanceMonitoring                     *launchSwitch          `as:"kept"`
	MetadataOptions                        *launchMetadataOptions `as:"kept"`
}

func createLaunchConfiguration(ctx context.Context, c *call, in launchConfigurationData) (none, error) {
	if in.ImageId == "" {
		return none{}, dialects.Refuse("ImageId", "is required")
	}
	m := &pb.Configuration{}
	c.Remember(m, in)
	c.SetNote(m, launchKindNote, "true")
	err := in.write(ctx, c, m, true)
	if err == nil {
		_, err = dialects.CreateNamed(ctx, c, c.Namespace(), in.LaunchConfigurationName, m)
	}
	return none{}, err
}

type launchConfigurationQuery struct {
	LaunchConfigurationNames []string
	groupPaging
}

type launchConfiguration struct {
	launchConfigurationData
	LaunchConfigurationARN       string
	CreatedTime                  time.Time
	KernelId, RamdiskId          string `as:"always"`
	ClassicLinkVPCSecurityGroups []string
}

type launchConfigurationPage struct {
	LaunchConfigurations []launchConfiguration
	NextToken            string
}

func describeLaunchConfigurations(ctx context.Context, c *call, in launchConfigurationQuery) (launchConfigurationPage, error) {
	size, err := in.size(defaultRecords)
	if err != nil {
		return launchConfigurationPage{}, err
	}
	page, err := listKnown(ctx, c, dialects.Query[*pb.Configuration]{
		Parent: c.Namespace(), Size: size, Token: in.NextToken, Keep: func(m *pb.Configuration) bool { return isLaunchConfiguration(c, m) },
	}, "LaunchConfigurationNames", slices.Sorted(slices.Values(in.LaunchConfigurationNames)), findLaunchConfiguration)
	return launchConfigurationPage{dialects.Map(page.Rows, func(m *pb.Configuration) (out launchConfiguration) {
		c.Recall(m, &out)
		out.EbsOptimized = cmp.Or(out.EbsOptimized, new(false))
		out.InstanceMonitoring = cmp.Or(out.InstanceMonitoring, &launchSwitch{new(true)})
		out.LaunchConfigurationName, out.launchMachine, out.CreatedTime = c.NameOf(m), launchMachineOf(c, m), dialects.Time(m.GetCreateTime())
		out.LaunchConfigurationARN = arn(c, "autoscaling", "launchConfiguration:"+m.GetUid()+":launchConfigurationName/"+c.NameOf(m))
		return out
	}), page.Next}, err
}

func deleteLaunchConfiguration(ctx context.Context, c *call, in launchConfigurationName) (none, error) {
	m, err := findLaunchConfiguration(ctx, c, in.LaunchConfigurationName)
	if err == nil {
		err = dialects.Delete[*pb.Configuration](ctx, c, m.GetName())
	}
	return none{}, err
}
