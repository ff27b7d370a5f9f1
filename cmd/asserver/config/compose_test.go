package config

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/spf13/pflag"
	"go.yaml.in/yaml/v4"

	"github.com/asctl/as/internal/trust/pki"
)

// TestComposeFileConfiguresThreeNodes loads each node's configuration as its container does, with certificates from
// elsewhere.
func TestComposeFileConfiguresThreeNodes(t *testing.T) {
	const directory = "../../../deploy/compose"
	text, err := os.ReadFile(filepath.Join(directory, "compose.yaml"))
	if err != nil {
		t.Fatal(err)
	}
	var compose struct {
		Services map[string]struct{ Environment map[string]string }
	}
	if err := yaml.Unmarshal(text, &compose); err != nil {
		t.Fatal(err)
	}
	certificates := filepath.Join(t.TempDir(), "pki")
	if _, err := pki.Init(certificates, "main", time.Now()); err != nil {
		t.Fatal(err)
	}
	authority, err := pki.Open(certificates)
	if err != nil {
		t.Fatal(err)
	}
	common, err := os.ReadFile(filepath.Join(directory, "asserver.yaml"))
	if err != nil {
		t.Fatal(err)
	}
	file := strings.ReplaceAll(string(common), "/pki/", certificates+"/")
	for _, id := range []string{"n1", "n2", "n3"} {
		t.Run(id, func(t *testing.T) {
			if _, err := authority.IssueNode(id, nil, time.Now()); err != nil {
				t.Fatal(err)
			}
			for name, value := range compose.Services[id].Environment {
				t.Setenv(name, strings.ReplaceAll(value, "/pki/", certificates+"/"))
			}
			c, err := load(t, file)
			if err != nil {
				t.Fatal(err)
			}
			if c.Server.NodeID != id || c.Server.AdvertiseRaftAddr != c.Server.InitialCluster[id] || !c.Server.TLS.Enabled() {
				t.Errorf("got %+v", c.Server)
			}
			flags := pflag.NewFlagSet("asserver", pflag.ContinueOnError)
			new(Config).Register(flags)
			if unknown := c.UnknownVariables(flags); len(unknown) > 0 {
				t.Errorf("%q are not settings", unknown)
			}
		})
	}
}
