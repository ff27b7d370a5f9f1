package aws

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/asctl/as/internal/rpc/rpctest"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// templateMembers names the template web. Members that begin with a dot are within LaunchTemplateData.
func templateMembers(members ...string) []string {
	all := []string{"LaunchTemplateName=web"}
	for _, m := range members {
		if m[0] == '.' {
			m = "LaunchTemplateData" + m
		}
		all = append(all, m)
	}
	return all
}

func (f *fixture) templateDo(action string, members ...string) string {
	f.t.Helper()
	return f.ok("ec2", action, templateMembers(members...)...)
}

func (f *fixture) templateRead(version string) string {
	f.t.Helper()
	return f.templateDo("DescribeLaunchTemplateVersions", "LaunchTemplateVersion.1="+version)
}

func TestATemplateReadsBackAsItWasSent(t *testing.T) {
	f := newFixture(t)
	created := f.templateDo("CreateLaunchTemplate", "VersionDescription=first", ".ImageId=ami-1", ".InstanceType=t3.micro", ".UserData=",
		".EbsOptimized=false", ".SecurityGroupId.1=sg-1", ".IamInstanceProfile.Name=p", ".EnclaveOptions.Enabled=false",
		".CreditSpecification.CpuCredits=standard", ".Placement.Tenancy=default", ".MetadataOptions.HttpPutResponseHopLimit=2",
		".BlockDeviceMapping.1.DeviceName=/dev/sdf", ".BlockDeviceMapping.1.Ebs.VolumeSize=20", ".BlockDeviceMapping.1.Ebs.Encrypted=false",
		".BlockDeviceMapping.2.DeviceName=/dev/sdg", ".BlockDeviceMapping.2.NoDevice=",
		".NetworkInterface.1.DeviceIndex=0", ".NetworkInterface.1.AssociatePublicIpAddress=false", ".NetworkInterface.1.SecurityGroupId.1=sg-2",
		".TagSpecification.1.ResourceType=instance", ".TagSpecification.1.Tag.1.Key=a<", ".TagSpecification.1.Tag.1.Value=",
		"TagSpecification.1.ResourceType=launch-template", "TagSpecification.1.Tag.1.Key=team", "TagSpecification.1.Tag.1.Value=x&y")
	id := "lt-" + strings.ReplaceAll(f.launchNative("web").Uid, "-", "")
	for _, body := range []string{created, f.ok("ec2", "DescribeLaunchTemplates", "LaunchTemplateId.1="+id)} {
		f.wantParts(body, "<launchTemplateId>"+id+"<", "<defaultVersionNumber>1<", "<latestVersionNumber>1<",
			"<tagSet><item><key>team</key><value>x&amp;y</value></item></tagSet>")
	}
	f.wantParts(f.templateRead("1"), "<launchTemplateVersionSet><item><launchTemplateId>"+id, "<defaultVersion>true<",
		"<versionDescription>first</versionDescription><launchTemplateData><imageId>ami-1</imageId><instanceType>t3.micro<", "!userData",
		"<ebsOptimized>false<", "<securityGroupIdSet><item>sg-1<", "!securityGroupSet", "<iamInstanceProfile><name>p<", "!monitoring",
		"<enclaveOptions><enabled>false<", "<cpuCredits>standard<", "<placement><tenancy>default<", "<httpPutResponseHopLimit>2<",
		"<blockDeviceMappingSet><item><deviceName>/dev/sdf</deviceName><ebs><volumeSize>20</volumeSize><encrypted>false<", "<noDevice><",
		"<networkInterfaceSet><item><associatePublicIpAddress>false<", "<deviceIndex>0<", "<groupSet><groupId>sg-2<",
		"<tagSpecificationSet><item><resourceType>instance</resourceType><tagSet><item><key>a&lt;</key><value></value>", "!team")

	f.launchWant(f.ok("ec2", "DeleteLaunchTemplate", "LaunchTemplateId="+id), "launchTemplateName", "web")
	f.refused("InvalidLaunchTemplateId.NotFound", id, "ec2", "DescribeLaunchTemplates", "LaunchTemplateId.1="+id)
}

