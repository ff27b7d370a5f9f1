package docker

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/moby/moby/api/types/container"

	"github.com/asctl/as/internal/trust/secret"
)

func TestSettingsNameEachMistake(t *testing.T) {
	s := &Settings{Hosts: map[string]Host{
		"h1": {Zone: "a", Endpoint: "unix:///run/docker.sock", Address: "10.0.0.11"},
		"h2": {Zone: "a", Endpoint: "unix:///run/docker.sock", Address: "::ffff:10.0.0.11"},
		"h3": {Endpoint: "ssh://host", Instances: -1, TLS: secret.ClientFiles{CAFile: "ca.pem"}},
	}, Pull: "sometimes", Registries: map[string]secret.Source{"docker.io": {}}}
	got := errors.Join(s.Validate(1)...).Error()
	for _, want := range []string{
		`hosts.h2.endpoint: "unix:///run/docker.sock" is already that of host h1`,
		`hosts.h2.address: "::ffff:10.0.0.11" is already that of host h1`,
		"hosts.h3.zone: required", `hosts.h3.endpoint: "ssh://host" must be`, "hosts.h3.instances: -1", "hosts.h3.tls: ",
		"network: required", `pull: "sometimes"`, "concurrency: 0",
		"registries.docker.io: must be {file: PATH}",
	} {
		if !strings.Contains(got, want) {
			t.Errorf("no %q in:\n%s", want, got)
		}
	}
}

func TestLedgersAreKeptWhileAContainerNeedsThem(t *testing.T) {
	now := time.Now()
	old, fresh := now.Add(-2*graveLife), now.Add(-time.Minute)
	r := records{ledgers: map[string][]record{
		"i-removed": {
			{entry{instance: "i-removed"}, "as-i-removed-0", old},
			{entry{instance: "i-removed", end: removed}, "as-i-removed-1", old},
		},
		"i-recent":    {{entry{instance: "i-recent", end: removed}, "as-i-recent-0", fresh}},
		"i-released":  {{entry{instance: "i-released", end: released}, "as-i-released-0", old}},
		"i-adopter":   {{entry{instance: "i-adopter", machine: "c2", end: released}, "as-i-adopter-0", old}},
		"c2":          {{entry{instance: "i-adopter"}, "as-c2-0", old}},
		"pull-used":   {{entry{}, "as-pull-used-0", now.Add(-2 * pullLife)}},
		"pull-recent": {{entry{}, "as-pull-recent-0", old}},
		"c3":          {{entry{instance: "i-removed"}, "as-c3-0", old}},
	}}
	containers := []container.Summary{{ID: "c1", Labels: map[string]string{labelInstance: "i-released", labelPull: "pull-used"}}, {ID: "c2"}}
	got := strings.Join(r.outdated(containers, now), " ")
	if got != "as-i-removed-1 as-i-removed-0 as-c3-0" && got != "as-c3-0 as-i-removed-1 as-i-removed-0" {
		t.Errorf("outdated: %s", got)
	}
}
