package aws

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/rpc/dialects"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// launchRootDevices are the names of the root disk. DescribeImages reports the first.
var launchRootDevices = []string{"/dev/xvda", "/dev/sda1"}

// launchMachine has the members of launch configurations and templates that take effect.
type launchMachine struct {
	ImageId, InstanceType string
	UserData              *string
	BlockDeviceMappings   []launchDevice `in:"BlockDeviceMapping" as:"spelling"`
}

type launchDevice struct {
	DeviceName  string
	VirtualName string  `as:"kept"`
	NoDevice    *string `as:"kept"` // empty in EC2, "true" in Auto Scaling
	Ebs         *launchVolume
}

type launchVolume struct {
	VolumeSize          *int32
	DeleteOnTermination *bool
	Encrypted           *bool  `keep:"Encrypted"`
	KmsKeyId            string `as:"kept" keep:"KmsKeyId"`
	VolumeType          string `as:"kept"`
	Iops, Throughput    *int32 `as:"kept"`
}

type launchMetadataOptions struct {
	HttpEndpoint, HttpTokens, HttpProtocolIpv6, InstanceMetadataTags string
	HttpPutResponseHopLimit                                          *int32
}

type launchSwitch struct{ Enabled *bool }

func (d launchDevice) isDataDisk() bool {
	return d.Ebs != nil && (d.NoDevice == nil || *d.NoDevice == "false") && !slices.Contains(launchRootDevices, d.DeviceName)
}

// The parts of a configuration that its image provides unless they are sent. Each is the key of a note, which has the
// fingerprint of what was inherited: that does not read back as sent, but a later change of it does.
const (
	launchSize     = "inherited_size"
	launchUserData = "inherited_user_data"
	launchDisks    = "inherited_disks"
)

// launchFingerprint returns a short hash of a part, or "" if the configuration lacks the part.
func launchFingerprint(c *call, m *pb.Configuration, part string) string {
	text := m.GetUserData()
	switch part {
	case launchSize:
		text = c.InstanceType(m)
	case launchDisks:
		text = strings.Join(dialects.Map(m.GetDisks(), func(d *pb.Disk) string { return fmt.Sprint(d.GetSizeGib()) }), " ")
	}
	if text == "" {
		return ""
	}
	return dialects.Hash(text)[:16]
}

func launchInherits(c *call, m *pb.Configuration, part string) bool {
	note := c.Note(m, part)
	return note != "" && note == launchFingerprint(c, m, part)
}

// disks returns the data disks, and lists the size of the root disk as without effect.
func (m launchMachine) disks(c *call, to *pb.Configuration) (disks []*pb.Disk, err error) {
	for i, d := range m.BlockDeviceMappings {
		member := fmt.Sprintf("BlockDeviceMappings.%d.Ebs.", i+1)
		if d.Ebs != nil && d.Ebs.Encrypted != nil && *d.Ebs.Encrypted {
			c.Keep(to, member+"Encrypted", "true")
		}
		switch {
		case d.Ebs == nil:
		case !d.isDataDisk():
			if d.Ebs.VolumeSize != nil {
				c.Keep(to, member+"VolumeSize", strconv.Itoa(int(*d.Ebs.VolumeSize)))
			}
			if d.Ebs.DeleteOnTermination != nil && !*d.Ebs.DeleteOnTermination {
				c.Keep(to, member+"DeleteOnTermination", "false")
			}
		case d.Ebs.VolumeSize == nil:
			return nil, dialects.Refuse(member+"VolumeSize", "is required")
		case d.Ebs.DeleteOnTermination != nil && !*d.Ebs.DeleteOnTermination:
			return nil, dialects.Refuse(member+"DeleteOnTermination", "must be true: a data disk is deleted with its machine")
		default:
			disk := &pb.Disk{SizeGib: *d.Ebs.VolumeSize}
			if len(disks) < len(to.GetDisks()) && !launchInherits(c, to, launchDisks) {
				disk.Type = to.GetDisks()[len(disks)].GetType() // the provider's type, which only v1 can set
			}
			disks = append(disks, disk)
		}
	}
	return disks, nil
}

