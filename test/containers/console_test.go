package containers_test

import (
	"cmp"
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/asctl/as/internal/providers/contracttest"
	"github.com/asctl/as/internal/providers/dockertest"
	"github.com/asctl/as/test/binaries"
	"github.com/asctl/as/test/tier"
)

// The steps are in console/test/docker.
func TestConsoleOperatesAProject(t *testing.T) {
	tier.Soak(t, "projects")
	contracttest.NeedProgram(t, cmp.Or(os.Getenv("CHROMIUM"), "chromium"), "chromium")
	contracttest.NeedProgram(t, "node", "nodejs")
	tier.NeedNamed(t, "console-modules")
	if _, err := os.Stat("../../console/node_modules"); err != nil {
		t.Fatalf("this test has no network, so run tools/install.sh console-modules first: %v", err)
	}
	w := startBackups(t, backupOptions{nodes: 3, withTLS: true})
	w.must(dockertest.ImportRestic(w.Context(), w.hosts["h1"].Client, "app"))
	steps := exec.CommandContext(w.Context(), "../../tools/console.sh", "run", "vitest", "run")
	steps.Env = append(os.Environ(),
		"AS_BIN="+binaries.Dir(w), "AS_ADDR="+strings.Join(w.GRPCAddresses(), ","), "AS_CONSOLE=https://"+w.Nodes[0].HTTP)
	out, err := steps.CombinedOutput()
	w.Logf("%s", out)
	w.must(err)
}
