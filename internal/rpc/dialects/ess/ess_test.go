package ess

import (
	"context"
	"crypto/hmac"
	"crypto/sha1"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"
	"uuid"

	"google.golang.org/protobuf/types/known/fieldmaskpb"

	"github.com/asctl/as/internal/rpc/dialects"
	"github.com/asctl/as/internal/rpc/rpctest"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

const (
	web       = "ScalingGroupId=asg-web"
	ariPrefix = "ari:acs:ess:cn-hangzhou:000000000000:scalingrule/"
)

// fixture is one node that serves the dialect without access control.
type fixture struct {
	*rpctest.Cluster
	t       testing.TB
	api     rpctest.Clients // the native API
	handler *dialects.Handler
	version string
}

func newFixture(t testing.TB) *fixture {
	c := rpctest.Start(t, 1)
	config := dialects.Config{
		Enabled: []string{"ess"}, Compute: "sim", Balancer: "edge", AccessList: "files",
		Aliases: map[string]string{"vsw-a": "a", "vsw-a2": "a", "vsw-b": "b", "lb-1": "web", "rsp-1": "edge/web", "rm-1": "web"},
	}
	f := &fixture{c, t, c.Nodes[0].Clients(), dialects.NewHandler(c.Nodes[0].Server, config, Dialect()), version2022}
	rpctest.OK[*pb.Configuration](t)(f.api.CreateConfiguration(t.Context(), &pb.CreateConfigurationRequest{
		Parent: rpctest.Namespace, ConfigurationId: "m-base", Configuration: rpctest.SimConfiguration(),
	}))
	return f
}

// enabled returns a fixture with the enabled group "web", of at most 5 instances, and its configuration's id.
func enabled(t testing.TB, members ...string) (f *fixture, configuration string) {
	f = newFixture(t)
	f.ok("CreateScalingGroup", append(members, "ScalingGroupName=web", "MinSize=0", "MaxSize=5")...)
	configuration = f.ok("CreateScalingConfiguration", web, "ScalingConfigurationName=v1", "ImageId=m-base")["ScalingConfigurationId"]
	f.ok("EnableScalingGroup", web, "ActiveScalingConfigurationId="+configuration)
	return f, configuration
}

// parameters returns those of a request. Each member is NAME=VALUE, not escaped.
func parameters(members []string) url.Values {
	values := url.Values{"RegionId": {"cn-hangzhou"}}
	for _, member := range members {
		name, value, _ := strings.Cut(member, "=")
		values.Set(name, value)
	}
	return values
}

// signedV1 returns a form with a signature of version 1. The members replace the common parameters.
func signedV1(version, action string, members ...string) *http.Request {
	values := parameters(append([]string{
		"Action=" + action, "Version=" + version, "AccessKeyId=KEY", "SignatureMethod=HMAC-SHA1", "SignatureVersion=1.0", "Format=JSON",
		"SignatureNonce=" + uuid.New().String(), "Timestamp=" + time.Now().UTC().Format(time.RFC3339),
	}, members...))
	mac := hmac.New(sha1.New, []byte("secret&"))
	mac.Write([]byte("POST&%2F&" + url.QueryEscape(strings.ReplaceAll(values.Encode(), "+", "%20"))))
	values.Set("Signature", base64.StdEncoding.EncodeToString(mac.Sum(nil)))
	r := httptest.NewRequest(http.MethodPost, "/", strings.NewReader(values.Encode()))
	r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	return r
}

// signedV3 returns a request with a signature of version 3.
func signedV3(version, action string, members ...string) *http.Request {
	query := strings.ReplaceAll(parameters(members).Encode(), "+", "%20")
	r := httptest.NewRequest(http.MethodPost, "/?"+query, nil)
	headers := map[string]string{
		"host": r.Host, "x-acs-action": action, "x-acs-version": version, "x-acs-signature-nonce": uuid.New().String(),
		"x-acs-date": time.Now().UTC().Format(time.RFC3339),
	}
	names, lines := slices.Sorted(maps.Keys(headers)), ""
	for _, name := range names {
		r.Header.Set(name, headers[name])
		lines += name + ":" + headers[name] + "\n"
	}
	signed := strings.Join(names, ";")
	signature := dialects.Sign("secret", nil, scheme+"\n"+dialects.Hash("POST", "/", query, lines, signed, dialects.Hash("")))
	r.Header.Set("Authorization", scheme+" Credential=KEY,SignedHeaders="+signed+",Signature="+signature)
	return r
}

// reply has the values of a response by paths such as ScalingGroups.0.MinSize, and the length of each list as PATH.#.
type reply map[string]string

func (r reply) add(path string, value any) {
	switch v := value.(type) {
	case map[string]any:
		for name, member := range v {
			r.add(path+"."+name, member)
		}
	case []any:
		r.add(path+".#", len(v))
		for i, item := range v {
			r.add(fmt.Sprint(path, ".", i), item)
		}
	default:
		r[path[1:]] = fmt.Sprint(v)
	}
}

func (f *fixture) serve(r *http.Request) reply {
	f.t.Helper()
	w := httptest.NewRecorder()
	f.handler.ServeHTTP(w, r)
	var body map[string]any
	if err := json.Unmarshal(w.Body.Bytes(), &body); err != nil || body["RequestId"] == nil {
		f.t.Fatalf("%d %s: %v", w.Code, w.Body, err)
	}
	out := reply{"status": fmt.Sprint(w.Code)}
	out.add("", body)
	return out
}

func (f *fixture) send(action string, members ...string) reply {
	f.t.Helper()
	if f.version == version2014 {
		return f.serve(signedV1(f.version, action, members...))
	}
	return f.serve(signedV3(f.version, action, members...))
}

func (f *fixture) ok(action string, members ...string) reply {
	f.t.Helper()
	r := f.send(action, members...)
	if r["status"] != "200" {
		f.t.Fatalf("%s %q: %v", action, members, r)
	}
	return r
}

// refused checks that a request fails with the code, and with a message that contains the text.
func (f *fixture) refused(code, text, action string, members ...string) {
	f.t.Helper()
	if r := f.send(action, members...); r["status"] == "200" || r["Code"] != code || !strings.Contains(r["Message"], text) {
		f.t.Errorf("%s %q: %v\nwant %s with %q", action, members, r, code, text)
	}
}

// want checks the values below a path. Each is PATH=VALUE, or PATH alone if it must be absent.
func (f *fixture) want(r reply, prefix string, values ...string) {
	f.t.Helper()
	for _, v := range values {
		path, value, present := strings.Cut(v, "=")
		if got, has := r[prefix+path]; got != value || has != present {
			f.t.Errorf("%s%s is %q (present: %t), want %s", prefix, path, got, has, v)
		}
	}
}

func (f *fixture) group() *pb.Group {
	f.t.Helper()
	return rpctest.OK[*pb.Group](f.t)(f.api.GetGroup(f.t.Context(), &pb.GetGroupRequest{Name: rpctest.Web}))
}

func mask(paths ...string) *fieldmaskpb.FieldMask { return &fieldmaskpb.FieldMask{Paths: paths} }

// settle lets the service act until nothing moves.
func (f *fixture) settle() {
	for range 3 {
		f.Decide()
		f.Drive()
	}
}

// launch adds instances to the group "web", and returns the ids of all that it has.
func (f *fixture) launch(n int) (ids []string) {
	f.t.Helper()
	f.ok("ScaleWithAdjustment", web, "AdjustmentType=QuantityChangeInCapacity", fmt.Sprint("AdjustmentValue=", n))
	f.settle()
	r := f.ok("DescribeScalingInstances", web)
	for i := 0; r[fmt.Sprintf("ScalingInstances.%d.InstanceId", i)] != ""; i++ {
		ids = append(ids, r[fmt.Sprintf("ScalingInstances.%d.InstanceId", i)])
	}
	return ids
}

func TestSignaturesMatchOnlyTheirSecretAndRequest(t *testing.T) {
	f := newFixture(t)
	var matches func(string) bool
	probe := Dialect()
	probe.Serve = func(_ context.Context, c *call) (dialects.Response, error) {
		r, err := readRequest(c)
		matches = r.Matches
		return respond(c, http.StatusOK, dialects.Members{}), err
	}
	f.handler = dialects.NewHandler(f.Nodes[0].Server, dialects.Config{Enabled: []string{"ess"}}, probe)
	for _, sign := range []func(string, string, ...string) *http.Request{signedV1, signedV3} {
		const name = `ScalingGroupName=<a & "b"> *~+é`
		f.serve(sign(version2022, "DescribeScalingGroups", name))
		if !matches("secret") || matches("other") {
			t.Error("the signature does not match its secret alone")
		}
		changed := sign(version2022, "DescribeScalingGroups", name)
		changed.URL.RawQuery += "&PageSize=1"
		if f.serve(changed); matches("secret") {
			t.Error("the signature matches a changed request")
		}
	}
}

func TestMalformedRequestsGetTheCloudsErrors(t *testing.T) {
	f := newFixture(t)
	const action = "DescribeScalingGroups"
	with := func(r *http.Request, header, value string) *http.Request { r.Header.Add(header, value); return r }
	get := signedV3(version2022, action)
	get.Method = http.MethodGet
	for _, test := range []struct {
		request      *http.Request
		status, code string
	}{
		{get, "400", "UnsupportedHTTPMethod"},
		{signedV1("2014-05-26", action), "400", "InvalidVersion"},
		{signedV1(version2014, "DescribeRegions"), "400", "UnsupportedOperation"},
		{signedV1(version2014, action, "Format=XML"), "400", "InvalidParameter"},
		{signedV1(version2014, action, "SignatureMethod=HMAC-MD5"), "400", "IncompleteSignature"},
		{signedV1(version2014, action, "SignatureNonce="), "400", "IncompleteSignature"},
		{signedV1(version2014, action, "Timestamp=now"), "400", "InvalidTimeStamp.Format"},
		{signedV1(version2014, action, "PageSize=101"), "400", "InvalidParameter"},
		{signedV1(version2014, action, "PageNumber=-1"), "400", "InvalidParameter"},
		{signedV1(version2014, "DisableScalingGroup", "ScalingGroupId=asg--"), "404", "InvalidScalingGroupId.NotFound"},
		{with(signedV3(version2022, action), "X-Acs-Unsigned", "1"), "400", "IncompleteSignature"},
		{with(signedV3(version2022, action), "X-Acs-Action", "DeleteScalingGroup"), "400", "UnsupportedOperation"},
		{with(signedV3(version2022, action), "Origin", "https://example.com"), "403", "Forbidden"},
		{with(signedV1(version2014, action), "X-Acs-Action", "DeleteScalingGroup"), "200", ""}, // the header is not signed
	} {
		if r := f.serve(test.request); r["status"] != test.status || r["Code"] != test.code {
			t.Errorf("%v, want %s %s", r, test.status, test.code)
		}
	}
	f.Lead(nil)
	f.want(f.send(action), "", "status=503", "Code=ServiceUnavailable")
}

func TestRetriesAndReplaysChangeNothingTwice(t *testing.T) {
	f, _ := enabled(t)
	add := []string{web, "AdjustmentType=QuantityChangeInCapacity", "AdjustmentValue=1"}
	for i, once := range []string{"ClientToken=once", "SignatureNonce=once"} {
		f.version = version2014
		first := f.ok("ScaleWithAdjustment", append(add, once)...)
		f.settle()
		f.want(f.ok("ScaleWithAdjustment", append(add, once)...), "", "ScalingActivityId="+first["ScalingActivityId"])
		if got := f.group().GetDesiredCapacity(); got != int32(i+1) {
			t.Errorf("desired is %d after two requests with %s", got, once)
		}
	}
	f.refused("IdempotentParameterMismatch", "", "ScaleWithAdjustment", append(add, "ClientToken=once", "AdjustmentValue=2")...)
	for _, name := range []string{"", "named"} {
		create := []string{"MinSize=0", "MaxSize=1", "ScalingGroupName=" + name, "ClientToken=group" + name}
		f.want(f.ok("CreateScalingGroup", create...), "", "ScalingGroupId="+f.ok("CreateScalingGroup", create...)["ScalingGroupId"])
	}
	f.want(f.ok("DescribeScalingGroups"), "", "TotalCount=3")

	remove := []string{"ScalingGroupId=asg-named", "SignatureNonce=remove"}
	f.ok("DeleteScalingGroup", remove...)
	f.ok("CreateScalingGroup", "MinSize=0", "MaxSize=1", "ScalingGroupName=named")
	f.ok("CreateScalingConfiguration", remove[0], "ImageId=m-base")
	f.ok("DeleteScalingGroup", remove...)
	f.want(f.ok("DescribeScalingConfigurations", remove[0]), "", "TotalCount=1")
}

func FuzzRequests(f *testing.F) {
	actions := slices.Sorted(maps.Keys(Dialect().Operations))
	for i, action := range actions {
		acting, _ := Dialect().Operations[action].Members(dialects.Style{})
		var required []string
		for _, member := range []string{web, "ScalingRuleId=asr-web.up", "ScalingRuleAri=" + ariPrefix + "asr-web.up", "MinSize=0", "MaxSize=3"} {
			if name, _, _ := strings.Cut(member, "="); slices.Contains(acting, name) {
				required = append(required, member)
			}
		}
		f.Add(uint8(i), true, strings.Join(required, "&"))
		for _, value := range []string{"=1", `=["a"]`, ".1.Key=x"} {
			f.Add(uint8(i), false, strings.Join(append(required, acting[len(acting)-1]+value), "&"))
		}
	}
	x, _ := enabled(f)
	x.ok("CreateScalingRule", web, "ScalingRuleName=up", "AdjustmentType=TotalCapacity", "AdjustmentValue=1")
	f.Fuzz(func(t *testing.T, action uint8, old bool, members string) {
		r := signedV3(version2022, actions[int(action)%len(actions)], strings.Split(members, "&")...)
		if old {
			r = signedV1(version2014, actions[int(action)%len(actions)], strings.Split(members, "&")...)
		}
		if got := (&fixture{t: t, handler: x.handler}).serve(r); got["status"] >= "500" || (got["status"] == "200") != (got["Code"] == "") {
			t.Fatal(got)
		}
	})
}