// write gives a configuration these members and no others. With copyImage, it takes the rest of its content from the
// image id; without, it keeps what it has.
func (m launchMachine) write(ctx context.Context, c *call, to *pb.Configuration, copyImage bool) error {
	if strings.HasPrefix(m.ImageId, "resolve:ssm:") {
		return dialects.Refuse("ImageId", "cannot name a parameter of Systems Manager")
	}
	encoded := ""
	dialects.Set(&encoded, m.UserData)
	userData, err := dialects.DecodeUserData("UserData", encoded)
	if err != nil {
		return err
	}
	disks, err := m.disks(c, to)
	if err != nil {
		return err
	}
	sent := map[string]bool{launchSize: m.InstanceType != "", launchUserData: userData != "", launchDisks: len(disks) > 0}
	replaces := func(part string) bool { return sent[part] || copyImage || !launchInherits(c, to, part) }
	if replaces(launchSize) && m.InstanceType != c.InstanceType(to) { // the same name keeps further native types
		c.SetInstanceType(to, m.InstanceType)
	}
	if replaces(launchUserData) {
		to.UserData = userData
	}
	if replaces(launchDisks) {
		to.Disks = disks
	}
	if copyImage {
		to.Provider, to.BandwidthMbps = "", 0
		err = c.SetImage(ctx, to, m.ImageId)
	}
	c.FitInstanceType(to)
	for part, isSent := range sent {
		if c.SetNote(to, part, ""); !isSent {
			c.SetNote(to, part, launchFingerprint(c, to, part))
		}
	}
	return err
}

// launchCopiesImage reports whether a new version that was sent an image id takes its content from that image. It does
// not if the id is the same as before and names no other configuration, so a command or provider from v1 stays.
func launchCopiesImage(ctx context.Context, c *call, from *pb.Configuration, id string) (bool, error) {
	if id != c.Image(from) || id == dialects.LastID(from.GetName()) || !autoscaling.ValidID(id) {
		return id != c.Image(from), nil
	}
	_, err := dialects.Get[*pb.Configuration](ctx, c, dialects.FullName[*pb.Configuration](c.Namespace(), id))
	return err == nil, dialects.Unless(err, autoscaling.NotFound)
}

// launchMachineOf returns the members as they were sent, except where the configuration has changed since.
func launchMachineOf(c *call, of *pb.Configuration) (m launchMachine) {
	c.Recall(of, &m)
	m.ImageId, m.InstanceType, m.UserData = c.Image(of), "", nil
	if !launchInherits(c, of, launchSize) {
		m.InstanceType = c.InstanceType(of)
	}
	if of.GetUserData() != "" && !launchInherits(c, of, launchUserData) {
		m.UserData = new(dialects.EncodeUserData(of.GetUserData()))
	}
	disks, sent := of.GetDisks(), m.BlockDeviceMappings
	if launchInherits(c, of, launchDisks) {
		disks = nil
	}
	m.BlockDeviceMappings = nil
	for _, d := range sent {
		if d.isDataDisk() {
			if len(disks) == 0 {
				continue
			}
			d.Ebs.VolumeSize, disks = new(disks[0].GetSizeGib()), disks[1:]
		}
		m.BlockDeviceMappings = append(m.BlockDeviceMappings, d)
	}
	for _, disk := range disks {
		n := len(m.BlockDeviceMappings)
		m.BlockDeviceMappings = append(m.BlockDeviceMappings, launchDevice{
			DeviceName: fmt.Sprintf("/dev/xvd%c%c", 'b'+n/26, 'a'+n%26), Ebs: &launchVolume{VolumeSize: new(disk.GetSizeGib())},
		})
	}
	return m
}
