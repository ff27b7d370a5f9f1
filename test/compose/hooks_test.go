package compose

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/asctl/as/test/tier"
)

func TestHooksRunAsInCompose(t *testing.T) {
	tier.Soak(t, "compose-files", "containerd")
	w := start(t)
	archive := filepath.Join(w.bin, "shell.tar")
	w.must(output(exec.Command("tar", "-chf", archive, "-C", "/", "bin/busybox")))
	w.must(w.docker("import", archive, "shell:1"))
	p := w.newProject("testdata/hooks.yaml")
	p.T = t
	p.prepare()
	takeLog := func() string {
		name := filepath.Join(w.host.Path("data"), "volumes/hooks_out/_data/log")
		text, err := os.ReadFile(name)
		p.must(err)
		p.must(os.Remove(name))
		return string(text)
	}

	w.must(p.compose("up", "--detach"))
	w.must(p.compose("down"))
	want := takeLog()
	if strings.Count(want, "\n") != 6 || strings.Count(want, private) != 2 {
		t.Fatalf("Docker Compose, which needs version 2.30, has run:\n%s", want)
	}

	p.wantNoSecret(w.must(p.asctl("apply", "--wait")))
	w.must(p.asctl("diff"))
	p.wantNoSecret(w.must(p.asctl("delete", "--force", "--yes")))
	if got := takeLog(); got != want {
		t.Errorf("AS has run:\n%s\nand Docker Compose:\n%s", got, want)
	}
}
