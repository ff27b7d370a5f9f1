package main

import (
	"bytes"
	"context"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"
	"go.yaml.in/yaml/v4"
	"google.golang.org/protobuf/encoding/protojson"

	"github.com/asctl/as/cmd/asctl/app"
	"github.com/asctl/as/cmd/asctl/command"
	"github.com/asctl/as/cmd/asctl/manifest"
	"github.com/asctl/as/internal/server"
)

// nodeProviders are the providers that the examples name. Without hosts, no container starts.
const nodeProviders = `
compute:
  containers: {type: docker}
  cloud: {type: sim}
  rented: {type: sim, hosts: {h1: {zone: a}}}
balancer:
  edge: {type: builtin, pools: {web: {listen: %q, mode: http}}}
metric-source:
  prom: {type: prometheus, url: %q}
`

// node is a server in this process.
type node struct {
	config server.Config
	home   string
	// outside stands in for the receiver of notifications and for Prometheus.
	outside *httptest.Server
	// authority is any certificate, in PEM.
	authority string
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// freeAddresses returns different addresses that nothing listens on.
func freeAddresses(t *testing.T, count int) (addresses []string) {
	for range count {
		listener, err := net.Listen("tcp", "127.0.0.1:0")
		must(t, err)
		defer listener.Close()
		addresses = append(addresses, listener.Addr().String())
	}
	return addresses
}

func startNode(t *testing.T) *node {
	n := &node{config: server.DefaultConfig(), home: t.TempDir(), outside: httptest.NewServer(http.NotFoundHandler())}
	t.Cleanup(n.outside.Close)
	secure := httptest.NewTLSServer(http.NotFoundHandler())
	secure.Close()
	n.authority = string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: secure.Certificate().Raw}))
	addresses := freeAddresses(t, 4)
	n.config.Dev = true
	n.config.GRPCAddr = addresses[0]
	n.config.HTTPAddr = addresses[1]
	n.config.RaftAddr = addresses[2]
	var providers yaml.Node
	must(t, yaml.Unmarshal(fmt.Appendf(nil, nodeProviders, addresses[3], n.outside.URL), &providers))
	must(t, n.config.Providers.Read(providers.Content[0], n.home))
	must(t, n.config.PrepareDev())
	must(t, n.config.Validate())
	running, err := server.New(n.config, hclog.NewNullLogger())
	must(t, err)
	ended := make(chan error, 1)
	go func() { ended <- running.Run(t.Context()) }()
	t.Cleanup(func() { t.Log("the node has ended:", <-ended) })

	deadline := time.Now().Add(time.Minute)
	for {
		err := n.asctl("", "namespace", "get", "default")
		if err == nil {
			return n
		}
		if time.Now().After(deadline) {
			t.Fatal(err)
		}
		time.Sleep(50 * time.Millisecond)
	}
}

// localize points the examples at the stand-ins. Simulated machines can be hosts only of a simulated provider.
func (n *node) localize(examples string) string {
	return strings.NewReplacer(
		"https://ops.example.com", n.outside.URL,
		"smtp://mail.example.com:587", "smtp://"+n.outside.Listener.Addr().String(),
		`"-----BEGIN CERTIFICATE-----..."`, strconv.Quote(n.authority),
		"hostGroup:\n    provider: containers", "hostGroup:\n    provider: rented",
	).Replace(examples)
}

// asctl runs a command with the input. The error has its output.
func (n *node) asctl(input string, args ...string) error {
	env := map[string]string{"AS_ADDR": n.config.GRPCAddr, "HOME": n.home, "XDG_CONFIG_HOME": n.home}
	var output bytes.Buffer
	a := &app.App{
		In: strings.NewReader(input), Out: io.Discard, Err: &output, Now: time.Now,
		Env: func(name string) string { return env[name] },
	}
	if code := command.Run(context.Background(), a, args); code != 0 {
		return fmt.Errorf("asctl %s: exit code %d:\n%s", strings.Join(args, " "), code, &output)
	}
	return nil
}

// try reads the row's example with another value of its field, or without the field if the value is "". It returns the
// resource that the server would store for it, and changes nothing.
func (n *node) try(r row, value string) (map[string]any, error) {
	var document yaml.Node
	if err := yaml.Unmarshal([]byte(r.shown.Text), &document); err != nil {
		return nil, err
	}
	root := document.Content[0]
	replace(root, find(root, append([]string{"spec"}, r.path...)), value)
	text, err := yaml.Marshal(root)
	if err != nil {
		return nil, err
	}
	documents, err := manifest.Parse("example", text, command.ManifestKinds())
	if err != nil {
		return nil, err
	}
	return n.dryRun(documents[0], r.path[0])
}

// replace gives a value of a mapping below the node another text, or removes its entry if the text is "".
func replace(node, old *yaml.Node, text string) {
	for i, child := range node.Content {
		switch {
		case child != old:
			replace(child, old, text)
		case text == "":
			node.Content = append(node.Content[:i-1:i-1], node.Content[i+1:]...)
			return
		case old.Kind == yaml.SequenceNode:
			old.Content = []*yaml.Node{{Kind: yaml.ScalarNode, Value: text}}
		default:
			*old = yaml.Node{Kind: yaml.ScalarNode, Value: text}
		}
	}
}

// dryRun updates one field of the document's spec. Unlike asctl, the API responds with the defaults filled in.
func (n *node) dryRun(d *manifest.Document, field string) (map[string]any, error) {
	url := "http://" + n.config.HTTPAddr + "/v1/namespaces/default/"
	if d.Group != "" {
		url += "groups/" + d.Group + "/"
	}
	url += strings.ToLower(d.Kind.Name[:1]) + d.Kind.Name[1:] + "s/" + d.Name + "?validateOnly=true&updateMask=" + field
	body, err := protojson.Marshal(d.Spec)
	if err != nil {
		return nil, err
	}
	request, err := http.NewRequest(http.MethodPatch, url, bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	request.Header.Set("Content-Type", "application/json")
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	var resource map[string]any
	if err := json.NewDecoder(response.Body).Decode(&resource); err != nil {
		return nil, err
	}
	if response.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("%s: %v", response.Status, resource)
	}
	return resource, nil
}
