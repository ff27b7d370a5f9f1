package cli

import "syscall"

// processAttributes gives a program a session of its own, so that it finds no terminal to ask questions on, and can be
// killed with its children. It dies with the node.
func processAttributes() *syscall.SysProcAttr {
	return &syscall.SysProcAttr{Setsid: true, Pdeathsig: syscall.SIGKILL}
}
