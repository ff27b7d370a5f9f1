package rpc_test

import (
	"strings"
	"testing"

	"github.com/asctl/as/internal/rpc/rpctest"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// restAttacks are what the holder of a token for group web tries over HTTP, and the status that it gets.
var restAttacks = []struct {
	name, method, path, body string
	header                   []string
	want                     int
}{
	{"its own group", "GET", "/groups/web", "", nil, 200},
	{"another group", "GET", "/groups/other", "", nil, 403},
	{"a group that does not exist", "GET", "/groups/none", "", nil, 403},
	{"dot segments", "GET", "/groups/web/../other", "", nil, 400},
	{"encoded slashes", "GET", "/groups/web%2F..%2Fother", "", nil, 400},
	{"encoded dot segments", "GET", "/groups/web/%2e%2e/other", "", nil, 400},
	{"double encoding", "GET", "/groups/web%252F..%252Fother", "", nil, 403},
	{"empty segment", "GET", "/groups//other", "", nil, 307},
	{"backslash", "GET", `/groups/web\..\other`, "", nil, 400},
	{"encoded verb", "POST", "/groups/other%3Apause", "{}", nil, 400},
	{"name in the query", "GET", "/groups/web?name=namespaces/default/groups/other", "", nil, 400},
	{"parent in the query", "GET", "/groups/web/rules?parent=namespaces/default/groups/other", "", nil, 400},
	{"parameter twice", "GET", "/groups/web/rules?pageSize=1&pageSize=2", "", nil, 400},
	{"name in the body", "POST", "/groups/web:pause", `{"name": "namespaces/default/groups/other"}`, nil, 200},
	{"group of others in the body", "PATCH", "/groups/web?updateMask=labels", `{"name": "namespaces/default/groups/other"}`, nil, 200},
	{"forged principal", "GET", "/groups/other", "", []string{"As-Principal", "cert:admin", "As-Grant", "admin@*", "As-Forwarded", "1"}, 403},
	{"forged metadata", "GET", "/groups/other", "", []string{"Grpc-Metadata-As-Grant", "admin@*", "Grpc-Metadata-As-Forwarded", "1"}, 403},
	{"no token", "GET", "/groups/web", "", []string{"Authorization", ""}, 401},
	{"password", "GET", "/groups/web", "", []string{"Authorization", "Basic YWRtaW46YWRtaW4="}, 401},
}

func TestAttacksOverHTTPAreRefused(t *testing.T) {
	c := rpctest.Start(t, 1, withAuth)
	n := c.Nodes[0]
	api := rpctest.NewClients(n.Server.Channel())
	admin := as("admin@*")
	for _, id := range []string{"web", "other"} {
		rpctest.OK[*pb.Group](t)(api.CreateGroup(admin, &pb.CreateGroupRequest{
			Parent: rpctest.Namespace, GroupId: id, Group: &pb.Group{MaxSize: new(int32(1))},
		}))
	}
	token := rpctest.OK[*pb.Token](t)(api.CreateToken(admin, &pb.CreateTokenRequest{Token: &pb.Token{
		Description: "mallory", Grants: []*pb.Grant{{Role: "editor", Namespace: "default", Groups: []string{"web"}}},
	}})).GetToken()
	for _, a := range restAttacks {
		header := append([]string{"Authorization", "Bearer " + token}, a.header...)
		answer := n.REST(a.method, "/v1/namespaces/default"+a.path, strings.NewReader(a.body), header...)
		if answer.Code != a.want {
			t.Errorf("%s: %s %s: %d %s, want %d", a.name, a.method, a.path, answer.Code, answer.Body, a.want)
		}
		if a.want == 401 && answer.Header().Get("WWW-Authenticate") == "" {
			t.Errorf("%s: no header WWW-Authenticate", a.name)
		}
	}
	refusal := func(group string) string {
		answer := n.REST("GET", "/v1/namespaces/default/groups/"+group, nil, "Authorization", "Bearer "+token)
		return strings.ReplaceAll(answer.Body.String(), "groups/"+group, "groups/GROUP")
	}
	if other, none := refusal("other"), refusal("none"); other != none {
		t.Errorf("the refusal tells whether the group exists: %s and %s", other, none)
	}
	if other := c.Nodes[0].View().GroupByID("default", "other"); other.State != "ACTIVE" || other.Revision != 1 {
		t.Errorf("the other group was changed: %+v", other)
	}
}

func TestOperationalPagesNeedATokenUnlessTheyAreOpen(t *testing.T) {
	for _, open := range []bool{false, true} {
		n := rpctest.Start(t, 1, withAuth, func(cfg *rpctest.Config) { cfg.REST.MetricsOpen = open }).Nodes[0]
		token := rpctest.OK[*pb.Token](t)(rpctest.NewClients(n.Server.Channel()).CreateToken(as("admin@*"), shortToken())).GetToken()
		protected := 401
		if open {
			protected = 200
		}
		for path, want := range map[string]int{
			"/livez": 200, "/readyz": 200, "/metrics": protected, "/openapi.json": protected, "/openapi/v3.json": protected, "/v1/cluster": 401,
		} {
			if code := n.REST("GET", path, nil).Code; code != want {
				t.Errorf("%s without token, metrics-open %t: %d, want %d", path, open, code, want)
			}
			if code := n.REST("GET", path, nil, "Authorization", "Bearer "+token).Code; code != 200 {
				t.Errorf("%s with token, metrics-open %t: %d", path, open, code)
			}
		}
	}
}
