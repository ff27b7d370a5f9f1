package conform

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/compute/cli"
	"github.com/asctl/as/internal/providers/contracttest"
)

func TestAWrongFileFailsAndLeavesNoServer(t *testing.T) {
	for name, test := range map[string]struct{ old, new, want string }{
		"a good file":            {},
		"named finds nothing":    {"named: *all", `named: {args: '["list"]', result: 'arrays | []'}`, "nodes take turns"},
		"create sets no labels":  {"labels: $labels,", "labels: {},", "nodes take turns"},
		"unlabel leaves a label": {"$labels | keys[] |", `($labels | keys - ["as.attached"])[] |`, "attach: no call ends"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			directory := t.TempDir()
			account := filepath.Join(directory, "account")
			text, _ := os.ReadFile("../testdata/commands.yaml")
			program, _ := filepath.Abs("../testdata/cloud.sh")
			settings := &cli.Settings{Commands: filepath.Join(directory, "commands.yaml"), Env: map[string]string{"ACCOUNT": account}}
			settings.SetDefaults()
			settings.RequestsPerHour = 100_000
			os.Mkdir(account, 0o700)
			os.WriteFile(settings.Commands, []byte(strings.NewReplacer("cloud.sh", program, test.old, test.new).Replace(string(text))), 0o600)
			spec := providers.MachineSpec{Group: "namespaces/default/groups/web", Zone: "default", Image: "debian", InstanceType: "small"}
			suite, err := New(settings, spec, 3)
			if err != nil {
				t.Fatal(err)
			}
			var last contracttest.Outcome
			if err := suite.Run(t.Context(), func(o contracttest.Outcome) { last = o }); err != nil {
				t.Error(err)
			}
			if (len(last.Failures) > 0) != (test.want != "") || !strings.HasPrefix(last.Test, test.want) {
				t.Errorf("the last test was %+v", last)
			}
			if left, _ := os.ReadDir(account); len(left) > 0 {
				t.Errorf("left: %v", left)
			}
		})
	}
}
