//go:build !linux

package cli

import "syscall"

// processAttributes serves only the tests of asctl, since nodes run on Linux.
func processAttributes() *syscall.SysProcAttr { return &syscall.SysProcAttr{Setsid: true} }
