package programs

import (
	"fmt"
	"os"
	"os/exec"
	"testing"

	"github.com/asctl/as/internal/providers/contracttest"
	"github.com/asctl/as/internal/providers/hosttest"
)

func TestMain(m *testing.M) {
	hosttest.EnterOwnNetwork()
	m.Run()
	fmt.Print(grid, habitGrid, deploys, assetGrid, browserDeploys, repairs)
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
