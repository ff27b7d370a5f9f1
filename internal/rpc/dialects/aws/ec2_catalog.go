package aws

import (
	"context"
	"slices"
	"strings"

	"github.com/asctl/as/internal/rpc/dialects"
)

const ec2Architecture, ec2Virtualization, ec2RootDevice = "x86_64", "hvm", "ebs"

// ec2Platform has what all images and instances say of themselves.
type ec2Platform struct {
	Architecture, RootDeviceName, RootDeviceType, VirtualizationType, Hypervisor string
	BlockDeviceMapping, ProductCodes                                             []string
}

var anyPlatform = ec2Platform{ec2Architecture, launchRootDevices[0], ec2RootDevice, ec2Virtualization, "xen", nil, nil}

type ec2ImageQuery struct {
	ImageIds []string `in:"ImageId" as:"required"`
}

type ec2Image struct {
	ImageId, Name, ImageLocation, ImageState, ImageOwnerId, ImageType string
	IsPublic                                                          bool
	ec2Platform
}

type ec2ImagePage struct{ ImagesSet []ec2Image }

// ec2DescribeImages finds every image: only a provider knows its images, and only when it launches.
func ec2DescribeImages(_ context.Context, _ *call, in ec2ImageQuery) (ec2ImagePage, error) {
	return ec2ImagePage{dialects.Map(in.ImageIds, func(id string) ec2Image {
		return ec2Image{id, id, id, "available", dialects.Account, "machine", false, anyPlatform}
	})}, nil
}

type ec2TypeQuery struct {
	ec2Query
	InstanceTypes []string `in:"InstanceType"`
}

type ec2Type struct {
	InstanceType                  string
	BurstablePerformanceSupported bool
	VCpuInfo                      struct{ DefaultVCpus, DefaultCores, DefaultThreadsPerCore int64 }
	MemoryInfo                    struct{ SizeInMiB int64 }
	ProcessorInfo                 struct{ SupportedArchitectures []string }
	EbsInfo                       struct{ EbsOptimizedSupport, EncryptionSupport string }
	NetworkInfo                   struct{ MaximumNetworkInterfaces, Ipv4AddressesPerInterface int32 }
	PlacementGroupInfo            struct{ SupportedStrategies []string }

	CurrentGeneration, FreeTierEligible, BareMetal, InstanceStorageSupported, HibernationSupported bool
	SupportedUsageClasses, SupportedRootDeviceTypes, SupportedVirtualizationTypes                  []string
}

func ec2TypeOf(name string, size dialects.InstanceType) ec2Type {
	family, _, _ := strings.Cut(name, ".")
	t := ec2Type{
		InstanceType: name, BurstablePerformanceSupported: slices.Contains([]string{"t2", "t3", "t3a", "t4g"}, family),
		CurrentGeneration: true, SupportedUsageClasses: []string{"on-demand"},
		SupportedRootDeviceTypes: []string{ec2RootDevice}, SupportedVirtualizationTypes: []string{ec2Virtualization},
	}
	cores := (size.CPUMillis + 999) / 1000
	t.VCpuInfo.DefaultVCpus, t.VCpuInfo.DefaultCores, t.VCpuInfo.DefaultThreadsPerCore = cores, cores, 1
	t.MemoryInfo.SizeInMiB = size.MemoryMiB
	t.ProcessorInfo.SupportedArchitectures = []string{ec2Architecture}
	t.EbsInfo.EbsOptimizedSupport, t.EbsInfo.EncryptionSupport = "unsupported", "unsupported"
	t.NetworkInfo.MaximumNetworkInterfaces, t.NetworkInfo.Ipv4AddressesPerInterface = 1, 1
	return t
}

type ec2TypePage struct {
	InstanceTypeSet []ec2Type
	NextToken       string
}

func ec2DescribeInstanceTypes(_ context.Context, c *call, in ec2TypeQuery) (out ec2TypePage, err error) {
	matches, err := ec2Fields[string]{"instance-type": func(name string) string { return name }}.matcher(in.Filters, nil)
	if err != nil {
		return out, err
	}
	names := slices.Compact(slices.Sorted(slices.Values(in.InstanceTypes)))
	if len(names) == 0 {
		names = c.TypeNames()
	}
	for _, name := range names {
		size, known := c.Size(name)
		if !known {
			return out, dialects.Refuse("the instance type "+name, "is not known; add it to dialects.instance-types").WithCode("InvalidInstanceType")
		}
		if matches(name) {
			out.InstanceTypeSet = append(out.InstanceTypeSet, ec2TypeOf(name, size))
		}
	}
	out.InstanceTypeSet, out.NextToken, err = offsetPage(out.InstanceTypeSet, in.MaxResults, in.NextToken)
	return out, err
}
