// Package aws is the dialect of EC2 Auto Scaling, with those parts of EC2, Elastic Load Balancing, CloudWatch, IAM and
// STS that its clients need.
package aws

import (
	"bytes"
	"context"
	"encoding/json"
	"net/http"
	"strings"
	"time"

	"github.com/fxamacker/cbor/v2"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/rpc/dialects"
)

// The marks of CloudWatch's two newer protocols.
const (
	cborPath   = "/service/GraniteServiceVersion20100801/operation/"
	jsonTarget = "GraniteServiceVersion20100801."
)

type (
	call  = dialects.Call
	none  = dialects.None
	table = map[string]dialects.Operation
	// emptyResult is the response of an operation whose XML has a Result element without members.
	emptyResult struct{}
)

// Dialect returns the dialect. Its operations are named SERVICE/ACTION.
func Dialect() *dialects.Dialect {
	operations := table{}
	for service, tables := range map[string][]table{
		"autoscaling":          {groupOperations(), launchConfigurationOperations(), policyOperations()},
		"ec2":                  {ec2Operations()},
		"elasticloadbalancing": {balancerOperations()},
		"iam":                  {{"GetInstanceProfile": dialects.Op(getInstanceProfile)}},
		"monitoring":           {monitoringOperations()},
		"sts":                  {{"GetCallerIdentity": dialects.Op(getCallerIdentity)}},
	} {
		for _, t := range tables {
			for action, op := range t {
				operations[service+"/"+action] = op
			}
		}
	}
	return &dialects.Dialect{
		Name: "aws", Operations: operations, Claims: claims, Fail: fail,
		Serve: func(ctx context.Context, c *call) (dialects.Response, error) { return serve(ctx, c, operations) },
	}
}

func claims(r *http.Request) bool {
	return protocolOf(r) != formProtocol || r.URL.Path == "/" &&
		(strings.HasPrefix(r.Header.Get("Authorization"), "AWS4-") || r.URL.Query().Has("X-Amz-Signature"))
}

type protocol int

const (
	formProtocol protocol = iota // responses are XML
	jsonProtocol
	cborProtocol
)

func protocolOf(r *http.Request) protocol {
	switch {
	case strings.HasPrefix(r.URL.Path, cborPath):
		return cborProtocol
	case r.URL.Path == "/" && strings.HasPrefix(r.Header.Get("X-Amz-Target"), jsonTarget):
		return jsonProtocol
	}
	return formProtocol
}

func serve(ctx context.Context, c *call, operations table) (dialects.Response, error) {
	signed, err := readCredential(c)
	if err != nil {
		return dialects.Response{}, err
	}
	if err := c.Authenticate(ctx, signed.signature(c, signed.service+"/"+actionOf(c))); err != nil {
		return dialects.Response{}, err
	}
	members, err := readMembers(c)
	if err != nil {
		return dialects.Response{}, err
	}
	action := actionOf(c)
	op, ok := operations[signed.service+"/"+action]
	if !ok {
		return dialects.Response{}, dialects.Errorf(dialects.Unsupported, "%.100q of %.40q is not supported", action, signed.service)
	}
	c.Region = signed.region
	out, err := op.Run(ctx, c, dialects.Style{}, members)
	// A request for what is the case already has succeeded.
	if err := dialects.Unless(err, autoscaling.NoChange); err != nil {
		return dialects.Response{}, err
	}
	if protocolOf(c.Request) != formProtocol {
		return structured(c, http.StatusOK, out), nil
	}
	var b bytes.Buffer
	b.WriteString("<" + action + "Response>")
	if signed.service == "ec2" {
		b.WriteString("<requestId>" + c.RequestID + "</requestId>")
		dialects.Style{Case: dialects.LowerCamelCase, Item: "item"}.WriteXML(&b, out)
	} else {
		if op.HasResult() {
			b.WriteString("<" + action + "Result>")
			dialects.Style{Item: "member"}.WriteXML(&b, out)
			b.WriteString("</" + action + "Result>")
		}
		b.WriteString("<ResponseMetadata><RequestId>" + c.RequestID + "</RequestId></ResponseMetadata>")
	}
	b.WriteString("</" + action + "Response>")
	return xmlResponse(c, http.StatusOK, &b), nil
}

