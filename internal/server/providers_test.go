package server

import (
	"crypto/sha256"
	"encoding/hex"
	"slices"
	"strings"
	"testing"
	"time"

	"go.yaml.in/yaml/v4"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/balancer/builtin"
	"github.com/asctl/as/internal/providers/compute/sim"
	"github.com/asctl/as/internal/providers/metricsource/httpjson"
)

func TestDigestsOfProvidersTellNodesApartByWhatMatters(t *testing.T) {
	with := func(directory, listen string, delay time.Duration) *Providers {
		pools := map[string]builtin.PoolConfig{"web": {Listen: listen, Mode: "http"}}
		return &Providers{
			Compute:  Named[providers.Compute]{"sim": &sim.Settings{Directory: directory, LaunchDelay: delay}},
			Balancer: Named[providers.Balancer]{"edge": &builtin.Settings{Pools: pools}},
		}
	}
	first := with("a", "127.0.0.1:1", 0).Digest()
	if with("b", "127.0.0.1:2", 0).Digest() != first {
		t.Error("directories and listen addresses are each node's own")
	}
	if with("a", "127.0.0.1:1", time.Second).Digest() == first {
		t.Error("other settings are the same everywhere")
	}
}

func TestMetricSourcesCannotHaveReservedNames(t *testing.T) {
	p := &Providers{MetricSource: Named[providers.MetricSource]{"balancer": &httpjson.Settings{}}}
	if errs := p.Validate(1); !slices.ContainsFunc(errs, func(err error) bool {
		return strings.Contains(err.Error(), "metric-source.balancer: this source always exists")
	}) {
		t.Errorf("accepted: %v", errs)
	}
}

// Nodes of two versions compare their digests during an upgrade.
func TestTheDigestIsTheSameInEveryVersion(t *testing.T) {
	var node yaml.Node
	if err := yaml.Unmarshal([]byte(`
compute:
  local: {type: process, directory: d, run-as: nobody}
  sim: {type: sim, launch-delay: 1ms, zone-capacity: {b: 1, a: 2}, machines: [m-1]}
balancer:
  edge: {type: builtin, pools: {web: {listen: "127.0.0.1:1", mode: http, max-connections: 9, health-check: {http: /, interval: 1ms}}, db: {mode: tcp}}}
access-list:
  files: {type: file, directory: d, reload-command: "true"}
`), &node); err != nil {
		t.Fatal(err)
	}
	var p Providers
	if err := p.Read(node.Content[0], "/"); err != nil {
		t.Fatal(err)
	}
	const canonical = `{"compute":{"local":{"process":{"address-pool":"127.77.0.0/16","run-as":"nobody"}},` +
		`"sim":{"sim":{"launch-delay":1000000,"zone-capacity":{"a":2,"b":1},"seed":1,"machines":["m-1"]}}},` +
		`"balancer":{"edge":{"builtin":{"pools":{"db":{"mode":"tcp"},"web":{"mode":"http","health-check":{"http":"/","interval":1000000}}}}}},` +
		`"access-list":{"files":{"file":{"reload-command":"true"}}}}`
	sum := sha256.Sum256([]byte(canonical))
	if got, want := p.Digest(), hex.EncodeToString(sum[:8]); got != want {
		t.Errorf("digest is %s, want %s", got, want)
	}
}
