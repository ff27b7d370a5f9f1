package aws

import (
	"strings"
	"testing"

	"github.com/asctl/as/internal/rpc/rpctest"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

func TestDoctorReportsIgnoredMembersThatCanDoHarm(t *testing.T) {
	const root = "BlockDeviceMapping.1.DeviceName=/dev/xvda BlockDeviceMapping.1.Ebs."
	for members, want := range map[string]string{
		"SecurityGroupId.1=sg-1":                       "SecurityGroupIds",
		"NetworkInterface.1.SecurityGroupId.1=sg-1":    "NetworkInterfaces",
		"NetworkInterface.1.DeleteOnTermination=false": "",
		root + "DeleteOnTermination=false":             "BlockDeviceMappings.1.Ebs.DeleteOnTermination",
		root + "VolumeSize=8 Monitoring.Enabled=true":  "",
		"KeyName=ops":                 "KeyName",
		"IamInstanceProfile.Name=web": "IamInstanceProfile",
	} {
		f := newGroupFixture(t)
		request := []string{"LaunchTemplateName=own", "LaunchTemplateData.ImageId=web"}
		for member := range strings.FieldsSeq(members) {
			request = append(request, "LaunchTemplateData."+member)
		}
		f.ok("ec2", "CreateLaunchTemplate", request...)
		f.do("CreateAutoScalingGroup", groupWeb, "LaunchTemplate.LaunchTemplateName=own", "MinSize=0", "MaxSize=1")
		if got := f.ignored(); got != want {
			t.Errorf("%s: doctor reports %q, want %q", members, got, want)
		}
	}
}

func TestDoctorReportsAWarmupThatIsCutShort(t *testing.T) {
	f := policyFixture{newGroupFixture(t)}
	f.create("web")
	f.web("PutScalingPolicy", "PolicyName=cpu PolicyType=TargetTrackingScaling EstimatedInstanceWarmup=900 "+
		"TargetTrackingConfiguration.TargetValue=50 "+
		"TargetTrackingConfiguration.PredefinedMetricSpecification.PredefinedMetricType=ASGAverageCPUUtilization")
	before := f.ignored()
	f.web("UpdateAutoScalingGroup", "DefaultInstanceWarmup=900")
	if before != "EstimatedInstanceWarmup" || f.ignored() != "" {
		t.Errorf("doctor reports %q, and with the same warm-up in the group %q", before, f.ignored())
	}
}

// ignored returns the members that doctor reports.
func (f groupFixture) ignored() (members string) {
	found := rpctest.OK[*pb.ListFindingsResponse](f.t)(f.api.ListFindings(f.t.Context(), &pb.ListFindingsRequest{Parent: rpctest.Namespace}))
	for _, finding := range found.GetFindings() {
		if finding.GetKind() == "SETTING_NOT_IN_EFFECT" {
			members += strings.Fields(finding.GetProblem())[0]
		}
	}
	return members
}
