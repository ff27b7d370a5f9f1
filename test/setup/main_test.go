// Package setup_test takes bare hosts to HTTPS with "asctl cluster up", and then operates the cluster as a user does.
package setup_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"testing"

	"github.com/asctl/as/test/rig"
)

// directory has the binaries of this run.
var directory string

func TestMain(m *testing.M) {
	var err error
	if directory, err = os.MkdirTemp("", "as-setup-"); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	defer os.RemoveAll(directory)
	m.Run()
}

// build builds static binaries. gcc links them, because with CGO_ENABLED=0 Go would compile everything again.
var build = sync.OnceValues(func() (rig.Binaries, error) {
	c := exec.Command("go", "build", "-C", "../..", "-ldflags", "-s -w -linkmode external -extldflags -static",
		"-o", directory, "./cmd/asctl", "./cmd/asserver", "./examples/webapp")
	if output, err := c.CombinedOutput(); err != nil {
		return rig.Binaries{}, fmt.Errorf("%s: %w: %s", c, err, output)
	}
	path := func(name string) string { return filepath.Join(directory, name) }
	return rig.Binaries{Asctl: path("asctl"), Asserver: path("asserver"), Webapp: path("webapp")}, nil
})

func needSoak(t *testing.T) {
	t.Helper()
	if os.Getenv("SOAK") == "" {
		t.Skip("runs with SOAK=1")
	}
}
