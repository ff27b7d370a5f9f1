package rpc

import (
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// Identity, permission and audit depend on it: a new method must name its resource.
func TestEveryMethodNamesItsResource(t *testing.T) {
	for _, m := range Methods() {
		var path []string
		for _, f := range resourceField(m.Input()).steps {
			path = append(path, string(f.Name()))
		}
		name, want := string(m.Name()), "name or parent"
		got := strings.Join(path, ".")
		switch {
		case m.Parent().Name() == "ClusterService", name == "WatchEvents", name == "CreateNamespace", name == "ListNamespaces",
			name == "QueryEvents",
			name == "ListCertificates", name == "EnsureHostSshKey", name == "TestBackupRepository", name == "ReadStateBackup",
			name == "TailAuditLog", name == "BootstrapToken", name == "RotateInstanceKey", name == "WhoAmI":
			want = ""
		case name == "CreateToken": // which needs a grant for the whole cluster, whatever it names
			want = "token.name"
		case got == "name" || got == "parent":
			want = got
		case strings.HasPrefix(name, "Update"):
			want = string(m.Input().Fields().ByNumber(1).Name()) + ".name"
		}
		if got != want {
			t.Errorf("%s names its resource by %q, want %q", name, got, want)
		}
	}
}

func TestTheResourceOfACall(t *testing.T) {
	for _, test := range []struct {
		request             proto.Message
		resource, namespace string
	}{
		{&pb.GetGroupRequest{Name: web}, web, "default"},
		{&pb.CreateGroupRequest{Parent: "namespaces/prod", Group: &pb.Group{Name: web}}, "namespaces/prod", "prod"},
		{&pb.UpdateGroupRequest{Group: &pb.Group{Name: web}}, web, "default"},
		{&pb.UpdateGroupRequest{}, "", ""},
		{&pb.ExecuteRuleRequest{Name: web + "/rules/r"}, web + "/rules/r", "default"},
		{&pb.ExecuteRuleRequest{Ari: "ari:as:main:prod:rule/web/r"}, "namespaces/prod/groups/web/rules/r", "prod"},
		{&pb.ExecuteRuleRequest{Ari: "ari:as:main:prod:group/web"}, "namespaces/prod", "prod"},
		{&pb.ExecuteRuleRequest{Ari: "web/r"}, "", ""},
		{&pb.WatchEventsRequest{}, ns, "default"},
		{&pb.WatchEventsRequest{Namespace: "-"}, "namespaces/-", "-"},
		{&pb.WatchEventsRequest{Group: "web"}, web, "default"},
		{&pb.QueryEventsRequest{Namespace: "prod", Group: "web"}, "namespaces/prod/groups/web", "prod"},
		{&pb.GetHostRequest{Name: "hosts/sim/h1"}, "hosts/sim/h1", ""},
		{&pb.GetClusterStatusRequest{}, "", ""},
	} {
		r := &route{resource: resourceField(test.request.ProtoReflect().Descriptor())}
		c := Call{Resource: r.resourceOf(test.request)}
		if c.Resource != test.resource || c.Namespace() != test.namespace {
			t.Errorf("%T %v: %q in namespace %q", test.request, test.request, c.Resource, c.Namespace())
		}
	}
}
