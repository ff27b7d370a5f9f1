// Package cluster_test proves on real processes what the other tests prove in
// one: three asserver processes on loopback with disks of their own, real
// instances, real files and real sockets. Nodes die by kill -9.
package cluster_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"testing"
)

// binaries is the directory of what was built for this run.
var binaries string

func TestMain(m *testing.M) { os.Exit(run(m)) }

func run(m *testing.M) int {
	if binaries = os.Getenv("AS_BINARIES"); binaries != "" {
		return m.Run() // the caller has built them
	}
	dir, err := os.MkdirTemp("", "as-test-binaries-")
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	defer os.RemoveAll(dir)
	binaries = dir
	for _, source := range []string{"./cmd/asserver", "./cmd/asctl", "./examples/webapp", "./examples/receiver", "./examples/provider-shell"} {
		args := []string{"build", "-ldflags=-s -w", "-o", dir + string(filepath.Separator)}
		if raceEnabled && source == "./cmd/asserver" {
			args = append(args, "-race") // it is what is tested; the others are tools
		}
		build := exec.Command("go", append(args, source)...)
		build.Dir, build.Stderr = filepath.Join("..", ".."), os.Stderr
		if err := build.Run(); err != nil {
			fmt.Fprintf(os.Stderr, "build %s: %v\n", source, err)
			return 1
		}
	}
	if raceEnabled && os.Getenv("SOAK") == "" {
		plainServer = filepath.Join(dir, "plain", "asserver")
		build := exec.Command("go", "build", "-o", plainServer, "../../cmd/asserver")
		if out, err := build.CombinedOutput(); err != nil {
			fmt.Fprintf(os.Stderr, "%s: %v\n%s", build, err, out)
			return 1
		}
	}
	return m.Run()
}

// plainServer is asserver without the race detector, if the tests in restartsOften are to use it.
var plainServer string

// restartsOften matches the tests that restart nodes dozens of times. With the race detector, those starts and replays
// of the log take most of the CPU time of this package, so only make soak runs them with it.
var restartsOften = regexp.MustCompile(`^Test(LeaderKilled|AcknowledgedWrites|RandomKills|GroupsConverge|NotificationsSurvive)`)

// serverFor returns the binary that the test's nodes run.
func serverFor(t *testing.T) string {
	if plainServer != "" && restartsOften.MatchString(t.Name()) {
		return plainServer
	}
	return asserver()
}

func asserver() string { return filepath.Join(binaries, "asserver") }
func asctl() string    { return filepath.Join(binaries, "asctl") }
func webapp() string   { return filepath.Join(binaries, "webapp") }
func receiver() string { return filepath.Join(binaries, "receiver") }
