package main

import (
	"bytes"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/asctl/as/cmd/asctl/app"
	"github.com/asctl/as/cmd/asctl/command"
	"github.com/asctl/as/internal/server"
)

// transcript is what several goroutines write.
type transcript struct {
	mu   sync.Mutex
	text bytes.Buffer
}

func (s *transcript) Write(p []byte) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.text.Write(p)
}

func (s *transcript) has(part string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return strings.Contains(s.text.String(), part)
}

// realNode is a server in this process, with a receiver that refuses paths with "revoked".
type realNode struct {
	t        *testing.T
	env      map[string]string
	receiver string
	requests transcript // that the receiver got
	shown    transcript // the node's log, and all that asctl printed
}

func startRealNode(t *testing.T) *realNode {
	n := &realNode{t: t}
	receiver := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		io.WriteString(&n.requests, r.Method+" "+r.URL.Path+" "+string(body)+"\n")
		if strings.Contains(r.URL.Path, "revoked") {
			w.WriteHeader(http.StatusNotFound)
		}
	}))
	t.Cleanup(receiver.Close)
	n.receiver = receiver.URL
	config := server.DefaultConfig()
	config.Dev = true
	var listeners []net.Listener
	for _, address := range []*string{&config.GRPCAddr, &config.HTTPAddr, &config.RaftAddr} {
		listener, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		*address = listener.Addr().String()
		listeners = append(listeners, listener)
	}
	for _, listener := range listeners {
		listener.Close()
	}
	if err := config.PrepareDev(); err != nil {
		t.Fatal(err)
	}
	node, err := server.New(config, hclog.New(&hclog.LoggerOptions{Output: &n.shown, Level: hclog.Trace}))
	if err != nil {
		t.Fatal(err)
	}
	ended := make(chan error, 1)
	go func() { ended <- node.Run(t.Context()) }()
	t.Cleanup(func() { <-ended })
	n.env = map[string]string{"AS_ADDR": config.GRPCAddr, "HOME": t.TempDir()}
	for deadline := time.Now().Add(time.Minute); ; time.Sleep(50 * time.Millisecond) {
		code, output := n.run("", "namespace get default")
		if code == 0 {
			return n
		}
		if time.Now().After(deadline) {
			t.Fatal(output)
		}
	}
}

// run runs a command line, in which RECEIVER stands for the receiver's URL.
func (n *realNode) run(input, line string) (code int, output string) {
	var out transcript
	both := io.MultiWriter(&out, &n.shown)
	a := &app.App{In: strings.NewReader(input), Out: both, Err: both, Now: time.Now, Env: func(name string) string { return n.env[name] }}
	code = command.Run(n.t.Context(), a, strings.Fields(strings.ReplaceAll(line, "RECEIVER", n.receiver)))
	return code, out.text.String()
}

// want checks that a command line succeeds or fails, and prints the parts.
func (n *realNode) want(succeeds bool, line string, parts ...string) string {
	n.t.Helper()
	code, output := n.run("", line)
	if (code == 0) != succeeds {
		n.t.Fatalf("%s: exit code %d:\n%s", line, code, output)
	}
	for _, part := range parts {
		if !strings.Contains(output, part) {
			n.t.Errorf("%s: no %q in:\n%s", line, part, output)
		}
	}
	return output
}

func (n *realNode) wantRequest(target, request string) {
	n.t.Helper()
	n.want(true, "notification test --timeout 1m "+target)
	if !n.requests.has(request) {
		n.t.Errorf("the receiver did not get %q", request)
	}
}

func TestTargetsForAlertsOnARealNode(t *testing.T) {
	n := startRealNode(t)
	const create, update = "notification-target create ", "notification-target update "

	n.want(true, create+"team --url RECEIVER/planted --findings error --dry-run -o json", "team-url")
	n.want(false, create+"team --url RECEIVER/planted --findings error --heartbeat 1m", "a target for each")
	n.want(false, "secret get team-url")
	if output := n.want(true, create+"team --url RECEIVER/planted --format slack --findings error", "secret team-url"); strings.Contains(output, "whsec_") {
		t.Error(output)
	}
	n.want(false, create+"team --url RECEIVER/planted-other --findings error", "exists")
	n.want(true, "notification-target describe team", "secret:team-url", "slack", "errors of the cluster and all namespaces")
	n.wantRequest("team", `POST /planted {"text":"[`)

	n.want(true, update+"team --url RECEIVER/planted-revoked")
	for range 2 {
		n.want(false, "notification test --timeout 1m team", "404 Not Found: the URL is wrong or was revoked")
	}
	if tests := n.want(true, "notification-target deliveries team"); strings.Count(tests, "NOTIFICATION_TEST") > 1 {
		t.Errorf("a test waits behind one that has failed:\n%s", tests)
	}
	n.want(true, update+"team --clear findings")

	n.want(true, create+"alive --url RECEIVER/planted-alive --heartbeat 1m")
	n.wantRequest("alive", "GET /planted-alive")

	n.want(true, create+"ops --url RECEIVER/ops --format text")
	n.wantRequest("ops", "event: NOTIFICATION_TEST")
	n.want(true, update+"ops --findings warning --format cloudevents", "secret ops-url")
	n.wantRequest("ops", `"findings":[{"status":"BEGAN"`)

	n.run("planted-password", "secret set smtp")
	n.want(false, create+"mail --url smtp://alerts:planted@127.0.0.1:1 --to ops@example.com", "--password-secret")
	n.want(false, create+"mail --url RECEIVER --to ops@example.com", "need an smtp:// URL")
	n.want(true, create+"mail --url smtp://alerts@127.0.0.1:1 --to ops@example.com --password-secret smtp --enabled=false", "from alerts@example.com")
	n.want(true, update+"mail --url smtps://other@127.0.0.1:2 --to a@example.com,b@example.com")
	n.want(true, "notification-target list", "smtps://other@127.0.0.1:2")
	n.want(false, "notification-target rotate-secret mail", "no signing secret")
	n.want(false, "secret delete smtp --yes", "used by notification target mail")

	exported := n.want(true, "export notification-target team alive ops mail")
	if code, output := n.run(exported, "apply --prune -f -"); code != 0 || strings.Count(output, "unchanged") != 4 {
		t.Errorf("%s\n%s", exported, output)
	}
	for _, c := range [][2]string{{"url: " + n.receiver, "apply --prune -f -"}, {"urlSecret: ops-url", "apply -f -"}} {
		webhook, apply := c[0], c[1]
		manifest := "{apiVersion: autoscaling/v1, kind: NotificationTarget, metadata: {name: ops}, spec: {webhook: {" + webhook + "}}}"
		if code, output := n.run(manifest, apply); code != 0 || !strings.Contains(output, "updated") {
			t.Errorf("%s: %s", webhook, output)
		}
	}
	if n.shown.has("planted") {
		t.Error("a URL or a password was logged or printed")
	}
}
