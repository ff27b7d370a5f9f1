package server

import (
	"fmt"
	"strings"
	"testing"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/compute/docker"
	"github.com/asctl/as/internal/providers/compute/plugin"
	"github.com/asctl/as/internal/providers/compute/process"
)

func TestOnlyDockerTakesFiles(t *testing.T) {
	p := newPlatform(&outside{compute: map[string]providers.Compute{
		"a": &docker.Provider{}, "b": &process.Provider{}, "c": &plugin.Provider{},
	}}, nil)
	for name, want := range map[string]string{"a": "<nil>", "b": `files: provider "b"`, "c": `files: provider "c"`} {
		template := &autoscaling.Template{Provider: name, Image: "web", Files: []autoscaling.File{{Path: "/a"}}}
		if err := p.ValidateTemplate(template); !strings.HasPrefix(fmt.Sprint(err), want) {
			t.Errorf("%v; want %s", err, want)
		}
	}
}