func TestTemplateVersions(t *testing.T) {
	f := newFixture(t)
	f.templateDo("CreateLaunchTemplate", "VersionDescription=first", ".ImageId=a", ".InstanceType=t3.micro", ".KeyName=k", ".UserData=aGk=",
		".BlockDeviceMapping.1.Ebs.VolumeSize=9")
	for _, step := range []struct{ members, want []string }{
		{[]string{".ImageId=b"}, []string{"<versionNumber>2<", "<defaultVersion>false<", "!keyName", "!userData",
			"!instanceType", "!first", "!ebs"}},
		{[]string{".ImageId=b"}, []string{"<versionNumber>2<"}},
		{[]string{".ImageId=b", "VersionDescription=third"}, []string{"<versionNumber>3<", "third"}},
		{[]string{"SourceVersion=1", ".InstanceType=m5.large"}, []string{
			"<versionNumber>4<", "<imageId>a<", "m5.large", "<keyName>k<", "aGk=", "<volumeSize>9<", "!versionDescription",
		}},
		{[]string{"SourceVersion=$Latest", ".UserData=", ".KeyName="}, []string{"<versionNumber>5<", "m5.large", "!userData", "!keyName"}},
	} {
		f.wantParts(f.templateDo("CreateLaunchTemplateVersion", step.members...), step.want...)
		f.wantParts(f.templateRead("$Latest"), step.want...)
	}
	if m := f.launchNative("web"); m.Image != "a" || m.MemoryMib != 8192 || m.UserData != "" || len(m.Disks) != 1 {
		t.Errorf("got %v", m)
	}
	f.wantParts(f.templateDo("ModifyLaunchTemplate", "SetDefaultVersion=3"), "<defaultVersionNumber>3<", "<latestVersionNumber>5<")
	for want, members := range map[string][]string{
		"5 4 3 2 1": nil,
		"3 5 1": {"LaunchTemplateVersion.1=$Default", "LaunchTemplateVersion.2=$Latest", "LaunchTemplateVersion.3=1",
			"LaunchTemplateVersion.4=3"},
		"4 3 2": {"MinVersion=2", "MaxVersion=4"},
		"5 4":   {"MaxResults=2"},
		"3":     {"Filter.1.Name=is-default-version", "Filter.1.Value.1=true"},
		"1":     {"Filter.1.Name=image-id", "Filter.1.Value.1=a", "Filter.2.Name=instance-type", "Filter.2.Value.1=t?.*"},
	} {
		f.launchWant(f.templateDo("DescribeLaunchTemplateVersions", members...), "versionNumber", strings.Fields(want)...)
	}
}

