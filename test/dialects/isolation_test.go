package dialects

import (
	"fmt"
	"net"
	"os"
	"os/exec"
	"syscall"
	"testing"

	"github.com/asctl/as/test/binaries"
	"github.com/asctl/as/test/tier"
)

// isolatedMark is set in the process that runs the tests.
const isolatedMark = "AS_TEST_ISOLATED"

// runIsolated runs the tests in a network namespace that has only loopback, so that no client can reach a cloud.
func runIsolated(built string) int {
	tests := exec.Command("sh", append([]string{"-c", `ip link set lo up && exec "$@"`, "sh"}, os.Args...)...)
	tests.Env = append(os.Environ(), isolatedMark+"=1", binaries.Variable+"="+built,
		"AWS_EC2_METADATA_DISABLED=true", "ALIBABA_CLOUD_ECS_METADATA_DISABLED=true")
	tests.Stdout, tests.Stderr = os.Stdout, os.Stderr
	tests.SysProcAttr = &syscall.SysProcAttr{Cloneflags: syscall.CLONE_NEWNET}
	if err := tests.Start(); err != nil {
		fmt.Fprintln(os.Stderr, "these tests need root, for a network namespace:", err)
		return 1
	}
	if tests.Wait() != nil {
		return 1
	}
	return 0
}

func TestClientsHaveOnlyLoopback(t *testing.T) {
	tier.Soak(t, "dialects")
	all, err := net.Interfaces()
	if err != nil {
		t.Fatal(err)
	}
	for _, i := range all {
		if i.Flags&net.FlagUp != 0 && i.Flags&net.FlagLoopback == 0 {
			t.Errorf("the interface %s is up", i.Name)
		}
	}
}
