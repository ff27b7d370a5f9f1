package server

import (
	"context"
	"testing"

	"github.com/asctl/as/internal/providers"
)

// builtImages has the ids of images: that of the tag by host, and that of each machine.
type builtImages struct {
	providers.ImageResolver
	ids map[string]string
}

func (b builtImages) LocalImages(
	_ context.Context, host string, _ providers.MachineSpec, machines []string,
) (next string, used []string, _ error) {
	for _, machine := range machines {
		used = append(used, b.ids[machine])
	}
	return b.ids[host], used, nil
}

func TestALocalTagHasMovedIfAnyMachineHasAnotherImage(t *testing.T) {
	images := builtImages{ids: map[string]string{"h1": "a", "h2": "b", "of-a": "a", "of-b": "b"}}
	for name, test := range map[string]struct {
		uses map[string]localUse
		want bool
	}{
		"each host has its own build": {map[string]localUse{"h1": {machines: []string{"of-a"}}, "h2": {machines: []string{"of-b"}}}, false},
		"one replica is behind":       {map[string]localUse{"h1": {machines: []string{"of-a", "of-b"}}}, true},
		"one host is behind":          {map[string]localUse{"h1": {machines: []string{"of-a"}}, "h2": {machines: []string{"of-a"}}}, true},
		"a task has run the build":    {map[string]localUse{"h1": {ran: "a"}}, false},
		"a task has run another":      {map[string]localUse{"h2": {ran: "a"}}, true},
		"the tag is gone":             {map[string]localUse{"h3": {ran: "a"}}, false},
	} {
		if got := hasLocalTagMoved(t.Context(), images, providers.MachineSpec{Image: "app"}, test.uses); got != test.want {
			t.Errorf("%s: %t", name, got)
		}
	}
}
