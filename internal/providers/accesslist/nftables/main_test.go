package nftables

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"syscall"
	"testing"

	"github.com/asctl/as/test/tier"
)

// insideKey marks the process that runs in a network namespace of its own.
const insideKey = "AS_NFTABLES_INSIDE"

// TestMain runs the tests in a network namespace, whose firewall ends with it.
func TestMain(m *testing.M) {
	if os.Getenv(insideKey) != "" {
		os.Exit(m.Run())
	}
	flag.Parse()
	if err := tier.CheckNamed("nft"); err != nil {
		fmt.Println(err)
		os.Exit(1)
	}
	_, missing := exec.LookPath("nft")
	if os.Geteuid() != 0 || missing != nil {
		fmt.Println("nftables: SKIPPED: the tests need root and the program nft (Debian package nftables)")
		os.Exit(0)
	}
	cmd := exec.Command("/proc/self/exe", os.Args[1:]...)
	cmd.Stdin, cmd.Stdout, cmd.Stderr = os.Stdin, os.Stdout, os.Stderr
	cmd.Env = append(os.Environ(), insideKey+"=1")
	cmd.SysProcAttr = &syscall.SysProcAttr{Cloneflags: syscall.CLONE_NEWNET, Pdeathsig: syscall.SIGKILL}
	err := cmd.Run()
	if exit, ok := errors.AsType[*exec.ExitError](err); ok {
		os.Exit(max(exit.ExitCode(), 1))
	}
	if err != nil {
		fmt.Fprintf(os.Stderr, "nftables: a network namespace cannot be made (root is needed): %v\n", err)
		os.Exit(1)
	}
}
