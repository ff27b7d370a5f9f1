// Package binaries builds the programs that tests run. They are kept in bin/test, where Go links them again only after
// a change, so all packages and targets share one build.
package binaries

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"sync"
	"syscall"
	"testing"
)

// Variable names the environment variable with a directory that replaces that of Build, as on a host without Go.
const Variable = "AS_BINARIES"

// Build returns a directory with static builds of asserver, asctl, webapp, receiver and provider-shell.
var Build = sync.OnceValues(func() (string, error) {
	if dir := os.Getenv(Variable); dir != "" {
		return dir, nil
	}
	return build("bin/test/plain", `CGO_ENABLED=0 go build -ldflags='-s -w' -o "$OUT/" \
		./cmd/asserver ./cmd/asctl ./examples/webapp ./examples/receiver ./examples/provider-shell`)
})

var buildRaced = sync.OnceValues(func() (string, error) {
	return build("bin/test/raced", `CGO_ENABLED=1 go build -race -ldflags='-s -w' -o "$OUT/" ./cmd/asserver`)
})

// Dir returns the directory of Build, or fails the test.
func Dir(t testing.TB) string {
	t.Helper()
	dir, err := Build()
	if err != nil {
		t.Fatal(err)
	}
	return dir
}

// Path returns the file of one of the programs of Build.
func Path(t testing.TB, program string) string {
	t.Helper()
	return filepath.Join(Dir(t), program)
}

// RacedServer returns the file of an asserver with the race detector.
func RacedServer(t testing.TB) string {
	t.Helper()
	dir, err := buildRaced()
	if err != nil {
		t.Fatal(err)
	}
	return filepath.Join(dir, "asserver")
}

// Release returns a directory with the asserver and the asctl of a commit. It is in the user's cache, for all clones.
func Release(t testing.TB, commit string) string {
	t.Helper()
	out, err := exec.Command("git", "cat-file", "-e", commit+"^{commit}").CombinedOutput()
	if err != nil {
		t.Skipf("NOT TESTED: this clone lacks commit %s (git fetch --unshallow): %v: %s", commit, err, out)
	}
	cache, err := os.UserCacheDir()
	if err != nil {
		t.Fatal(err)
	}
	dir, err := build(filepath.Join(cache, "as-releases", runtime.GOARCH, commit[:8]), `
		[ ! -e "$OUT/complete" ] || exit 0
		source=$(mktemp -d)
		trap 'rm -rf "$source"' EXIT
		git archive `+commit+` | tar -x -C "$source"
		CGO_ENABLED=0 go -C "$source" build -buildvcs=false -ldflags='-s -w' -o "$OUT/" ./cmd/asserver ./cmd/asctl
		touch "$OUT/complete"`)
	if err != nil {
		t.Fatal(err)
	}
	return dir
}

// build runs a script in the module's root, with a directory in OUT. A lock lets packages that run side by
// side wait for one build.
func build(dir, script string) (string, error) {
	listed, err := exec.Command("go", "list", "-m", "-f", "{{.Dir}}", "github.com/asctl/as").Output()
	if err != nil {
		return "", fmt.Errorf("find the module's root: %w", err)
	}
	root := strings.TrimSpace(string(listed))
	if !filepath.IsAbs(dir) {
		dir = filepath.Join(root, dir)
	}
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return "", err
	}
	lock, err := os.Open(dir)
	if err != nil {
		return "", err
	}
	defer lock.Close()
	if err := syscall.Flock(int(lock.Fd()), syscall.LOCK_EX); err != nil {
		return "", fmt.Errorf("lock %s: %w", dir, err)
	}
	shell := exec.Command("sh", "-ec", script)
	shell.Dir = root
	shell.Env = append(shell.Environ(), "OUT="+dir, "GOGC=400") // fewer garbage collections make the compiler faster
	if out, err := shell.CombinedOutput(); err != nil {
		return "", fmt.Errorf("build %s: %w\n%s", dir, err, out)
	}
	return dir, nil
}
