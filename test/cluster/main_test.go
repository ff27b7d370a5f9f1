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
		build := exec.Command("go", "build", "-ldflags=-s -w", "-o", dir+string(filepath.Separator), source)
		build.Dir, build.Stderr = filepath.Join("..", ".."), os.Stderr
		if err := build.Run(); err != nil {
			fmt.Fprintf(os.Stderr, "build %s: %v\n", source, err)
			return 1
		}
	}
	if raceEnabled {
		racedServer = filepath.Join(dir, "raced", "asserver")
		build := exec.Command("go", "build", "-race", "-ldflags=-s -w", "-o", racedServer, "../../cmd/asserver")
		if out, err := build.CombinedOutput(); err != nil {
			fmt.Fprintf(os.Stderr, "%s: %v\n%s", build, err, out)
			return 1
		}
	}
	return m.Run()
}

// racedServer is asserver with the race detector, if the tests have it.
var racedServer string

// alwaysRaced matches the tests that between them keep most parts of a node busy at once. The race detector makes nodes
// many times slower, so only make soak gives it to the nodes of the other tests.
var alwaysRaced = regexp.MustCompile(
	`^Test(Workflow|HooksHold|ClientsOfAllNodes|AJobRuns|ASecondApplication|TheExampleWakes|OneRequestID|ProcessesOutlive)`)

// serverFor returns the binary that the test's nodes run.
func serverFor(t *testing.T) string {
	wantsDetector := os.Getenv("SOAK") != "" || alwaysRaced.MatchString(t.Name())
	if racedServer != "" && wantsDetector {
		return racedServer
	}
	return asserver()
}

func asserver() string { return filepath.Join(binaries, "asserver") }
func asctl() string    { return filepath.Join(binaries, "asctl") }
func webapp() string   { return filepath.Join(binaries, "webapp") }
func receiver() string { return filepath.Join(binaries, "receiver") }
