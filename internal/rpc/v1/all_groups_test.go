package v1_test

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/asctl/as/internal/rpc"
	"github.com/asctl/as/internal/rpc/rpctest"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

const anyGroup = rpctest.Namespace + "/groups/-"

// granted returns the context of a caller whose certificate has the grant.
func granted(grant string) context.Context {
	c := &x509.Certificate{NotAfter: time.Now().Add(time.Hour), URIs: []*url.URL{{Scheme: "as", Opaque: "grant:" + grant}}}
	c.Subject.CommonName = "alice"
	return rpc.WithConnection(context.Background(), "127.0.0.1:1", &tls.ConnectionState{VerifiedChains: [][]*x509.Certificate{{c}}})
}

func addOne() *pb.Rule {
	return &pb.Rule{Kind: &pb.Rule_Simple{Simple: &pb.SimpleRule{AdjustmentType: pb.Rule_CHANGE_IN_CAPACITY, Adjustment: new(int32(1))}}}
}

// fourGroups creates the groups b, a-b, empty and a in this order. Each has a rule; all but empty have three instances.
func fourGroups(t *testing.T) rpctest.Clients {
	c := rpctest.Start(t, 1, func(cfg *rpctest.Config) { cfg.Auth = rpc.Auth{Enabled: true, Cluster: "main"} })
	api, ctx := rpctest.NewClients(c.Nodes[0].Server.Channel()), granted("admin@*")
	rpctest.OK[*pb.Configuration](t)(api.CreateConfiguration(ctx, &pb.CreateConfigurationRequest{
		Parent: rpctest.Namespace, ConfigurationId: "web", Configuration: rpctest.SimConfiguration(),
	}))
	for _, id := range []string{"b", "a-b", "empty", "a"} {
		size := int32(3)
		if id == "empty" {
			size = 0
		}
		g := rpctest.OK[*pb.Group](t)(api.CreateGroup(ctx, &pb.CreateGroupRequest{Parent: rpctest.Namespace, GroupId: id, Group: &pb.Group{
			MinSize: &size, MaxSize: &size, Configuration: &pb.Group_ConfigurationReference{Name: "web"},
		}}))
		rpctest.OK[*pb.Rule](t)(api.CreateRule(ctx, &pb.CreateRuleRequest{Parent: g.GetName(), RuleId: "add", Rule: addOne()}))
		c.Drive()
		c.Now.Add(1e6)
	}
	return api
}

// groupsOfPages reads all pages of a list and returns the group of each row. Rows must differ, and totals must be right.
func groupsOfPages[M interface{ GetName() string }](t *testing.T, page func(token string) ([]M, string, int32, error)) string {
	t.Helper()
	var names, groups []string
	var totals []int32
	for token := ""; token != "" || totals == nil; {
		rows, next, total, err := page(token)
		if err != nil {
			return status.Code(err).String()
		}
		for _, row := range rows {
			if slices.Contains(names, row.GetName()) {
				t.Fatalf("%s is listed twice", row.GetName())
			}
			names, groups = append(names, row.GetName()), append(groups, strings.Split(row.GetName(), "/")[3])
		}
		token, totals = next, append(totals, total)
	}
	if !slices.Equal(slices.Compact(totals), []int32{int32(len(names))}) {
		t.Errorf("%d rows, totals %v", len(names), totals)
	}
	return strings.Join(groups, " ")
}

func instancePages(
	ctx context.Context, api rpctest.Clients, req *pb.ListInstancesRequest,
) func(string) ([]*pb.Instance, string, int32, error) {
	return func(token string) ([]*pb.Instance, string, int32, error) {
		req.PageSize, req.PageToken = 2, token
		page, err := api.ListInstances(ctx, req)
		return page.GetInstances(), page.GetNextPageToken(), page.GetTotalSize(), err
	}
}

