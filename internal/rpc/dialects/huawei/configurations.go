package huawei

import (
	"context"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/asctl/as/internal/rpc/dialects"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

func configurationOperations() table {
	const one = v1 + "scaling_configuration/{scaling_configuration_id}"
	return table{
		"POST" + v1 + "scaling_configuration":  dialects.Op(createConfiguration),
		"GET" + v1 + "scaling_configuration":   dialects.Op(listConfigurations),
		"POST" + v1 + "scaling_configurations": dialects.Op(deleteConfigurations),
		"GET" + one:                            dialects.Op(getConfiguration),
		"PUT" + one:                            dialects.Op(updateConfiguration),
		"DELETE" + one:                         dialects.Op(deleteConfiguration),
	}
}

type (
	configurationRef struct{ ScalingConfigurationId string }
	reference        struct{ Id string }
	instanceConfig   struct {
		FlavorRef                 string `out:"flavorRef"`
		ImageRef                  string `out:"imageRef"`
		UserData                  string
		Disk                      []disk `as:"spelling"`
		PublicIp                  *publicIP
		KeyName                   string      `as:"kept"`
		SecurityGroups            []reference `as:"kept"`
		MultiFlavorPriorityPolicy string      `as:"kept"`
	}
	disk struct {
		Size             int32
		DiskType         string `as:"required"`
		VolumeType       string `as:"kept"`
		Iops, Throughput int32  `as:"kept,omitempty"`
	}
	publicIP struct {
		Eip struct {
			IpType    string `as:"kept"`
			Bandwidth struct {
				Size                        int32
				ShareType, ChargingMode, Id string `as:"kept"`
			}
		}
	}
	configuration struct {
		ScalingConfigurationId, ScalingConfigurationName, Tenant string
		InstanceConfig                                           instanceConfig
		CreateTime                                               time.Time
	}
)

var isDataDisk = dialects.Enum[bool]{"SYS": false, "DATA": true}

func configurationName(c *call, id string) string {
	return dialects.FullName[*pb.Configuration](c.Namespace(), id)
}

func createConfiguration(ctx context.Context, c *call, in struct {
	ScalingConfigurationName string         `as:"required"`
	InstanceConfig           instanceConfig `as:"required"`
},
) (out configurationRef, err error) {
	sent, to := in.InstanceConfig, &pb.Configuration{}
	switch {
	case sent.ImageRef == "":
		return out, dialects.Refuse("instance_config.imageRef", "is required")
	case strings.Contains(sent.FlavorRef, ","):
		return out, dialects.Refuse("instance_config.flavorRef", "must name one flavor")
	}
	if to.UserData, err = dialects.DecodeUserData("instance_config.user_data", sent.UserData); err != nil {
		return out, err
	}
	c.Remember(to, sent)
	for i, d := range sent.Disk {
		switch isData, err := isDataDisk.Parse("instance_config.disk.disk_type", d.DiskType); {
		case err != nil:
			return out, err
		case isData:
			to.Disks = append(to.Disks, &pb.Disk{SizeGib: d.Size})
		default:
			c.Keep(to, "Disk."+strconv.Itoa(i+1)+".Size", strconv.Itoa(int(d.Size)))
		}
	}
	if sent.PublicIp != nil {
		to.BandwidthMbps = sent.PublicIp.Eip.Bandwidth.Size
	}
	c.SetInstanceType(to, sent.FlavorRef)
	if err := c.SetImage(ctx, to, sent.ImageRef); err != nil {
		return out, err
	}
	to, err = dialects.CreateRenamable(ctx, c, c.Namespace(), in.ScalingConfigurationName, "", to)
	return configurationRef{dialects.LastID(to.GetName())}, err
}

func updateConfiguration(ctx context.Context, c *call, in struct {
	configurationRef
	InstanceConfig struct {
		ImageRef string `out:"imageRef"`
	}
},
) (none, error) {
	if in.InstanceConfig.ImageRef == "" {
		return none{}, dialects.Refuse("instance_config.imageRef", "is required")
	}
	_, err := dialects.Update(ctx, c, configurationName(c, in.ScalingConfigurationId), func(to *pb.Configuration) error {
		return c.SetImage(ctx, to, in.InstanceConfig.ImageRef)
	})
	return none{}, err
}

func describeConfiguration(c *call, from *pb.Configuration) configuration {
	config := instanceConfig{FlavorRef: c.InstanceType(from), ImageRef: c.Image(from), UserData: dialects.EncodeUserData(from.GetUserData())}
	c.Recall(from, &config)
	system := slices.DeleteFunc(slices.Clone(config.Disk), func(d disk) bool { return isDataDisk[d.DiskType] })
	data := slices.DeleteFunc(config.Disk, func(d disk) bool { return !isDataDisk[d.DiskType] })
	config.Disk = append(system, dialects.Spelled(data, dialects.Map(from.GetDisks(), (*pb.Disk).GetSizeGib),
		func(d disk) int32 { return d.Size }, func(size int32) disk { return disk{Size: size, DiskType: "DATA"} })...)
	if config.PublicIp == nil && from.GetBandwidthMbps() > 0 {
		config.PublicIp = &publicIP{}
	}
	if config.PublicIp != nil {
		config.PublicIp.Eip.Bandwidth.Size = from.GetBandwidthMbps()
	}
	return configuration{
		ScalingConfigurationId: dialects.LastID(from.GetName()), ScalingConfigurationName: c.NameOf(from), Tenant: c.Region,
		InstanceConfig: config, CreateTime: dialects.Time(from.GetCreateTime()),
	}
}

func getConfiguration(ctx context.Context, c *call, in configurationRef) (out struct{ ScalingConfiguration configuration }, err error) {
	from, err := dialects.Get[*pb.Configuration](ctx, c, configurationName(c, in.ScalingConfigurationId))
	out.ScalingConfiguration = describeConfiguration(c, from)
	return out, err
}

type configurationList struct {
	pageInfo
	ScalingConfigurations []configuration
}

func listConfigurations(ctx context.Context, c *call, in struct {
	ScalingConfigurationName, ImageId string
	paging
},
) (configurationList, error) {
	keep := func(r *pb.Configuration) bool {
		return strings.Contains(c.NameOf(r), in.ScalingConfigurationName) && dialects.Passes(c.Image(r), in.ImageId)
	}
	rows, info, err := readPage(ctx, c, in.paging, dialects.Query[*pb.Configuration]{Parent: c.Namespace(), Keep: keep})
	return configurationList{info, dialects.Map(rows, func(r *pb.Configuration) configuration { return describeConfiguration(c, r) })}, err
}

func deleteConfiguration(ctx context.Context, c *call, in configurationRef) (none, error) {
	return none{}, dialects.Delete[*pb.Configuration](ctx, c, configurationName(c, in.ScalingConfigurationId))
}

func deleteConfigurations(ctx context.Context, c *call, in struct {
	ScalingConfigurationId []string `as:"required"`
},
) (none, error) {
	return none{}, forEach("scaling_configuration_id", in.ScalingConfigurationId, func(id string) error {
		_, err := deleteConfiguration(ctx, c, configurationRef{id})
		return err
	})
}
