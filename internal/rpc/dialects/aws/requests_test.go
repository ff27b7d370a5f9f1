package aws

import (
	"bytes"
	"compress/gzip"
	"encoding/xml"
	"fmt"
	"maps"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/asctl/as/internal/rpc/dialects"
	"github.com/asctl/as/internal/rpc/rpctest"
)

func gzipped(body string) string {
	var b bytes.Buffer
	w := gzip.NewWriter(&b)
	w.Write([]byte(body))
	w.Close()
	return b.String()
}

// A kilobyte of gzip can stand for a million values.
func TestBodiesAreDecodedOnlyAfterAuthentication(t *testing.T) {
	f := newFixture(t, func(c *rpctest.Config) { c.Auth.Enabled = true })
	for _, r := range []*http.Request{
		signedRequest("monitoring", "/", "not gzip", "Content-Encoding", "gzip"),
		signedRequest("monitoring", "/", "Action=PutMetricData&A=1&A=2"),
		signedRequest("monitoring", "/", "not JSON", "X-Amz-Target", jsonTarget+"PutMetricData"),
		signedRequest("monitoring", cborPath+"PutMetricData", "not CBOR"),
	} {
		if status, body := f.serve(r); status != http.StatusForbidden || !strings.Contains(body, "InvalidClientTokenId") {
			t.Errorf("%d %s", status, body)
		}
	}
}

func TestAFormHasOneActionAndMayBeCompressed(t *testing.T) {
	f := newFixture(t)
	_, body := f.serve(signedRequest("sts", "/", gzipped("Action=GetCallerIdentity"), "Content-Encoding", "gzip"))
	f.wantParts(body, "<GetCallerIdentityResult>")
	f.refused("ValidationError", "Action must be sent once", "sts", "GetCallerIdentity", "Action=Other")
}

func TestAWriteThatNeedsMoreThanTheServersHaveSaysWhy(t *testing.T) {
	create := []string{"LaunchConfigurationName=a", "ImageId=b", "InstanceType=t3.micro"}
	f := newFixture(t)
	f.handler = dialects.NewHandler(f.Nodes[0].Server, dialects.Config{Enabled: []string{"aws"}}, Dialect())
	f.refused("ValidationError", "dialects.compute", "autoscaling", "CreateLaunchConfiguration", create...)
	g := newGroupFixture(t)
	g.create("web")
	g.handler = dialects.NewHandler(g.Nodes[0].Server, dialects.Config{Enabled: []string{"aws"}}, Dialect())
	g.refused("ValidationError", "provider", "autoscaling", "AttachLoadBalancers", groupWeb, "LoadBalancerNames.member.1=web")
}

// answers checks that a request gets a response of its protocol, and no error of the server.
func (f *fixture) answers(r *http.Request, what string) string {
	f.t.Helper()
	defer func() {
		if p := recover(); p != nil {
			f.t.Errorf("%s: panic: %v", what, p)
		}
	}()
	status, body := f.serve(r)
	if status >= http.StatusInternalServerError || protocolOf(r) == formProtocol && xml.Unmarshal([]byte(body), new(struct{})) != nil {
		f.t.Errorf("%s: %d %s", what, status, body)
	}
	return body
}

func TestNoValueOfAMemberBreaksAnOperation(t *testing.T) {
	f, operations := newGroupFixture(t), Dialect().Operations
	instance := f.serving("web", 1)[0]
	missing := regexp.MustCompile(`^(\S+) (is required|must be a (?:list|structure|whole|finite|time)|must be true)`)
	// Operations that remove something come last, so that the others find it.
	removes := regexp.MustCompile(`/(Delete|Detach|Terminate)`)
	names := slices.Sorted(maps.Keys(operations))
	names = append(slices.DeleteFunc(slices.Clone(names), removes.MatchString),
		slices.DeleteFunc(names, func(name string) bool { return !removes.MatchString(name) })...)
	for _, name := range names {
		service, action, _ := strings.Cut(name, "/")
		send := func(members map[string]string) string {
			var form []string
			for member, value := range members {
				form = append(form, member+"="+value)
			}
			return xmlText(f.answers(signedRequest(service, "/", formBody(action, form...)), fmt.Sprint(name, form)), "Message")
		}
		required := map[string]string{}
		for range 20 { // the refusals tell what the operation needs
			m := missing.FindStringSubmatch(send(required))
			if m == nil {
				break
			}
			switch delete(required, m[1]); {
			case m[1] == "InstanceId":
				required[m[1]] = instance
			case m[1] == "InstanceIds":
				required[m[1]+".1"] = instance
			case m[2] == "is required":
				required[m[1]] = "web"
			case m[2] == "must be true":
				required[m[1]] = "true"
			case m[2] == "must be a list" || m[2] == "must be a structure":
				required[m[1]] = "{}"
			default:
				required[m[1]] = "1"
			}
		}
		acting, _ := operations[name].Members(dialects.Style{})
		for _, member := range acting {
			for _, value := range []string{"{}", "[null]", "[{}]", `[""]`, "-1", "a/../<b"} {
				members := maps.Clone(required)
				delete(members, member+".1")
				members[member] = value
				send(members)
			}
		}
	}
}

func FuzzRequests(f *testing.F) {
	f.Add("autoscaling", "", "Action=CreateLaunchConfiguration&LaunchConfigurationName=a&ImageId=b&InstanceType=t3.micro")
	f.Add("autoscaling", "", "Action=CreateAutoScalingGroup&AutoScalingGroupName=a&LaunchConfigurationName=a&MinSize=0&MaxSize=1")
	f.Add("autoscaling", "", "Action=DescribeAutoScalingGroups&Filters.member.1.Name=tag-key&Filters.member.1.Values.member.1=a")
	f.Add("ec2", "", "Action=CreateLaunchTemplate&LaunchTemplateName=t&LaunchTemplateData.ImageId=b&ClientToken=c")
	f.Add("monitoring", "PutMetricData", `{"Namespace":"n","MetricData":[{"MetricName":"m","Value":1}]}`)
	f.Add("monitoring", "DescribeAlarms", "\xa1\x6aAlarmNames\x81\x61a")
	plain := regexp.MustCompile(`^\w*$`)
	f.Fuzz(func(t *testing.T, service, action, body string) {
		if !plain.MatchString(service + action) {
			t.Skip()
		}
		node := newFixture(t)
		node.answers(signedRequest(service, "/", body), "form")
		node.answers(signedRequest(service, "/", body, "X-Amz-Target", jsonTarget+action), "JSON")
		node.answers(signedRequest(service, cborPath+action, body), "CBOR")
	})
}
