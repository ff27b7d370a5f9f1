package clouds

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/compute/cli"
	"github.com/asctl/as/internal/providers/compute/cloud"
)

// oddUserData has what shells, YAML, JSON and the clouds' programs each treat in a way of their own.
const oddUserData = "-x \"$(id)\" 'a' \\n file:///etc/passwd\n\t{é😀\u0085\u007f} #\n \n\n"

// commandsFile returns a copy of a built-in file, in which each old text is replaced with the new one after it.
func commandsFile(t *testing.T, name string, oldAndNew ...string) string {
	text, err := os.ReadFile("../../examples/commands/" + name + ".yaml")
	check(t, err)
	path := filepath.Join(t.TempDir(), name+".yaml")
	check(t, os.WriteFile(path, []byte(strings.NewReplacer(oldAndNew...).Replace(string(text))), 0o600))
	return path
}

func commandsSettings(file string, env map[string]string) *cli.Settings {
	s := &cli.Settings{Commands: file, Env: env}
	s.SetDefaults()
	s.RequestsPerHour = 14400
	s.Timeout = 2 * time.Minute
	return s
}

func openPlatform(t *testing.T, file string, env map[string]string) *cli.Platform {
	p, err := cli.NewPlatform(commandsSettings(file, env), providers.Dependencies{}, cloud.Gate{})
	check(t, err)
	return p
}

func openCommands(t *testing.T, file string, env map[string]string) *cloud.Provider {
	p, err := commandsSettings(file, env).Open(providers.Dependencies{})
	check(t, err)
	return p.(*cloud.Provider)
}

func specWith(image, instanceType string) func(string) providers.MachineSpec {
	return func(instance string) providers.MachineSpec {
		return providers.MachineSpec{
			Instance: instance, Group: "namespaces/default/groups/web", Zone: "default", Image: image, InstanceType: instanceType,
		}
	}
}
