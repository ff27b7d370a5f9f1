package main

import (
	"fmt"
	"strings"
	"testing"

	"google.golang.org/grpc/codes"
	"google.golang.org/protobuf/proto"

	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// withShops returns a fake with n groups that launch version 2 of a configuration, and get requests.
func withShops(n int) *fake {
	f := newFake()
	for i := range n {
		f.resources = append(f.resources, &pb.Group{
			Name: fmt.Sprint("namespaces/default/groups/shop", i), State: pb.Group_ACTIVE,
			LaunchConfiguration: &pb.VersionReference{Name: "shop", Version: 2},
			Balancers:           []*pb.Group_Balancer{{Hostnames: []string{"shop.example.com", "www.example.com"}}, {Hostnames: []string{"shop.example.com"}}},
		})
	}
	f.answers["ListConfigurationVersions"] = func(m proto.Message) (proto.Message, error) {
		r := m.(*pb.ListConfigurationVersionsRequest)
		if r.Parent != "namespaces/default/configurations/shop" || r.Filter != "version = 2" {
			return nil, refused(codes.NotFound, "NOT_FOUND", "no such version")
		}
		return &pb.ListConfigurationVersionsResponse{Versions: []*pb.Configuration{{Image: "shop:1.4"}}}, nil
	}
	f.answers["QueryMetrics"] = func(m proto.Message) (proto.Message, error) {
		mean := map[string]float64{"requests": 1250, "errors": 1.0 / 60, "latency_p99": 0.085}[m.(*pb.QueryMetricsRequest).Metric]
		return &pb.QueryMetricsResponse{Points: []*pb.QueryMetricsResponse_Point{
			{Value: proto.Float64(0), Samples: proto.Int32(3)}, {Value: proto.Float64(4 * mean), Samples: proto.Int32(1)},
		}}, nil
	}
	return f
}

func oneSpaced(r *ran) string {
	return strings.Join(strings.Fields(escapes.ReplaceAllString(r.out.String(), "")), " ")
}

func TestGroupListShowsImageHostnamesAndTraffic(t *testing.T) {
	denied := refused(codes.PermissionDenied, "PERMISSION_DENIED", "denied")
	for _, test := range []struct {
		name, flags string
		fake        *fake
		want        string
	}{
		{"all is read", "", withShops(1), "shop:1.4 shop.example.com,+1 1250 0.017 85ms"},
		{"wide", "-o wide", withShops(1), "shop:1.4 shop.example.com,+1 1250 0.017 85ms"},
		{"stale", "--stale", withShops(1), "shop:1.4 shop.example.com,+1 ? ? ?"},
		{"no samples", "", withShops(1).answer("QueryMetrics", &pb.QueryMetricsResponse{}, nil), "shop:1.4 shop.example.com,+1 - - -"},
		{"metrics denied", "", withShops(1).answer("QueryMetrics", nil, denied), "shop:1.4 shop.example.com,+1 ? ? ?"},
		{"versions denied", "", withShops(1).answer("ListConfigurationVersions", nil, denied), "? shop.example.com,+1 1250 0.017 85ms"},
	} {
		r := run(t, test.fake, "", strings.Fields("group list "+test.flags)...)
		out := oneSpaced(r)
		if r.code != 0 || r.err.Len() > 0 || !strings.Contains(out, "IMAGE HOSTNAMES REQ/S ERR/S P99 shop0") || !strings.HasSuffix(out, test.want) {
			t.Errorf("%s: exit code %d, want the row to end with %q:\n%s%s", test.name, r.code, test.want, &r.out, &r.err)
		}
	}
}

func TestGroupListBoundsItsRequests(t *testing.T) {
	denied := refused(codes.PermissionDenied, "PERMISSION_DENIED", "denied")
	for _, test := range []struct {
		flags string
		fake  *fake
		most  int
		note  string
	}{
		{"", withShops(1000), 2 + 4*25, "read for the first 25 groups"},
		{"", withShops(1000).answer("QueryMetrics", nil, denied), 2 + 25 + 16, "could not be read: denied"},
		{"-o json", withShops(1000), 1, ""},
		{"-o name", withShops(1000), 1, ""},
	} {
		r := onTerminal(t, test.fake, "", nil, strings.Fields("group list "+test.flags)...)
		sent := len(test.fake.recorded())
		if r.code != 0 || sent > test.most || !strings.Contains(r.out.String(), "shop999") || !strings.Contains(r.err.String(), test.note) {
			t.Errorf("%q: exit code %d after %d requests, want at most %d and the note %q:\n%s", test.flags, r.code, sent, test.most, test.note, &r.err)
		}
	}
}

func TestATerminalGetsTheExtraColumnsThatFit(t *testing.T) {
	r := onTerminal(t, withShops(1), "", nil, "group", "list")
	if !strings.Contains(oneSpaced(r), "CONFIG IMAGE REQ/S shop0") || !strings.Contains(r.err.String(), "-o wide also shows HOSTNAMES, ERR/S, P99") {
		t.Errorf("in 80 columns:\n%s%s", &r.out, &r.err)
	}
}

func TestInstanceListShowsTheHost(t *testing.T) {
	f := newFake(&pb.Instance{Name: webGroup + "/instances/i-1", Host: "h2"})
	if out := oneSpaced(run(t, f, "", "instance", "list", "web")); !strings.Contains(out, "AGE HOST web/i-1") || !strings.HasSuffix(out, " h2") {
		t.Errorf("the host is not last: %s", out)
	}
	if out := oneSpaced(run(t, f, "", "instance", "list", "web", "-o", "wide")); !strings.Contains(out, "AGE HEALTH PROTECTED PROVIDER HOST MACHINE") {
		t.Errorf("the wide columns have moved: %s", out)
	}
}
