package cli

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/compute/cloud"
	"github.com/asctl/as/internal/trust/secret"
)

// The tests with real programs and nodes are in test/clouds. These run testdata/cloud.sh.

var fence = providers.Fence{Cluster: "c1", Incarnation: "first", Epoch: 1}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func specOf(instance string) providers.MachineSpec {
	return providers.MachineSpec{
		Instance: instance, Group: "namespaces/default/groups/web", Zone: "default", Image: "debian", InstanceType: "small",
	}
}

// testCloud has the accounts "ours" and "theirs".
type testCloud struct {
	*testing.T
	directory string
	settings  *Settings
}

// newCloud replaces each old text in the file of commands with the new one after it.
func newCloud(t *testing.T, oldAndNew ...string) *testCloud {
	c := &testCloud{T: t, directory: t.TempDir()}
	text, err := os.ReadFile("testdata/commands.yaml")
	check(t, err)
	program, err := filepath.Abs("testdata/cloud.sh")
	check(t, err)
	c.write("commands.yaml", strings.NewReplacer(append(oldAndNew, "cloud.sh", program)...).Replace(string(text)))
	check(t, os.Mkdir(c.path("ours"), 0o700))
	check(t, os.Mkdir(c.path("theirs"), 0o700))
	c.logInTo("ours")
	c.settings = &Settings{Commands: c.path("commands.yaml"), Secrets: map[string]secret.Source{"ACCOUNT": {File: c.path("account")}}}
	c.settings.SetDefaults()
	c.settings.RequestsPerHour = 100_000
	return c
}

func (c *testCloud) path(name string) string { return filepath.Join(c.directory, name) }

func (c *testCloud) write(name, text string) {
	check(c.T, os.WriteFile(c.path(name), []byte(text), 0o600))
}

func (c *testCloud) read(name string) string {
	text, _ := os.ReadFile(c.path(name))
	return string(text)
}

func (c *testCloud) logInTo(account string) { c.write("account", c.path(account)) }

// inject runs the script before each run of the program's verb.
func (c *testCloud) inject(verb, script string) { c.write(verb+".sh", script) }

func (c *testCloud) servers(account string) []os.DirEntry {
	entries, err := os.ReadDir(c.path(account))
	check(c.T, err)
	return entries
}

// open returns the provider of a cluster that has recorded the account "ours".
func (c *testCloud) open() *cloud.Provider {
	p, err := c.settings.Open(providers.Dependencies{RecordedStore: func(string) string { return "ours" }})
	check(c.T, err)
	return p.(*cloud.Provider)
}

func (c *testCloud) platform() *Platform {
	p, err := NewPlatform(c.settings, providers.Dependencies{}, cloud.Gate{})
	check(c.T, err)
	return p
}

func (c *testCloud) launch(spec providers.MachineSpec) string {
	m, err := c.open().Ensure(c.Context(), fence, spec)
	check(c.T, err)
	return m.ID
}