func TestListsOfAllGroupsHaveWhatTheCallerMayView(t *testing.T) {
	api := fourGroups(t)
	const denied = "PermissionDenied"
	for grant, want := range map[string][3]string{
		"viewer@default":         {"a a a a-b a-b a-b b b b", "a a-b b empty", "a a-b b"},
		"viewer@default/a+b":     {"a a a b b b", "a b", "a b"},
		"operator@default/a-b":   {"a-b a-b a-b", "a-b", "a-b"},
		"viewer@default/missing": {},
		"viewer@other":           {denied, denied, denied},
		"executor@default":       {denied, denied, denied},
		"metrics-writer@default": {denied, denied, denied},
	} {
		ctx := granted(grant)
		got := [3]string{
			groupsOfPages(t, instancePages(ctx, api, &pb.ListInstancesRequest{Parent: anyGroup})),
			groupsOfPages(t, func(token string) ([]*pb.Rule, string, int32, error) {
				page, err := api.ListRules(ctx, &pb.ListRulesRequest{Parent: anyGroup, PageSize: 1, PageToken: token})
				return page.GetRules(), page.GetNextPageToken(), page.GetTotalSize(), err
			}),
			groupsOfPages(t, func(token string) ([]*pb.Activity, string, int32, error) {
				page, err := api.ListActivities(ctx, &pb.ListActivitiesRequest{Parent: anyGroup, PageSize: 1, PageToken: token})
				return page.GetActivities(), page.GetNextPageToken(), page.GetTotalSize(), err
			}),
		}
		if got != want {
			t.Errorf("%s: %q, want %q", grant, got, want)
		}
	}
	everywhere := &pb.ListInstancesRequest{Parent: "namespaces/-/groups/-"}
	for grant, want := range map[string]string{"viewer@default/b": "b b b", "viewer@other": ""} {
		if got := groupsOfPages(t, instancePages(granted(grant), api, everywhere)); got != want {
			t.Errorf("%s in all namespaces: %q, want %q", grant, got, want)
		}
	}
}

func TestInstancesOfAllGroupsCanBeFilteredOrderedAndSkipped(t *testing.T) {
	api, ctx := fourGroups(t), granted("viewer@default")
	for want, req := range map[string]*pb.ListInstancesRequest{
		"b b b a-b a-b a-b a a a": {Parent: anyGroup, OrderBy: "create_time"},
		"a a a a-b a-b a-b b b b": {Parent: anyGroup, Filter: "state != INITIAL", IncludeFinal: true},
	} {
		if got := groupsOfPages(t, instancePages(ctx, api, req)); got != want {
			t.Errorf("%v: %q, want %q", req, got, want)
		}
	}
	list := func(skip int32) (names []string) {
		page := rpctest.OK[*pb.ListInstancesResponse](t)(api.ListInstances(ctx, &pb.ListInstancesRequest{Parent: anyGroup, Skip: skip}))
		for _, i := range page.GetInstances() {
			names = append(names, i.GetName())
		}
		return names
	}
	all := list(0)
	for skip := range 11 {
		if got := list(int32(skip)); !slices.Equal(got, all[min(skip, len(all)):]) {
			t.Errorf("skip %d: %v", skip, got)
		}
	}
}

func TestAnInstanceOfAHiddenGroupLooksLikeAMissingOne(t *testing.T) {
	api := fourGroups(t)
	i := rpctest.OK[*pb.ListInstancesResponse](t)(api.ListInstances(granted("admin@*"), &pb.ListInstancesRequest{
		Parent: rpctest.Namespace + "/groups/b",
	})).GetInstances()[0]
	id := i.GetName()[strings.LastIndex(i.GetName(), "/")+1:]
	get := func(grant, group, id string) (*pb.Instance, error) {
		return api.GetInstance(granted(grant), &pb.GetInstanceRequest{Name: group + "/instances/" + id})
	}
	for _, id := range []string{id, i.GetUid()} {
		if got, err := get("viewer@default/b", anyGroup, id); got.GetName() != i.GetName() {
			t.Errorf("%s: %v, %v", id, got, err)
		}
	}
	const missing = "i-0000000000000ffff"
	_, hidden := get("viewer@default/a", anyGroup, id)
	_, absent := get("viewer@default/a", anyGroup, missing)
	if status.Code(hidden) != codes.NotFound || strings.ReplaceAll(hidden.Error(), id, missing) != absent.Error() {
		t.Errorf("hidden: %v; missing: %v", hidden, absent)
	}
	if _, err := get("viewer@other", "namespaces/other/groups/-", id); status.Code(err) != codes.NotFound {
		t.Errorf("through another namespace: %v", err)
	}
}
