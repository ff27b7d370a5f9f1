package huawei

import (
	"crypto/tls"
	"crypto/x509"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/rpc"
	"github.com/asctl/as/internal/rpc/dialects"
	"github.com/asctl/as/internal/rpc/rpctest"
	"github.com/asctl/as/internal/trust/secret"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// fixture is one node that serves the dialect. Its platform has the provider "sim" and the pool "edge/web".
type fixture struct {
	*rpctest.Cluster
	t       testing.TB
	api     rpctest.Clients
	handler *dialects.Handler
}

func newFixture(t testing.TB, configure ...func(*rpctest.Config)) *fixture {
	t.Helper()
	c := rpctest.Start(t, 1, configure...)
	config := dialects.Config{
		Enabled: []string{"huawei"}, Compute: "sim", Balancer: "edge",
		Aliases: map[string]string{"eu-de-01": "a", "eu-de-02": "b", "pool-1": "web"},
	}
	server := c.Nodes[0].Server
	return &fixture{Cluster: c, t: t, api: rpctest.NewClients(server.Channel()), handler: dialects.NewHandler(server, config, Dialect())}
}

// withWeb adds the configuration "base", and the running group "web" of 0 to 5 instances.
func (f *fixture) withWeb(desired int) *fixture {
	f.t.Helper()
	f.want("POST scaling_configuration {'scaling_configuration_name':'base','instance_config':{'imageRef':'v1'}}", 200)
	f.want("POST scaling_group {'scaling_group_name':'web','scaling_configuration_id':'base','max_instance_number':5,"+
		"'desire_instance_number':"+strconv.Itoa(desired)+"}", 200)
	f.want("POST scaling_group/web/action {'action':'resume'}", 204)
	f.settle()
	return f
}

func (f *fixture) settle() {
	f.Decide()
	f.Drive()
}

// signer signs as either cloud's client does.
type signer struct {
	keyID, secret string
	otc           bool
	age           time.Duration
}

// request returns the request for "METHOD PATH BODY". The body has ' for ". A relative path is under the root of version 1,
// or of version 2 after "v2/".
func (s signer) request(line string) *http.Request {
	parts := append(strings.SplitN(line, " ", 3), "")
	path, body := parts[1], strings.ReplaceAll(parts[2], "'", `"`)
	if rest, ok := strings.CutPrefix(path, "v2/"); ok {
		path = "/autoscaling-api/v2/p1/" + rest
	} else if path[0] != '/' {
		path = "/autoscaling-api/v1/p1/" + path
	}
	r := httptest.NewRequest(parts[0], path, strings.NewReader(body))
	date := time.Now().Add(-s.age).UTC().Format("20060102T150405Z")
	r.Header.Set("X-Sdk-Date", date)
	hash := dialects.Hash(r.Method, r.URL.EscapedPath()+"/", r.URL.Query().Encode(), "x-sdk-date:"+date+"\n", "x-sdk-date", dialects.Hash(body))
	who, signature := "Access="+s.keyID, dialects.Sign(s.secret, nil, scheme+"\n"+date+"\n"+hash)
	if scope := date[:8] + "///sdk_request"; s.otc {
		who = "Credential=" + s.keyID + "/" + scope
		signature = dialects.Sign("SDK"+s.secret, strings.Split(scope, "/"), scheme+"\n"+date+"\n"+scope+"\n"+hash)
	}
	r.Header.Set("Authorization", scheme+" "+who+", SignedHeaders=x-sdk-date, Signature="+signature)
	return r
}

// check sends a request, and returns the body with ' for ". It must have each part, and lack each that begins with "!".
func (f *fixture) check(r *http.Request, status int, parts ...string) string {
	f.t.Helper()
	w := httptest.NewRecorder()
	f.handler.ServeHTTP(w, r)
	body := strings.ReplaceAll(w.Body.String(), `"`, "'")
	if w.Code != status || w.Header().Get("X-Request-Id") == "" {
		f.t.Fatalf("%s %s: %d %s\nwant %d with %q", r.Method, r.URL, w.Code, body, status, parts)
	}
	for _, part := range parts {
		if text, absent := strings.CutPrefix(part, "!"); strings.Contains(body, text) == absent {
			f.t.Errorf("%s %s: want %s in\n%s", r.Method, r.URL, part, body)
		}
	}
	return body
}

// want is check for a request of Huawei's client with any key.
func (f *fixture) want(line string, status int, parts ...string) string {
	f.t.Helper()
	return f.check(signer{keyID: "KEY"}.request(line), status, parts...)
}

// texts returns the values of all members of a name in a body.
func texts(body, member string) []string {
	return dialects.Map(regexp.MustCompile("'"+member+"':'([^']*)'").FindAllStringSubmatch(body, -1), func(m []string) string { return m[1] })
}

func (f *fixture) group(id string) *pb.Group {
	f.t.Helper()
	return rpctest.OK[*pb.Group](f.t)(f.api.GetGroup(f.t.Context(), &pb.GetGroupRequest{Name: rpctest.Namespace + "/groups/" + id}))
}

func TestSignatures(t *testing.T) {
	master := &secret.Keyring{}
	if err := master.Set("a master key that is long enough for this"); err != nil {
		t.Fatal(err)
	}
	f := newFixture(t, func(cfg *rpctest.Config) {
		cfg.Auth, cfg.V1.Keys = rpc.Auth{Enabled: true, Cluster: "main", Keys: master}, master
	})
	admin := &x509.Certificate{NotAfter: time.Now().Add(time.Hour), URIs: []*url.URL{
		{Scheme: "as", Opaque: "grant:admin@*"},
	}}
	admin.Subject.CommonName = "alice"
	ctx := rpc.WithConnection(t.Context(), "127.0.0.1:1", &tls.ConnectionState{VerifiedChains: [][]*x509.Certificate{{admin}}})
	token := rpctest.OK[*pb.Token](t)(f.api.CreateToken(ctx, &pb.CreateTokenRequest{Token: &pb.Token{
		Description: "ci", AccessKey: true, Grants: []*pb.Grant{{Role: "viewer", Namespace: "default"}},
	}}))
	const list = "GET scaling_group?limit=5&scaling_group_name=a%2Bb"
	for _, otc := range []bool{false, true} {
		good := signer{keyID: token.GetAccessKeyId(), secret: token.GetSecretAccessKey(), otc: otc}
		f.check(good.request(list), 200, "'total_number':0")
		f.check(good.request("GET scaling_lifecycle_hook/web/a%20%3C"), 404, "AS.2007")
		f.check(good.request("POST scaling_group {'scaling_group_name':'web'}"), 403, "AS.0011")
		f.check(signer{good.keyID, "wrong", otc, 0}.request(list), 401, "AS.0006", "does not match")
		f.check(signer{"ASUNKNOWN", good.secret, otc, 0}.request(list), 401, "AS.0006", "unknown")
		f.check(signer{good.keyID, good.secret, otc, 16 * time.Minute}.request(list), 401, "AS.0006", "15 minutes")
		for message, change := range map[string]func(*http.Request){
			"signature does":        func(r *http.Request) { r.URL.RawQuery = "limit=6" },
			"does not match":        func(r *http.Request) { r.URL.Path += "/web" },
			"match the request":     func(r *http.Request) { r.Body = good.request(list + " {}").Body },
			"temporary credentials": func(r *http.Request) { r.Header.Set("X-Security-Token", "t") },
			"X-Sdk-Date":            func(r *http.Request) { r.Header.Del("X-Sdk-Date") },
			"Authorization header":  func(r *http.Request) { r.Header.Del("Authorization") },
			"the credential must":   func(r *http.Request) { r.Header.Set("Authorization", scheme+" Credential=KEY/20200101") },
		} {
			r := good.request(list)
			change(r)
			f.check(r, 401, "AS.0006", message)
		}
	}
}

func TestIdentityServiceNamesThisServer(t *testing.T) {
	f := newFixture(t)
	f.want("GET /v3/projects?name=eu-de_shop", 200, "{'enabled':true,'id':'default','name':'eu-de_shop'}")
	f.want("GET /v3/projects", 200, "'name':'default'")
	f.want("GET /v3/auth/catalog", 200, "'type':'asv1'",
		"{'interface':'public','region':'eu-nl','url':'http://example.com/autoscaling-api/v1/default'}")
	r := signer{keyID: "KEY"}.request("GET /v3/auth/catalog")
	r.Header.Set("X-Forwarded-Proto", "https")
	f.check(r, 200, "https://example.com/", "!http://")
}

func TestRefusalsChangeNothing(t *testing.T) {
	f := newFixture(t).withWeb(1)
	const (
		config    = "POST scaling_configuration {'scaling_configuration_name':'c','instance_config':{'imageRef':'v1',"
		policy    = "POST scaling_policy {'scaling_group_id':'web','scaling_policy_name':'p','scaling_policy_type':"
		recurring = policy + "'RECURRENCE','scheduled_policy':{'launch_time':'08:00',"
		instances = "POST scaling_group_instance/web/action {'instances_id':['i-1'],"
		hook      = "POST scaling_lifecycle_hook/web {'lifecycle_hook_name':"
	)
	before := f.Index
	for _, c := range []struct {
		request    string
		status     int
		code, text string
	}{
		{"GET quotas", 404, "AS.0007", "not supported"},
		{"PATCH scaling_group/web", 404, "AS.0007", "not supported"},
		{"GET scaling_group/nope", 404, "AS.2007", "nope"},
		{"GET scaling_group/NO_ID", 404, "AS.2007", "NO_ID"},
		{"GET scaling_group_instance/-/list", 404, "AS.2007", ""},
		{"GET scaling_policy/nope/list", 404, "AS.2007", "nope"},
		{"GET scaling_configuration/nope", 404, "AS.1004", "nope"},
		{"DELETE scaling_group_instance/i-00000000000000fff", 404, "AS.4006", "fff"},
		{"GET scaling_policy/web.nope", 404, "AS.0007", "nope"},
		{"GET scaling_lifecycle_hook/web/nope", 404, "AS.0007", "nope"},
		{"DELETE scaling_configuration/base", 400, "AS.1006", "web"},
		{"DELETE scaling_group/web?force_delete=maybe", 400, "AS.0022", "force_delete"},
		{"GET scaling_group?colour=red", 400, "AS.0022", "colour is not supported"},
		{"GET scaling_group?limit=101", 400, "AS.0022", "limit"},
		{"GET scaling_group?start_number=-1", 400, "AS.0022", "start_number"},
		{"GET scaling_group?scaling_group_status=ON", 400, "AS.0022", "scaling_group_status"},
		{"GET scaling_group_instance/web/list?life_cycle_state=UP", 400, "AS.0022", "life_cycle_state"},
		{"GET v2/scaling_activity_log/web?type=NORMAL,ODD", 400, "AS.0022", "ODD"},
		{"POST scaling_group [", 400, "AS.0022", "JSON"},
		{"POST scaling_group {}", 400, "AS.0022", "scaling_group_name is required"},
		{"POST scaling_group {'scaling_group_name':'web'}", 400, "AS.0022", "web"},
		{"PUT scaling_group/web {'scaling_group_id':'other'}", 400, "AS.0022", "must be sent once"},
		{"PUT scaling_group/web {'notifications':['EMAIL']}", 400, "AS.0022", "notifications"},
		{"PUT scaling_group/web {'desire_instance_number':6}", 400, "AS.2005", "6"},
		{"PUT scaling_group/web {'desire_instance_number':1,'min_instance_number':2}", 400, "AS.2005", "min_instance_number 2"},
		{"PUT scaling_group/web {'instance_terminate_policy':'ANY'}", 400, "AS.0022", "instance_terminate_policy"},
		{"PUT scaling_group/web {'lb_listener_id':'a','lbaas_listeners':[{'pool_id':'b'}]}", 400, "AS.0022", "lb_listener_id"},
		{"POST scaling_group/web/action {'action':'stop'}", 400, "AS.0022", "action"},
		{"POST scaling_group_tag/web/tags/action {'action':'set','tags':[]}", 400, "AS.0022", "action"},
		{config + "'market_type':'spot'}}", 400, "AS.0022", "market_type"},
		{config + "'instance_id':'i-1'}}", 400, "AS.0022", "instance_id"},
		{config + "'metadata':{'admin_pass':'x'}}}", 400, "AS.0022", "metadata"},
		{config + "'personality':[{'path':'/a'}]}}", 400, "AS.0022", "personality"},
		{config + "'flavorRef':'a,b'}}", 400, "AS.0022", "one flavor"},
		{config + "'user_data':'H4sIAAAA'}}", 400, "AS.0022", "user_data"},
		{config + "'disk':[{'disk_type':'SWAP'}]}}", 400, "AS.0022", "disk_type"},
		{config + "'disk':[{'disk_type':'SYS','metadata':{'__system__encrypted':'1'}}]}}", 400, "AS.0022", "disk.1.metadata"},
		{"PUT scaling_configuration/base {}", 400, "AS.0022", "imageRef"},
		{"POST scaling_configurations {'scaling_configuration_id':[]}", 400, "AS.0022", "1 to 50"},
		{instances + "'action':'STOP'}", 400, "AS.0022", "action"},
		{instances + "'action':'PROTECT','instance_delete':'yes'}", 400, "AS.0022", "instance_delete"},
		{instances + "'action':'REMOVE','instance_append':'yes'}", 400, "AS.0022", "instance_append"},
		{hook + "'list','lifecycle_hook_type':'INSTANCE_LAUNCHING'}", 400, "AS.0022", "lifecycle_hook_name"},
		{hook + "'h'}", 400, "AS.0022", "lifecycle_hook_type"},
		{"PUT scaling_instance_hook/web/callback {'lifecycle_action_result':'CONTINUE'}", 400, "AS.0022", "lifecycle_action_key"},
		{"PUT scaling_instance_hook/web/callback {'lifecycle_action_key':'k'}", 400, "AS.0022", "lifecycle_action_result"},
		{policy + "'INTERVAL_ALARM'}", 400, "AS.0022", "scaling_policy_type"},
		{policy + "'ALARM'}", 400, "AS.0022", "alarm_id"},
		{policy + "'SCHEDULED'}", 400, "AS.0022", "scheduled_policy"},
		{policy + "'SCHEDULED','scheduled_policy':{'launch_time':'08:00'}}", 400, "AS.0022", "launch_time"},
		{policy + "'ALARM','alarm_id':'a','scaling_policy_action':{'size':1,'percentage':1}}", 400, "AS.0022", "one number"},
		{policy + "'ALARM','alarm_id':'a','scaling_policy_action':{'limits':5}}", 400, "AS.0022", "limits"},
		{recurring + "'recurrence_type':''}}", 400, "AS.0022", "recurrence_type"},
		{recurring + "'recurrence_type':'Weekly','recurrence_value':'0'}}", 400, "AS.0022", "recurrence_value"},
		{recurring + "'recurrence_type':'Daily','recurrence_value':'2'}}", 400, "AS.0022", "recurrence_value"},
		{"POST v2/scaling_policy {'scaling_resource_id':'b','scaling_resource_type':'BANDWIDTH'}", 400, "AS.0022", "SCALING_GROUP"},
		{"POST scaling_policies/action {'scaling_policy_id':['web.p'],'action':'delete','delete_alarm':'yes'}", 400, "AS.0022", "delete_alarm"},
		{"POST scaling-groups/web/scheduled-tasks {'name':'t'}", 400, "AS.0022", "required"},
	} {
		t.Run(c.request, func(t *testing.T) {
			f.t = t
			f.want(c.request, c.status, "{'error':{'code':'"+c.code+"'", c.text)
		})
	}
	if f.Index != before {
		t.Errorf("refused requests wrote %d entries", f.Index-before)
	}
}

func TestErrorsOfTheService(t *testing.T) {
	f := newFixture(t).withWeb(0)
	for reason, want := range map[autoscaling.Reason]struct {
		status int
		code   string
	}{
		autoscaling.NoLeader: {503, "AS.0001"}, autoscaling.OutcomeUnknown: {500, "AS.0001"}, autoscaling.LimitExceeded: {400, "AS.2023"},
	} {
		f.Broken.Store(new(error(autoscaling.Errorf(reason, "it is broken"))))
		f.want("POST scaling_group/web/action {'action':'pause'}", want.status, want.code)
	}
}

// FuzzRequest fills in a route and sends a query and a body. No request may make the service fail.
func FuzzRequest(fz *testing.F) {
	routes := slices.Sorted(maps.Keys(Dialect().Operations))
	for i := range routes {
		fz.Add(uint8(i), "web", "", `{"action":"pause","instances_id":["i-1"]}`)
		fz.Add(uint8(i), "web.up", "limit=1", "")
		fz.Add(uint8(i), "-", "", `{"scaling_group_name":"a","lbaas_listeners":[{"pool_id":"web"}],"tags":[{"key":"\u0000"}]}`)
		fz.Add(uint8(i), "\xff", "a.b=1", `{"a":{"b":1},"scheduled_policy":{"launch_time":"1:00","recurrence_type":"DAILY"}}`)
		fz.Add(uint8(i), "\xff", "", "")
	}
	parameter := regexp.MustCompile(`\{\w+\}`)
	f := newFixture(fz).withWeb(1) // shared, since starting a node takes far longer than a request
	f.want(createUp+once+"}", 200)
	fz.Fuzz(func(t *testing.T, route uint8, id, query, body string) {
		method, path, _ := strings.Cut(routes[int(route)%len(routes)], " ")
		r := signer{keyID: "KEY"}.request(method + " / " + body)
		r.URL = &url.URL{Path: parameter.ReplaceAllLiteralString(path, id), RawQuery: query}
		w := httptest.NewRecorder()
		if f.handler.ServeHTTP(w, r); w.Code >= http.StatusInternalServerError {
			t.Errorf("%s %s: %d %s", method, r.URL, w.Code, w.Body)
		}
	})
}
