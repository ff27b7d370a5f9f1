package aws

import (
	"slices"
	"testing"

	"google.golang.org/protobuf/types/known/fieldmaskpb"

	"github.com/asctl/as/internal/rpc/dialects"
	"github.com/asctl/as/internal/rpc/rpctest"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

func launchName(name string) string {
	return rpctest.Namespace + "/configurations/" + dialects.ID(name)
}

// launchNative returns the newest version of the configuration with a cloud's name.
func (f *fixture) launchNative(name string) *pb.Configuration {
	f.t.Helper()
	return rpctest.OK[*pb.Configuration](f.t)(f.api.GetConfiguration(f.t.Context(), &pb.GetConfigurationRequest{Name: launchName(name)}))
}

func (f *fixture) launchCreate(id string, m *pb.Configuration) {
	f.t.Helper()
	rpctest.OK[*pb.Configuration](f.t)(f.api.CreateConfiguration(f.t.Context(), &pb.CreateConfigurationRequest{
		Parent: rpctest.Namespace, ConfigurationId: id, Configuration: m,
	}))
}

// launchChange changes fields over the native API.
func (f *fixture) launchChange(name string, m *pb.Configuration, paths ...string) {
	f.t.Helper()
	m.Name = launchName(name)
	rpctest.OK[*pb.Configuration](f.t)(f.api.UpdateConfiguration(f.t.Context(), &pb.UpdateConfigurationRequest{
		Configuration: m, UpdateMask: &fieldmaskpb.FieldMask{Paths: paths},
	}))
}

func (f *fixture) launchWant(body, element string, want ...string) {
	f.t.Helper()
	if got := xmlTexts(body, element); !slices.Equal(got, want) {
		f.t.Errorf("%s is %q, want %q in\n%s", element, got, want, body)
	}
}

func TestALaunchConfigurationReadsBackAsItWasSent(t *testing.T) {
	const name, disk = `Web <&"1`, "BlockDeviceMappings.member."
	f := newFixture(t)
	f.ok("autoscaling", "CreateLaunchConfiguration", "LaunchConfigurationName="+name, "ImageId=ami-1", "InstanceType=m5.large",
		"UserData=aGk=", "EbsOptimized=false", "InstanceMonitoring.Enabled=true", "SecurityGroups.member.1=sg-1", "KeyName=k",
		"AssociatePublicIpAddress=false", "MetadataOptions.HttpTokens=required", "PlacementTenancy=default",
		disk+"1.DeviceName=/dev/sdb", disk+"1.Ebs.VolumeSize=20", disk+"1.Ebs.DeleteOnTermination=true", disk+"1.Ebs.VolumeType=gp3",
		disk+"2.DeviceName=/dev/sdc", disk+"2.NoDevice=true", disk+"2.Ebs.VolumeSize=5",
		disk+"3.DeviceName=/dev/xvda", disk+"3.Ebs.VolumeSize=8")
	m := f.launchNative(name)
	if m.Provider != "sim" || m.Image != "ami-1" || m.MemoryMib != 8192 || m.UserData != "hi" ||
		len(m.Disks) != 1 || m.Disks[0].SizeGib != 20 {
		t.Errorf("got %v", m)
	}
	f.wantParts(m.DialectFields["aws"], `"BlockDeviceMappings.3.Ebs.VolumeSize":"8"`, `!"BlockDeviceMappings.1.Ebs.VolumeSize"`)
	body := f.ok("autoscaling", "DescribeLaunchConfigurations", "LaunchConfigurationNames.member.1="+name)
	for element, want := range map[string][]string{
		"LaunchConfigurationName": {name}, "ImageId": {"ami-1"}, "InstanceType": {"m5.large"}, "UserData": {"aGk="}, "EbsOptimized": {"false"},
		"Enabled": {"true"}, "member": {"sg-1"}, "KeyName": {"k"}, "AssociatePublicIpAddress": {"false"}, "HttpTokens": {"required"},
		"PlacementTenancy": {"default"}, "DeviceName": {"/dev/sdb", "/dev/sdc", "/dev/xvda"}, "VolumeSize": {"20", "5", "8"},
		"VolumeType": {"gp3"}, "NoDevice": {"true"}, "IamInstanceProfile": nil,
		"LaunchConfigurationARN": {"arn:aws:autoscaling:us-east-1:000000000000:launchConfiguration:" + m.Uid +
			":launchConfigurationName/" + name},
	} {
		f.launchWant(body, element, want...)
	}
	f.refused("AlreadyExists", "", "autoscaling", "CreateLaunchConfiguration", "LaunchConfigurationName="+name, "ImageId=a")
	f.ok("autoscaling", "DeleteLaunchConfiguration", "LaunchConfigurationName="+name)
	f.refused("ValidationError", "not found", "autoscaling", "DeleteLaunchConfiguration", "LaunchConfigurationName="+name)
}

func TestLaunchConfigurationsRefuseWhatWouldMislead(t *testing.T) {
	const ebs = "BlockDeviceMappings.member.1.Ebs."
	f := newFixture(t)
	for want, members := range map[string][]string{
		"ImageId is required":                 nil,
		"InstanceId is not supported":         {"InstanceId=i-1"},
		"SpotPrice is not supported":          {"ImageId=a", "SpotPrice=0.1"},
		"PlacementTenancy other than default": {"ImageId=a", "PlacementTenancy=dedicated"},
		"UserData must be in Base64":          {"ImageId=a", "UserData=#!"},
		"UserData must be text":               {"ImageId=a", "UserData=H4sIAAAA"},
		"Encrypted is not supported":          {"ImageId=a", ebs + "VolumeSize=1", ebs + "Encrypted=true"},
		"SnapshotId is not supported":         {"ImageId=a", ebs + "SnapshotId=snap-1"},
		"VolumeSize is required":              {"ImageId=a", ebs + "VolumeType=gp3"},
		"DeleteOnTermination must be true":    {"ImageId=a", ebs + "VolumeSize=1", ebs + "DeleteOnTermination=false"},
		"Systems Manager":                     {"ImageId=resolve:ssm:/image"},
	} {
		f.refused("ValidationError", want, "autoscaling", "CreateLaunchConfiguration", append(members, "LaunchConfigurationName=web")...)
	}
	f.launchWant(f.ok("autoscaling", "DescribeLaunchConfigurations"), "LaunchConfigurationName")
}

func TestLaunchConfigurationsAndTemplatesShareOnlyTheirNames(t *testing.T) {
	f := newFixture(t)
	f.launchCreate("b", rpctest.SimConfiguration())
	for _, name := range []string{"a", "c", "d"} {
		f.ok("autoscaling", "CreateLaunchConfiguration", "LaunchConfigurationName="+name, "ImageId=ami-1")
	}
	const names = "LaunchConfigurationNames.member."
	for _, members := range [][]string{nil, {names + "1=d", names + "2=b", names + "3=a", names + "4=a", names + "5=c", names + "6=none"}} {
		first := f.ok("autoscaling", "DescribeLaunchConfigurations", append(members, "MaxRecords=2")...)
		f.launchWant(first, "LaunchConfigurationName", "a", "c")
		last := f.ok("autoscaling", "DescribeLaunchConfigurations", append(members, "MaxRecords=2", "NextToken="+xmlText(first, "NextToken"))...)
		f.launchWant(last, "LaunchConfigurationName", "d")
		f.launchWant(last, "NextToken")
		f.refused("InvalidNextToken", "", "autoscaling", "DescribeLaunchConfigurations", append(members, "NextToken=x")...)
	}
	f.launchWant(f.ok("ec2", "DescribeLaunchTemplates"), "launchTemplateName", "b")
	f.refused("InvalidLaunchTemplateName.NotFoundException", "", "ec2", "DeleteLaunchTemplate", "LaunchTemplateName=a")
	f.refused("InvalidLaunchTemplateName.AlreadyExistsException", "", "ec2", "CreateLaunchTemplate",
		"LaunchTemplateName=a", "LaunchTemplateData.ImageId=x")
	f.refused("ValidationError", "not found", "autoscaling", "DeleteLaunchConfiguration", "LaunchConfigurationName=b")
}
