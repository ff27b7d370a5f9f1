package programs

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/asctl/as/internal/providers/contracttest"
	"github.com/asctl/as/internal/providers/hosttest"
)

// unlimitedRelease is the last release whose balancer gives a target every request immediately.
const unlimitedRelease = "0d668c28"

const repository = "../.."

// binaries has asserver and asctl, and those of a release in a directory with its name. AS_BINARIES names one that is
// kept between runs.
var binaries = os.Getenv("AS_BINARIES")

var soak = os.Getenv("SOAK") != ""

func TestMain(m *testing.M) {
	hosttest.EnterOwnNetwork()
	if binaries == "" {
		var err error
		binaries, err = os.MkdirTemp("", "as-programs-")
		if err != nil {
			fmt.Fprintln(os.Stderr, err)
			os.Exit(1)
		}
		defer os.RemoveAll(binaries)
	}
	m.Run()
	fmt.Print(grid, comparisons, deploys, assetGrid, browserDeploys, repairs)
}

// needMachine skips a test that this machine cannot run, and prepares the network.
func needMachine(t *testing.T) {
	need(t, map[string]string{"dockerd": "docker.io", "iptables": "iptables", "ip": "iproute2", "tini": "tini"})
	if os.Geteuid() != 0 {
		t.Skip("NOT TESTED: containers and limits of CPU need root")
	}
	run(t, "ip", "link", "set", "lo", "up")
}

// need skips a test unless the programs are installed. The values are their Debian packages.
func need(t *testing.T, programs map[string]string) {
	for program, debian := range programs {
		contracttest.NeedProgram(t, program, debian)
	}
}

// buildCurrent returns the directory with this checkout's binaries.
func buildCurrent(t *testing.T) string {
	if !isBuilt(binaries) {
		build(t, repository, binaries)
	}
	return binaries
}

// buildRelease returns the directory with the binaries of a commit.
func buildRelease(t *testing.T, commit string) string {
	dir := filepath.Join(binaries, commit)
	if isBuilt(dir) {
		return dir
	}
	source := t.TempDir()
	archive := filepath.Join(source, "source.tar")
	run(t, "git", "-C", repository, "archive", "--output", archive, commit)
	run(t, "tar", "-xf", archive, "-C", source)
	build(t, source, dir)
	return dir
}

func isBuilt(dir string) bool {
	_, err := os.Stat(filepath.Join(dir, "asserver"))
	return err == nil
}

func build(t *testing.T, source, dir string) {
	run(t, "go", "-C", source, "build", "-buildvcs=false", "-ldflags=-s -w", "-o", dir+"/", "./cmd/asserver", "./cmd/asctl")
}

func run(t *testing.T, argv ...string) {
	t.Helper()
	out, err := exec.Command(argv[0], argv[1:]...).CombinedOutput()
	if err != nil {
		t.Fatalf("%v: %v\n%s", argv, err, out)
	}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
