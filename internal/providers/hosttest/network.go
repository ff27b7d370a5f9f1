package hosttest

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"syscall"
)

// insideKey marks the process that runs in a network namespace of its own.
const insideKey = "AS_TEST_INSIDE"

// EnterOwnNetwork runs this program again in a new network namespace, to which hosts can be routed, and exits with its
// status. It returns in that second run, and without root.
func EnterOwnNetwork() {
	if !needsOwnNetwork() {
		return
	}
	again := againInOwnNetwork()
	again.Stdin, again.Stdout, again.Stderr = os.Stdin, os.Stdout, os.Stderr
	err := again.Run()
	if exit, ok := errors.AsType[*exec.ExitError](err); ok {
		os.Exit(max(exit.ExitCode(), 1))
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	os.Exit(0)
}

func needsOwnNetwork() bool { return os.Getenv(insideKey) == "" && os.Geteuid() == 0 }

// againInOwnNetwork returns the command line of this program, with further arguments, in a new network namespace.
func againInOwnNetwork(args ...string) *exec.Cmd {
	again := exec.Command("/proc/self/exe", slices.Concat(os.Args[1:], args)...)
	again.Env = append(os.Environ(), insideKey+"=1")
	again.SysProcAttr = &syscall.SysProcAttr{Cloneflags: syscall.CLONE_NEWNET}
	return again
}
