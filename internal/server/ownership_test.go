package server

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"go.yaml.in/yaml/v4"

	"github.com/asctl/as/internal/core/ownership"
)

func providersOf(t *testing.T, text string) *Providers {
	t.Helper()
	var node yaml.Node
	if err := yaml.Unmarshal([]byte(text), &node); err != nil {
		t.Fatal(err)
	}
	p := &Providers{}
	if err := p.Read(node.Content[0], "/"); err != nil {
		t.Fatal(err)
	}
	return p
}

func TestOwnershipHasTheNamespacesOfEveryTypeOfPoolAndList(t *testing.T) {
	for _, kind := range ProviderTypes() {
		key := map[string]string{"balancer": "pools", "access-list": "lists"}[kind.Kind]
		if key == "" {
			continue
		}
		p := providersOf(t, fmt.Sprintf("%s: {p: {type: %s, %s: {a: {namespaces: [x, z]}, b: {namespaces: []}, c: {namespaces: ['*']}, d: {}}}}",
			kind.Kind, kind.Name, key))
		policy, name := p.ownership(), ownership.Name{Provider: "p", ID: "a"}
		if got := slices.Concat(policy.Pools[name], policy.Lists[name]); !slices.Equal(got, []string{"x", "z"}) {
			t.Errorf("%s: namespaces %q", kind.Name, got)
		}
		mistakes := fmt.Sprint(errors.Join(p.Validate(1)...))
		for id, wrong := range map[string]bool{"a": false, "b": true, "c": true, "d": false} {
			if strings.Contains(mistakes, key+"."+id+".namespaces:") != wrong {
				t.Errorf("%s, %s: %s", kind.Name, id, mistakes)
			}
		}
	}
}

func TestOwnershipKnowsVolumesAndCommands(t *testing.T) {
	p := providersOf(t, "compute: {d: {type: docker}, open: {type: process}, locked: {type: process, lock-commands: true}}").ownership()
	if got := fmt.Sprint(p.OnNodes, p.Locked); got != "map[locked:true open:true] map[locked:true open:false]" {
		t.Errorf("on the nodes, and locked: %s", got)
	}
	got := p.Volumes["d"]([]byte(`{"Volumes": ["both:/a", "both:/b:ro", "read:/c:ro", "write:/d:rw"]}`))
	if !maps.Equal(got, map[string]bool{"both": true, "read": false, "write": true}) {
		t.Errorf("volumes: %v", got)
	}
}
