// Package kernel_test runs AS on a virtual machine that has what new servers have: cgroup v2, AppArmor and containerd's
// image store. Its CPU is emulated, so on a busy computer the timeouts of AS expire.
package kernel_test

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"testing"

	"github.com/asctl/as/internal/providers/contracttest"
	"github.com/asctl/as/test/binaries"
	"github.com/asctl/as/test/rig"
)

// host is the virtual machine, and the computer that manages it. That has the files of testdata.
type host struct {
	*testing.T
	vm *rig.Virtual
}

func bootHost(t *testing.T) *host {
	t.Helper()
	if os.Getuid() != 0 || runtime.GOARCH != "amd64" {
		t.Skip("NOT TESTED: the virtual machine needs root on amd64")
	}
	for program, debian := range rig.VirtualPrograms {
		contracttest.NeedProgram(t, program, debian)
	}
	directory := binaries.Dir(t)
	programs := rig.Binaries{Asctl: filepath.Join(directory, "asctl"), Asserver: filepath.Join(directory, "asserver")}
	vm, err := rig.StartVirtual(t.Context(), programs, "busybox:1")
	h := &host{T: t, vm: vm}
	h.must(err)
	t.Cleanup(vm.Close)
	h.must(os.CopyFS(vm.You.Path("/root"), os.DirFS("testdata")))
	return h
}

// try runs a subtest, and reports whether it has passed.
func (h *host) try(name string, test func(*host)) bool {
	passed := h.Run(name, func(t *testing.T) { test(&host{T: t, vm: h.vm}) })
	if !passed {
		h.on("journalctl -q -n 40 -u asserver -u docker; dmesg | tail")
	}
	return passed
}

// step runs a subtest on which the following ones depend.
func (h *host) step(name string, test func(*host)) {
	if !h.try(name, test) {
		h.FailNow()
	}
}

func (h *host) must(err error) {
	h.Helper()
	if err != nil {
		h.Fatal(err)
	}
}

// on runs a script on the host. It must succeed, with output that matches the patterns.
func (h *host) on(script string, patterns ...string) {
	h.Helper()
	h.must(h.check(h.vm.Run, script, patterns))
}

// you does the same on your computer.
func (h *host) you(script string, patterns ...string) {
	h.Helper()
	h.must(h.check(h.terminal, script, patterns))
}

// await repeats a script on your computer until it succeeds, with output that matches the patterns.
func (h *host) await(script string, patterns ...string) {
	h.Helper()
	h.must(rig.RetrySlowly(h.Context(), func() error { return h.check(h.terminal, script, patterns) }))
}

func (h *host) terminal(ctx context.Context, script string) (string, error) {
	return h.vm.You.Run(ctx, script)
}

func (h *host) check(run func(context.Context, string) (string, error), script string, patterns []string) error {
	h.Helper()
	ctx, cancel := context.WithTimeout(h.Context(), rig.VirtualTimeout)
	defer cancel()
	output, err := run(ctx, script)
	if err != nil {
		return err
	}
	for _, pattern := range patterns {
		if !regexp.MustCompile("(?m)" + pattern).MatchString(output) {
			return fmt.Errorf("the output of %s does not match %q:\n%s", script, pattern, output)
		}
	}
	h.Logf("$ %s\n%s", script, output)
	return nil
}
