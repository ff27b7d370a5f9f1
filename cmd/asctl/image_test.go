package main

import (
	"fmt"
	"strings"
	"testing"

	"google.golang.org/grpc/codes"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/structpb"

	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// deploying returns a fake with a refresh from web@1 to web@2, which have the images, and two instances of each.
func deploying(state pb.Refresh_State, images ...string) *fake {
	g := refreshing(state, 1, "")
	g.ImageDigest = "sha256:14"
	f := newFake(g)
	for n := range int32(4) {
		f.resources = append(f.resources, &pb.Instance{
			Name:          fmt.Sprint(webGroup, "/instances/i-", n),
			Configuration: &pb.ConfigurationVersion{Name: "namespaces/default/configurations/web", Version: 1 + n/2},
			ImageDigest:   fmt.Sprint("sha256:", 14+n/2),
		})
	}
	f.answers["ListConfigurationVersions"] = func(m proto.Message) (proto.Message, error) {
		r := m.(*pb.ListConfigurationVersionsRequest)
		response := &pb.ListConfigurationVersionsResponse{}
		for i, image := range images {
			if r.Parent == "namespaces/default/configurations/web" && r.Filter == fmt.Sprint("version = ", i+1) {
				response.Versions = []*pb.Configuration{{Image: image}}
			}
		}
		return response, nil
	}
	return f
}

func TestGroupListShowsBothImagesOfARefresh(t *testing.T) {
	for _, test := range []struct {
		state          pb.Refresh_State
		from, to, want string
	}{
		{pb.Refresh_CANARY, "shop:1.4", "shop:1.5", "shop:1.4->1.5"},
		{pb.Refresh_ROLLING_BACK, "shop:1.4", "shop:1.5", "shop:1.5->1.4"},
		{pb.Refresh_ROLLED_BACK, "shop:1.4", "shop:1.5", "shop:1.4"},
		{pb.Refresh_REPLACING, "shop:1.4", "shop:1.4", "shop:1.4"},
		{pb.Refresh_REPLACING, "shop:1.4", "store:1.4", "shop:1.4->store:1.4"},
		{pb.Refresh_REPLACING, "shop", "shop:2", "shop->shop:2"},
		{pb.Refresh_REPLACING, "hub:5000/shop:1", "hub:5000/shop:2", "hub:5000/shop:1->2"},
		{pb.Refresh_REPLACING, "hub:5000/shop", "hub:5000/store", "hub:5000/shop->hub:5000/store"},
		{pb.Refresh_REPLACING, "shop:1.4", "", "shop:1.4->none"},
	} {
		out := oneSpaced(run(t, deploying(test.state, test.from, test.to), "", "group", "list"))
		if !strings.HasSuffix(out, " "+test.want) {
			t.Errorf("%s from %s to %s: want the image %s: %s", test.state, test.from, test.to, test.want, out)
		}
	}
}

func TestInstancesAndDescriptionsShowTheImageOfEachVersion(t *testing.T) {
	for line, wants := range map[string][]string{
		"instance list web":         {"AGE IMAGE", "web@1 - shop:1.4 web/i-2", "web@2 - shop:1.5 web/i-3"},
		"instance list web -o wide": {"REASON IMAGE", "shop:1.4 web/i-2", "shop:1.5 web/i-3"},
		"instance describe web/i-3": {"Configuration: web@2 Image: shop:1.5 Image digest: sha256:15"},
		"group describe web":        {"Launches: web@1 Image: shop:1.4 Image digest: sha256:14", "replaced Images: shop:1.4->1.5"},
	} {
		out := oneSpaced(run(t, deploying(pb.Refresh_REPLACING, "shop:1.4", "shop:1.5"), "", strings.Fields(line)...))
		for _, want := range wants {
			if !strings.Contains(out, want) {
				t.Errorf("%s lacks %q: %s", line, want, out)
			}
		}
	}
}

func TestATerminalGetsAnImageWithoutItsPathIfOnlyThatFits(t *testing.T) {
	const path = "registry.example.com/a/rather/long/path/"
	f := deploying(pb.Refresh_REPLACING, path+"shop:1.4", path+"shop:1.5")
	if out := oneSpaced(onTerminal(t, f, "", nil, "instance", "list", "web")); !strings.HasSuffix(out, " shop:1.5") {
		t.Errorf("in 80 columns: %s", out)
	}
	if out := oneSpaced(run(t, f, "", "instance", "list", "web")); !strings.HasSuffix(out, path+"shop:1.5") {
		t.Errorf("in a pipe: %s", out)
	}
}

func TestInstanceListReadsEachVersionOnce(t *testing.T) {
	for flags, want := range map[string]int{"": 3, "-o json": 1, "-o name": 1} {
		f := deploying(pb.Refresh_REPLACING, "", "")
		r := run(t, f, "", strings.Fields("instance list web "+flags)...)
		if len(f.recorded()) != want || strings.Contains(r.out.String(), "IMAGE") {
			t.Errorf("%q: want %d requests and no empty column: %q\n%s", flags, want, f.recorded(), &r.out)
		}
	}
}

func TestAnImageThatCannotBeReadFailsNoCommand(t *testing.T) {
	denied := refused(codes.PermissionDenied, "PERMISSION_DENIED", "denied")
	for _, line := range []string{"instance list web", "instance describe web/i-1", "group describe web"} {
		f := deploying(pb.Refresh_REPLACING).answer("ListConfigurationVersions", nil, denied)
		r := onTerminal(t, f, "", nil, strings.Fields(line)...)
		explained := strings.Contains(r.err.String(), "some images could not be read: denied")
		if r.code != 0 || !explained || !strings.Contains(oneSpaced(r), " ?") {
			t.Errorf("%s: exit code %d:\n%s%s", line, r.code, &r.out, &r.err)
		}
	}
}

func TestGroupDescribeShowsTheSettingsOfBalancers(t *testing.T) {
	f := newFake(&pb.Group{Name: webGroup, Balancers: []*pb.Group_Balancer{
		{Provider: "edge", Pool: "web", HealthPath: "/up", Concurrency: structpb.NewNumberValue(4)},
		{Provider: "edge", Pool: "api", Concurrency: structpb.NewStringValue("auto"), Affinity: pb.Group_Balancer_INSTANCE},
	}})
	const want = "Balancer settings: edge/web health_path=/up concurrency=4 edge/api concurrency=auto affinity=INSTANCE"
	if out := oneSpaced(run(t, f, "", "group", "describe", "web")); !strings.Contains(out, want) {
		t.Errorf("want %q: %s", want, out)
	}
}
