package process

import (
	"os"
	"os/signal"
	"runtime"
	"syscall"

	"golang.org/x/sys/unix"

	"github.com/asctl/as/internal/providers"
)

// RunsJobs implements providers.JobRunner.
func (p *Provider) RunsJobs() {}

// isSupervised reports whether the machine's exit status must outlive the node that has started it.
func isSupervised(spec providers.MachineSpec) bool { return spec.Job != nil || spec.SingleUse }

// supervise runs the command as a child and records its exit, which only a parent can learn. It returns only
// if the command does not start.
func (s starter) supervise(user *account, lock *os.File, file string, args, env []string) error {
	runtime.LockOSThread()                 // Pdeathsig and the prctl belong to the thread that forks
	signal.Notify(make(chan os.Signal, 1)) // signals to the group are for the command
	stops := make(chan os.Signal, 1)
	signal.Notify(stops, unix.SIGTERM)
	sys := &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	if user != nil {
		sys.Credential = &syscall.Credential{Uid: uint32(user.UID), Gid: uint32(user.GID), NoSetGroups: os.Geteuid() != 0}
		if err := unix.Prctl(unix.PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0); err != nil {
			return err
		}
	}
	pid, err := syscall.ForkExec(file, args, &syscall.ProcAttr{Env: env, Files: []uintptr{0, 1, 2, lock.Fd()}, Sys: sys})
	if err != nil {
		return err
	}
	_ = unix.Close(reportDescriptor)
	go forwardStops(stops, pid)
	var status syscall.WaitStatus
	if _, err := ignoringEINTR(func() (int, error) { return syscall.Wait4(pid, &status, 0, nil) }); err != nil {
		os.Exit(1)
	}
	ended := exitOf(os.Getpid(), status)
	_ = writeOnce(s.paths.instance(s.instance, exitFile), ended) // else the node that reaps this process tries
	os.Exit(int(ended.Status.Code))
	return nil
}

// forwardStops passes SIGTERM on to a command that has made a process group of its own, as timeout does.
func forwardStops(stops <-chan os.Signal, pid int) {
	for range stops {
		_ = unix.Kill(-pid, unix.SIGTERM) // other commands lead no group, and have got the signal already
	}
}

// notRunnable gives the error about a command the class that its machine calls for.
func notRunnable(spec providers.MachineSpec, err error) error {
	if spec.Job == nil {
		return err
	}
	return providers.Errorf(providers.Failed, "%w", err)
}
