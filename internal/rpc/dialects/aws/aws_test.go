package aws

import (
	"html"
	"net/http"
	"net/http/httptest"
	"net/url"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/rpc/dialects"
	"github.com/asctl/as/internal/rpc/rpctest"
)

// fixture is one node that serves the dialect without access control. Its platform has the provider
// "sim" and the pool "edge/web". Cluster.Drive moves the instances on.
type fixture struct {
	*rpctest.Cluster
	t       testing.TB
	api     rpctest.Clients // the native API
	handler *dialects.Handler
}

func newFixture(t testing.TB, configure ...func(*rpctest.Config)) *fixture {
	t.Helper()
	c := rpctest.Start(t, 1, configure...)
	config := dialects.Config{
		Enabled: []string{"aws"}, Compute: "sim", Balancer: "edge", AccessList: "files",
		Aliases: map[string]string{"us-east-1a": "a", "us-east-1b": "b", "subnet-0a": "a", "subnet-0b": "b", "front": "web"},
	}
	return &fixture{Cluster: c, t: t, api: c.Nodes[0].Clients(), handler: dialects.NewHandler(c.Nodes[0].Server, config, Dialect())}
}

// signedRequest returns a POST with Signature Version 4. Further headers are given as keys and values, in the order of
// the alphabet; they are signed if they begin with x-amz-.
func signedRequest(service, path, body string, header ...string) *http.Request {
	return signedWith("KEY", "secret", service, path, body, header...)
}

func signedWith(keyID, secret, service, path, body string, header ...string) *http.Request {
	now := time.Now().UTC().Format("20060102T150405Z")
	r := httptest.NewRequest(http.MethodPost, path, strings.NewReader(body))
	r.Host = rpctest.OwnHost
	r.Header.Set("X-Amz-Date", now)
	names, lines := "host;x-amz-date", "host:"+r.Host+"\nx-amz-date:"+now+"\n"
	for i := 0; i < len(header); i += 2 {
		r.Header.Set(header[i], header[i+1])
		if name := strings.ToLower(header[i]); strings.HasPrefix(name, "x-amz-") {
			names, lines = names+";"+name, lines+name+":"+header[i+1]+"\n"
		}
	}
	scope := []string{now[:8], "us-east-1", service, "aws4_request"}
	canonical := dialects.Hash(r.Method, path, "", lines, names, dialects.Hash(body))
	signature := dialects.Sign("AWS4"+secret, scope, strings.Join([]string{scheme, now, strings.Join(scope, "/"), canonical}, "\n"))
	r.Header.Set("Authorization", scheme+" Credential="+keyID+"/"+strings.Join(scope, "/")+", SignedHeaders="+names+", Signature="+signature)
	return r
}

// formBody returns the form of an action. Each member is NAME=VALUE, not escaped.
func formBody(action string, members ...string) string {
	values := url.Values{"Action": {action}}
	for _, member := range members {
		name, value, _ := strings.Cut(member, "=")
		values.Add(name, value)
	}
	return values.Encode()
}

func (f *fixture) serve(r *http.Request) (status int, body string) {
	w := httptest.NewRecorder()
	f.handler.ServeHTTP(w, r)
	return w.Code, w.Body.String()
}

// send sends a signed form. Each member is NAME=VALUE, not escaped.
func (f *fixture) send(service, action string, members ...string) (status int, body string) {
	return f.serve(signedRequest(service, "/", formBody(action, members...)))
}

// ok returns the body of a request that must succeed.
func (f *fixture) ok(service, action string, members ...string) string {
	f.t.Helper()
	status, body := f.send(service, action, members...)
	if status != http.StatusOK {
		f.t.Fatalf("%s %q: %d %s", action, members, status, body)
	}
	return body
}

// refused checks that a request fails with the code, and with a message that contains the text.
func (f *fixture) refused(code, text, service, action string, members ...string) {
	f.t.Helper()
	status, body := f.send(service, action, members...)
	if status == http.StatusOK || xmlText(body, "Code") != code || !strings.Contains(xmlText(body, "Message"), text) {
		f.t.Errorf("%s %q: %d %s\nwant %s with %q", action, members, status, body, code, text)
	}
}

// wantParts checks that a body contains each part, and lacks each that begins with "!".
func (f *fixture) wantParts(body string, parts ...string) {
	f.t.Helper()
	for _, part := range parts {
		if text, absent := strings.CutPrefix(part, "!"); strings.Contains(body, text) == absent {
			f.t.Errorf("want %s in\n%s", part, body)
		}
	}
}

// xmlTexts returns the texts of all elements of a name that have no children.
func xmlTexts(body, element string) (texts []string) {
	for _, m := range regexp.MustCompile("<"+element+">([^<]*)</"+element+">").FindAllStringSubmatch(body, -1) {
		texts = append(texts, html.UnescapeString(m[1]))
	}
	return texts
}

// xmlText returns the first of xmlTexts, or "".
func xmlText(body, element string) string { return append(xmlTexts(body, element), "")[0] }