func TestTemplatesAreRefusedWithTheCodesOfEC2(t *testing.T) {
	const invalid, noVersion, create = "InvalidParameterValue", "InvalidLaunchTemplateId.VersionNotFound", "CreateLaunchTemplateVersion"
	f := newFixture(t)
	id := xmlText(f.templateDo("CreateLaunchTemplate", "ClientToken=t", ".ImageId=a"), "launchTemplateId")
	f.launchWant(f.templateDo("CreateLaunchTemplate", "ClientToken=t", ".ImageId=a"), "launchTemplateId", id)
	before := f.launchNative("web").Etag
	many := []string{"ResourceId.1=" + id}
	for i := range templateMaxTags + 1 {
		many = append(many, fmt.Sprintf("Tag.%d.Key=k%d", i+1, i))
	}
	for _, c := range []struct {
		code, text, action string
		members            []string
	}{
		{"IdempotentParameterMismatch", "", "CreateLaunchTemplate", templateMembers("ClientToken=t", ".ImageId=b")},
		{"InvalidLaunchTemplateName.AlreadyExistsException", "", "CreateLaunchTemplate", templateMembers(".ImageId=a")},
		{invalid, "must be launch-template", "CreateLaunchTemplate", templateMembers(".ImageId=a", "TagSpecification.1.ResourceType=volume")},
		{invalid, "LaunchTemplateData is required", create, templateMembers()},
		{invalid, "DryRun", create, templateMembers(".ImageId=b", "DryRun=true")},
		{invalid, "InstanceMarketOptions", create, templateMembers(".InstanceMarketOptions.MarketType=spot")},
		{invalid, "EnclaveOptions", create, templateMembers(".EnclaveOptions.Enabled=true")},
		{invalid, "Placement.GroupName", create, templateMembers(".Placement.GroupName=g")},
		{invalid, "Placement.Tenancy", create, templateMembers(".Placement.Tenancy=host")},
		{noVersion, "version 2", create, templateMembers(".ImageId=b", "SourceVersion=2")},
		{noVersion, "version 0", "ModifyLaunchTemplate", templateMembers("SetDefaultVersion=0")},
		{noVersion, "version 7", "DescribeLaunchTemplateVersions", templateMembers("LaunchTemplateVersion.1=7")},
		{invalid, "$Latest", "DescribeLaunchTemplateVersions", templateMembers("LaunchTemplateVersion.1=newest")},
		{"MissingParameter", "LaunchTemplateId", "DescribeLaunchTemplateVersions", nil},
		{"InvalidLaunchTemplateId.NotFound", "", "DeleteLaunchTemplate", []string{"LaunchTemplateId=lt-1"}},
		{invalid, "is not the name of", "DeleteLaunchTemplate", []string{"LaunchTemplateId=" + id, "LaunchTemplateName=other"}},
		{"InvalidLaunchTemplateName.NotFoundException", "", "DescribeLaunchTemplates", []string{"LaunchTemplateName.1=other"}},
		{invalid, "filter create-time", "DescribeLaunchTemplates", []string{"Filter.1.Name=create-time", "Filter.1.Value.1=x"}},
		{invalid, "bytes", "DescribeLaunchTemplates", []string{"Filter.1.Name=tag-key",
			"Filter.1.Value.1=" + strings.Repeat("*", ec2MaxPattern)}},
		{"InvalidID", "i-1", "CreateTags", []string{"ResourceId.1=" + id, "ResourceId.2=i-1", "Tag.1.Key=a"}},
		{invalid, "aws:", "CreateTags", []string{"ResourceId.1=" + id, "Tag.1.Key=aws:a"}},
		{"TagLimitExceeded", "50", "CreateTags", many},
		{invalid, "resource-id", "DescribeTags", nil},
	} {
		f.refused(c.code, c.text, "ec2", c.action, c.members...)
	}
	if after := f.launchNative("web").Etag; after != before {
		t.Errorf("a refused request has changed the template")
	}
}

func TestTemplateTagsChangeNeitherTheVersionNorTheDigest(t *testing.T) {
	f := newFixture(t)
	id := xmlText(f.templateDo("CreateLaunchTemplate", ".ImageId=a"), "launchTemplateId")
	digest := f.launchNative("web").Digest
	for _, step := range []struct{ action, members, keys string }{
		{"CreateTags", "Tag.1.Key=b Tag.1.Value=1 Tag.2.Key=a Tag.3.Key=c Tag.3.Value=*", "a b c"},
		{"CreateTags", "Tag.1.Key=b Tag.1.Value=2", "a b c"},
		{"DeleteTags", "Tag.1.Key=b Tag.1.Value=1", "a b c"},
		{"DeleteTags", "Tag.1.Key=b Tag.1.Value=2 Tag.2.Key=a", "c"},
		{"DeleteTags", "", ""},
		{"CreateTags", "Tag.1.Key=d Tag.1.Value=x*", "d"},
	} {
		f.wantParts(f.ok("ec2", step.action, append(strings.Fields(step.members), "ResourceId.1="+id)...), "<return>true<")
		body := f.ok("ec2", "DescribeLaunchTemplates")
		f.launchWant(body, "key", strings.Fields(step.keys)...)
		f.launchWant(body, "latestVersionNumber", "1")
		f.launchWant(f.ok("ec2", "DescribeTags", "Filter.1.Name=resource-id", "Filter.1.Value.1="+id), "key", strings.Fields(step.keys)...)
	}
	if m := f.launchNative("web"); m.Digest != digest || len(m.Labels) > 0 {
		t.Errorf("got %v", m)
	}
	f.launchWant(f.templateRead("$Latest"), "versionNumber", "1")
	f.launchWant(f.templateDo("CreateLaunchTemplateVersion", ".ImageId=a"), "versionNumber", "1")
	next := xmlText(f.templateDo("CreateLaunchTemplateVersion", "SourceVersion=1", ".ImageId=b"), "versionNumber")
	f.launchWant(f.templateDo("DescribeLaunchTemplateVersions"), "versionNumber", next, "1")
	for filter, want := range map[string]int{"tag:d x?": 1, `tag:d x\*`: 1, `tag:d \*`: 0, "tag:e *": 0, "tag-key d": 1,
		"launch-template-name w.b": 0} {
		name, value, _ := strings.Cut(filter, " ")
		if got := xmlTexts(f.ok("ec2", "DescribeLaunchTemplates", "Filter.1.Name="+name, "Filter.1.Value.1="+value), "key"); len(got) != want {
			t.Errorf("%s: %q", filter, got)
		}
	}
}

