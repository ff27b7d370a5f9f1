package containers_test

import (
	"cmp"
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/asctl/as/internal/providers/contracttest"
	"github.com/asctl/as/internal/providers/dockertest"
	"github.com/asctl/as/internal/providers/lxdtest"
	"github.com/asctl/as/test/binaries"
	"github.com/asctl/as/test/tier"
)

func needBrowser(t *testing.T) {
	contracttest.NeedProgram(t, cmp.Or(os.Getenv("CHROMIUM"), "chromium"), "chromium")
	contracttest.NeedProgram(t, "certutil", "libnss3-tools")
	contracttest.NeedProgram(t, "node", "nodejs")
	tier.NeedNamed(t, "console-modules")
	if _, err := os.Stat("../../console/node_modules"); err != nil {
		t.Fatalf("this test has no network, so run tools/install.sh console-modules first: %v", err)
	}
}

// browse runs the steps in a file of console/test/docker.
func (w backupWorld) browse(file string, env ...string) {
	steps := exec.CommandContext(w.Context(), "../../tools/console.sh", "run", "vitest", "run", file)
	steps.Env = append(os.Environ(),
		"AS_BIN="+binaries.Dir(w), "AS_ADDR="+strings.Join(w.GRPCAddresses(), ","), "AS_CONSOLE=https://"+w.Nodes[0].HTTP)
	steps.Env = append(steps.Env, env...)
	out, err := steps.CombinedOutput()
	w.Logf("%s", out)
	w.must(err)
}

func TestConsoleOperatesAProject(t *testing.T) {
	tier.Soak(t, "projects")
	needBrowser(t)
	w := startBackups(t, backupOptions{nodes: 3, withTLS: true})
	w.must(dockertest.ImportRestic(w.Context(), w.hosts["h1"].Client, "app"))
	w.browse("project.test.ts")
}

func TestConsoleShowsAHostThatIsMeasuredRentedAndLost(t *testing.T) {
	tier.Soak(t, "projects")
	needBrowser(t)
	cloud := lxdtest.New(t, 9)
	w := startBackups(t, backupOptions{withTLS: true, cloud: cloud.URL()})
	busybox, err := exec.LookPath("busybox")
	w.must(err)
	w.must(dockertest.Import(t.Context(), w.hosts["h1"].Client, busybox, "box"))
	image, err := dockertest.Archive(busybox)
	w.must(err)
	w.must(cloud.Share("/srv/box.tar", image))
	const importsBox = "[Service]\nExecStartPost=/usr/bin/docker import /srv/box.tar box\n"
	w.must(cloud.Share("/etc/systemd/system/docker.service.d/box.conf", []byte(importsBox)))
	w.browse("hosts.test.ts", "LXD_SOCKET="+cloud.Socket())
}
