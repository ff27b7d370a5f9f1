package aws

import (
	"crypto/tls"
	"crypto/x509"
	"net/http"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/rpc"
	"github.com/asctl/as/internal/rpc/dialects"
	"github.com/asctl/as/internal/rpc/rpctest"
	"github.com/asctl/as/internal/trust/secret"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

func TestKeysWithFewRightsDoWhatTheirRolesAllow(t *testing.T) {
	master := &secret.Keyring{}
	if err := master.Set(strings.Repeat("m", 32)); err != nil {
		t.Fatal(err)
	}
	f := newFixture(t, func(cfg *rpctest.Config) {
		cfg.Auth, cfg.V1.Keys = rpc.Auth{Enabled: true, Cluster: "main", Keys: master}, master
	})
	certificate := &x509.Certificate{NotAfter: time.Now().Add(time.Hour), URIs: []*url.URL{{Scheme: "as", Opaque: "grant:admin@*"}}}
	certificate.Subject.CommonName = "alice"
	admin := rpc.WithConnection(t.Context(), "127.0.0.1:1", &tls.ConnectionState{VerifiedChains: [][]*x509.Certificate{{certificate}}})
	api := rpctest.NewClients(f.Nodes[0].Server.Channel())

	const (
		group  = "AutoScalingGroupName=Web_1 "
		nomad  = "UpdateAutoScalingGroup " + group + "AvailabilityZones.member.1=a DesiredCapacity="
		policy = "ExecutePolicy " + group + "PolicyName=Add"
	)
	for _, step := range []struct{ role, only, request, want string }{
		{"editor", "", "CreateLaunchConfiguration LaunchConfigurationName=web ImageId=web", ""},
		{"editor", "", "CreateAutoScalingGroup " + group + "LaunchConfigurationName=web MinSize=0 MaxSize=9 VPCZoneIdentifier=subnet-0a", ""},
		{"editor", "", "PutScalingPolicy " + group + "PolicyName=Add " + policyAddOne, ""},
		{"operator", "", "SetDesiredCapacity " + group + "DesiredCapacity=1", ""},
		{"operator", "", nomad + "2", ""},
		{"operator", "Web_1", nomad + "3 MinSize=0 MaxSize=9 LaunchConfigurationName=", ""},
		{"operator", "", nomad + "4 MaxSize=8", "AccessDenied"},
		{"viewer", "", policy, "AccessDenied"},
		{"executor", "", policy, ""},
		{"executor", "", policy + "2", "not found"},
		{"viewer", "Web_1", "DescribeAutoScalingGroups", "<DesiredCapacity>4<"},
		{"viewer", "Web_1", "DescribeAutoScalingInstances", "<AutoScalingGroupName>Web_1<"},
		{"viewer", "Web_1", "DescribePolicies", "<PolicyName>Add<"},
	} {
		grant := &pb.Grant{Role: step.role, Namespace: "default", Groups: dialects.Map(strings.Fields(step.only), dialects.ID)}
		key := rpctest.OK[*pb.Token](t)(api.CreateToken(admin, &pb.CreateTokenRequest{
			Token: &pb.Token{Description: "test", AccessKey: true, Grants: []*pb.Grant{grant}},
		}))
		words := strings.Fields(step.request)
		status, body := f.serve(signedWith(key.GetAccessKeyId(), key.GetSecretAccessKey(), "autoscaling", "/", formBody(words[0], words[1:]...)))
		if step.want == "" && status != http.StatusOK || !strings.Contains(body, step.want) {
			t.Errorf("%s as %s: %d %s\nwant %q", step.request, step.role, status, body, step.want)
		}
		f.Drive()
	}
}