// actionOf returns the action without decoding the members. That of a compressed form is "" until the request is verified.
func actionOf(c *call) string {
	r := c.Request
	switch protocolOf(r) {
	case cborProtocol:
		return strings.TrimPrefix(r.URL.Path, cborPath)
	case jsonProtocol:
		return strings.TrimPrefix(r.Header.Get("X-Amz-Target"), jsonTarget)
	}
	body, _ := c.Body() // readMembers reports the error
	for parameter := range strings.SplitSeq(r.URL.RawQuery+"&"+string(body), "&") {
		if action, ok := strings.CutPrefix(parameter, "Action="); ok {
			return action
		}
	}
	return ""
}

// readMembers decodes a verified request. Its members may take a hundred times the memory of its body.
func readMembers(c *call) (dialects.Members, error) {
	r := c.Request
	body, err := c.Body()
	if err != nil {
		return nil, err
	}
	if r.Method != http.MethodPost && (r.Method != http.MethodGet || protocolOf(r) != formProtocol) {
		return nil, dialects.Errorf(dialects.Unsupported, "the method %.20q is not supported; use POST", r.Method)
	}
	switch protocolOf(r) {
	case cborProtocol:
		return dialects.CBORMembers(body)
	case jsonProtocol:
		return dialects.JSONMembers(body)
	}
	values, err := dialects.ParseForm(r.URL.RawQuery + "&" + string(body))
	if err != nil {
		return nil, err
	}
	if len(values["Action"]) > 1 { // the signature does not cover their order in a query
		return nil, dialects.Refuse("Action", "must be sent once")
	}
	values.Del("Action")
	values.Del("Version")
	return dialects.FormMembers(values)
}

func xmlResponse(c *call, status int, b *bytes.Buffer) dialects.Response {
	c.Header.Set("X-Amzn-Requestid", c.RequestID)
	return dialects.Response{Status: status, ContentType: "text/xml", Body: b.Bytes()}
}

// structured returns a response in JSON or CBOR. Both have times as seconds since 1970.
func structured(c *call, status int, out any) dialects.Response {
	c.Header.Set("X-Amzn-Requestid", c.RequestID)
	seconds := func(t time.Time) any { return float64(t.UnixMilli()) / 1000 }
	if protocolOf(c.Request) == jsonProtocol {
		body, _ := json.Marshal(dialects.Style{Time: seconds}.Members(out)) // the state has no numbers that JSON lacks
		return dialects.Response{Status: status, ContentType: "application/x-amz-json-1.0", Body: body}
	}
	const epochTag = 1
	tagged := func(t time.Time) any { return cbor.Tag{Number: epochTag, Content: seconds(t)} }
	body, _ := cbor.Marshal(dialects.Style{Time: tagged}.Members(out))
	c.Header.Set("Smithy-Protocol", "rpc-v2-cbor")
	return dialects.Response{Status: status, ContentType: "application/cbor", Body: body}
}

// arn returns the ARN of a resource of a service.
func arn(c *call, service, resource string) string {
	return "arn:aws:" + service + ":" + c.Region + ":" + dialects.Account + ":" + resource
}

type callerIdentity struct{ Account, Arn, UserId string }

func getCallerIdentity(_ context.Context, c *call, _ none) (callerIdentity, error) {
	user := "anonymous"
	if c.HasAccessControl() {
		user = "as_" + c.Key.TokenID
	}
	return callerIdentity{Account: dialects.Account, Arn: "arn:aws:iam::" + dialects.Account + ":user/" + user, UserId: user}, nil
}
