package aws

import (
	"context"
	"slices"
	"strings"

	"github.com/asctl/as/internal/rpc/dialects"
)

const ec2Architecture = "x86_64"

type ec2ImageQuery struct {
	ImageIds []string `in:"ImageId" as:"required"`
}

type ec2Image struct {
	ImageId, Name, ImageState, Architecture, RootDeviceName, RootDeviceType string
}

type ec2ImagePage struct{ ImagesSet []ec2Image }

// ec2DescribeImages finds every image: only a provider knows its images, and only when it launches.
func ec2DescribeImages(_ context.Context, _ *call, in ec2ImageQuery) (ec2ImagePage, error) {
	return ec2ImagePage{dialects.Map(in.ImageIds, func(id string) ec2Image {
		return ec2Image{id, id, "available", ec2Architecture, launchRootDevices[0], "ebs"}
	})}, nil
}

type ec2TypeQuery struct {
	ec2Query
	InstanceTypes []string `in:"InstanceType"`
}

type ec2Type struct {
	InstanceType                  string
	BurstablePerformanceSupported bool
	VCpuInfo                      struct{ DefaultVCpus int64 }
	MemoryInfo                    struct{ SizeInMiB int64 }
	ProcessorInfo                 struct{ SupportedArchitectures []string }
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
		if family, _, _ := strings.Cut(name, "."); matches(name) {
			t := ec2Type{InstanceType: name, BurstablePerformanceSupported: slices.Contains([]string{"t2", "t3", "t3a", "t4g"}, family)}
			t.VCpuInfo.DefaultVCpus, t.MemoryInfo.SizeInMiB = (size.CPUMillis+999)/1000, size.MemoryMiB
			t.ProcessorInfo.SupportedArchitectures = []string{ec2Architecture}
			out.InstanceTypeSet = append(out.InstanceTypeSet, t)
		}
	}
	out.InstanceTypeSet, out.NextToken, err = offsetPage(out.InstanceTypeSet, in.MaxResults, in.NextToken)
	return out, err
}
