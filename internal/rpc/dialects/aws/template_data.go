package aws

import (
	"context"
	"time"

	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// templateContent is what a version of a launch template consists of.
type templateContent struct {
	VersionDescription *string      `as:"kept"`
	LaunchTemplateData templateData `as:"required"`
}

// templateData repeats the members of launchMachine, since EC2 names one of them differently.
type templateData struct {
	ImageId, InstanceType string
	UserData              *string
	BlockDeviceMappings   []launchDevice `in:"BlockDeviceMapping" out:"blockDeviceMappingSet" as:"spelling,omitempty"`

	KeyName, InstanceInitiatedShutdownBehavior          *string `as:"kept"`
	EbsOptimized, DisableApiStop, DisableApiTermination *bool   `as:"kept"`

	SecurityGroupIds  []string              `in:"SecurityGroupId" out:"securityGroupIdSet" as:"kept,omitempty"`
	SecurityGroups    []string              `in:"SecurityGroup" out:"securityGroupSet" as:"kept,omitempty"`
	NetworkInterfaces []templateInterface   `in:"NetworkInterface" out:"networkInterfaceSet" as:"kept,omitempty"`
	TagSpecifications []ec2TagSpecification `in:"TagSpecification" out:"tagSpecificationSet" as:"spelling,omitempty"`

	IamInstanceProfile    *struct{ Arn, Name string }    `as:"kept"`
	CreditSpecification   *struct{ CpuCredits string }   `as:"kept"`
	MaintenanceOptions    *struct{ AutoRecovery string } `as:"kept"`
	HibernationOptions    *struct{ Configured *bool }    `as:"kept"`
	Placement             *templatePlacement             `as:"kept"`
	Monitoring            *launchSwitch                  `as:"kept"`
	EnclaveOptions        *launchSwitch                  `as:"kept" keep:"EnclaveOptions"`
	MetadataOptions       *launchMetadataOptions         `as:"kept"`
	PrivateDnsNameOptions *templateHostnames             `as:"kept"`

	CapacityReservationSpecification *templateReservation `as:"kept"`

	CpuOptions                *templateCPU                         `as:"kept" keep:"CpuOptions"`
	InstanceMarketOptions     *templateMarket                      `as:"kept" keep:"InstanceMarketOptions"`
	NetworkPerformanceOptions *struct{ BandwidthWeighting string } `as:"kept" keep:"NetworkPerformanceOptions"`

	LicenseSpecifications []templateLicense `in:"LicenseSpecification" out:"licenseSet" as:"kept,omitempty" keep:"LicenseSpecifications"`
}

type templateLicense struct{ LicenseConfigurationArn string }

type templateCPU struct {
	CoreCount, ThreadsPerCore       *int32
	AmdSevSnp, NestedVirtualization string
}

type templateMarket struct {
	MarketType  string
	SpotOptions *struct {
		MaxPrice, SpotInstanceType, InstanceInterruptionBehavior string
		BlockDurationMinutes                                     *int32
		ValidUntil                                               time.Time
	}
}

type templateReservation struct {
	CapacityReservationPreference string `only:"open,none"`
	CapacityReservationTarget     *struct {
		CapacityReservationId, CapacityReservationResourceGroupArn string
	} `keep:"CapacityReservationTarget"`
}

type templatePlacement struct {
	AvailabilityZone   string
	Tenancy            string `only:"default" keep:"Tenancy"`
	GroupName, GroupId string `keep:"PlacementGroup"`
	PartitionNumber    int32  `as:"omitempty" keep:"PlacementGroup"`
}

type templateHostnames struct {
	HostnameType                                                  string
	EnableResourceNameDnsARecord, EnableResourceNameDnsAAAARecord *bool
}

type templateInterface struct {
	AssociateCarrierIpAddress, AssociatePublicIpAddress, DeleteOnTermination, PrimaryIpv6 *bool
	DeviceIndex, NetworkCardIndex, Ipv6AddressCount, SecondaryPrivateIpAddressCount       *int32
	Description, InterfaceType, SubnetId                                                  string

	Groups []string `in:"SecurityGroupId" out:"groupSet" item:"groupId" as:"omitempty"`

	ConnectionTrackingSpecification *struct {
		TcpEstablishedTimeout, UdpStreamTimeout, UdpTimeout *int32
	} `keep:"ConnectionTrackingSpecification"`
}

// write adds the kept members to those that the configuration has, and replaces the others. See launchMachine.write.
func (t templateContent) write(ctx context.Context, c *call, to *pb.Configuration, copyImage bool) error {
	d := t.LaunchTemplateData
	c.Remember(to, templateContent{VersionDescription: new("")}) // a version does not inherit it
	c.Remember(to, templateContent{VersionDescription: t.VersionDescription})
	c.Remember(to, d)
	return launchMachine{d.ImageId, d.InstanceType, d.UserData, d.BlockDeviceMappings}.write(ctx, c, to, copyImage)
}

func templateContentOf(c *call, of *pb.Configuration) (t templateContent) {
	c.Recall(of, &t)
	d, m := &t.LaunchTemplateData, launchMachineOf(c, of)
	c.Recall(of, d)
	d.ImageId, d.InstanceType, d.UserData, d.BlockDeviceMappings = m.ImageId, m.InstanceType, m.UserData, m.BlockDeviceMappings
	return t
}