func TestWhatTheImageProvidesDoesNotReadBack(t *testing.T) {
	f := newFixture(t)
	f.launchCreate("ami-1", &pb.Configuration{
		Provider: "sim", Image: "v1", Command: []string{"web"}, UserData: "base", MemoryMib: 64, Disks: []*pb.Disk{{SizeGib: 3}},
	})
	want := func(image, userData string, memory, disk int32, parts ...string) {
		t.Helper()
		m := f.launchNative("web")
		if m.Image != image || !slices.Equal(m.Command, []string{"web"}) || m.UserData != userData ||
			m.MemoryMib != memory || m.Disks[0].SizeGib != disk {
			t.Errorf("got %v", m)
		}
		f.wantParts(f.templateRead("$Latest"), parts...)
	}
	inherited := []string{"<imageId>ami-1<", "!userData", "!instanceType", "!blockDevice"}
	f.templateDo("CreateLaunchTemplate", ".ImageId=ami-1", ".UserData=")
	want("v1", "base", 64, 3, inherited...)
	f.templateDo("CreateLaunchTemplateVersion", ".ImageId=ami-1", ".UserData=YmFzZQ==", ".InstanceType=t3.nano",
		".BlockDeviceMapping.1.Ebs.VolumeSize=4")
	want("v1", "base", 512, 4, "YmFzZQ==", "t3.nano", "<volumeSize>4<")

	f.launchChange("ami-1", &pb.Configuration{Image: "v2", UserData: "new"}, "image", "user_data")
	f.templateDo("CreateLaunchTemplateVersion", ".ImageId=ami-1")
	want("v2", "new", 64, 3, inherited...)
	f.templateDo("CreateLaunchTemplateVersion", "SourceVersion=1", ".KeyName=k")
	want("v1", "base", 64, 3, inherited...)

	rpctest.OK[any](t)(f.api.DeleteConfiguration(t.Context(), &pb.DeleteConfigurationRequest{Name: launchName("ami-1")}))
	f.templateDo("CreateLaunchTemplateVersion", ".ImageId=ami-1")
	want("v1", "base", 64, 3, inherited...)
	f.launchChange("web", &pb.Configuration{UserData: "hi"}, "user_data")
	want("v1", "hi", 64, 3, "<userData>aGk=<", "!instanceType")
}

func TestNativeChangesShowAsDriftOfATemplate(t *testing.T) {
	f := newFixture(t)
	sent := []string{".ImageId=a", ".InstanceType=t3.nano", ".KeyName=k",
		".BlockDeviceMapping.1.DeviceName=/dev/sdf", ".BlockDeviceMapping.1.Ebs.VolumeSize=4"}
	id := xmlText(f.templateDo("CreateLaunchTemplate", sent...), "launchTemplateId")
	f.ok("ec2", "CreateTags", "ResourceId.1="+id, "Tag.1.Key=a")
	f.launchChange("web", &pb.Configuration{MemoryMib: 100, Command: []string{"run"},
		Disks: []*pb.Disk{{SizeGib: 5, Type: "ssd"}, {SizeGib: 6}}},
		"memory_mib", "command", "disks")
	body := f.templateRead("$Latest")
	f.wantParts(body, "<versionNumber>3<", "custom.2000-100", "<keyName>k<")
	f.launchWant(body, "deviceName", "/dev/sdf", "/dev/xvdbb")
	f.launchWant(body, "volumeSize", "5", "6")

	f.templateDo("CreateLaunchTemplateVersion", sent...)
	if m := f.launchNative("web"); m.MemoryMib != 512 || len(m.Command) != 1 || len(m.Disks) != 1 || m.Disks[0].Type != "ssd" {
		t.Errorf("a new version must undo the drift and keep what EC2 cannot say: %v", m)
	}
	f.launchChange("web", &pb.Configuration{Image: "b"}, "image", "disks")
	f.wantParts(f.templateRead("$Latest"), "<imageId>b<", "!blockDevice")
}
