package main

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"strconv"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// keeperName is the first word of a keeper's command line.
const keeperName = "as-suite-keeper"

// gracePeriod is how long the processes of a step may take to stop. An engine gives its containers 10 seconds.
var gracePeriod = 15 * time.Second

// addKeeper puts a copy of this program between the runner and a command. That keeper adopts the orphans below the
// command, such as daemons with sessions of their own, and ends them with the step. It also does if the runner is killed.
func addKeeper(c *exec.Cmd) {
	c.Path = "/proc/self/exe" // another run may replace the file
	c.Args = append([]string{keeperName}, c.Args...)
	c.SysProcAttr.Pdeathsig = syscall.SIGINT
}

// actAsKeeper returns only if addKeeper has not started this process.
func actAsKeeper() {
	if os.Args[0] != keeperName {
		return
	}
	if err := keep(untilSignal(), os.Args[1:]); err != nil {
		fmt.Fprintf(os.Stderr, "%s: %v\n", os.Args[1], err)
		os.Exit(1)
	}
	os.Exit(0)
}

// keep runs a command, and returns when nothing is left of it. It signals only children that it has not yet reaped, so
// no ID can have passed to a stranger. When one dies, its own children take its place.
func keep(ctx context.Context, line []string) error {
	if err := unix.Prctl(unix.PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0); err != nil {
		return fmt.Errorf("adopt its orphans: %w", err)
	}
	exits := make(chan os.Signal, 1)
	signal.Notify(exits, syscall.SIGCHLD)
	c := exec.Command(line[0], line[1:]...)
	c.Stdout = os.Stdout
	c.Stderr = os.Stderr
	c.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	if err := c.Start(); err != nil {
		return err
	}
	for {
		select {
		case <-ctx.Done():
			_ = syscall.Kill(-c.Process.Pid, syscall.SIGINT) // it may just have ended
			endChildren(map[int]bool{c.Process.Pid: true})
			return context.Cause(ctx)
		case <-exits:
			ended, _ := reap()
			if status, hasEnded := ended[c.Process.Pid]; hasEnded {
				endChildren(map[int]bool{})
				return errorOf(status)
			}
		}
	}
}

func errorOf(status syscall.WaitStatus) error {
	switch {
	case status.Signaled():
		return fmt.Errorf("signal: %s", status.Signal())
	case status.ExitStatus() != 0:
		return fmt.Errorf("exit status %d", status.ExitStatus())
	}
	return nil
}

// endChildren asks each child to stop that was not asked yet, and kills those that outlast the grace period. It gives up
// on one that hangs in the kernel.
func endChildren(asked map[int]bool) {
	for start := time.Now(); time.Since(start) < gracePeriod+10*time.Second; time.Sleep(50 * time.Millisecond) {
		if _, hasMore := reap(); !hasMore {
			return
		}
		for _, pid := range children() {
			if time.Since(start) > gracePeriod {
				_ = syscall.Kill(pid, syscall.SIGKILL) // the next round tries again
			} else if !asked[pid] {
				asked[pid] = syscall.Kill(pid, syscall.SIGTERM) == nil
			}
		}
	}
}

// reap collects the children that have ended, without waiting for the others.
func reap() (ended map[int]syscall.WaitStatus, hasMore bool) {
	ended = map[int]syscall.WaitStatus{}
	for {
		var status syscall.WaitStatus
		pid, err := syscall.Wait4(-1, &status, syscall.WNOHANG, nil)
		if pid <= 0 {
			return ended, err == nil
		}
		ended[pid] = status
	}
}

// children reads the parent of each process, since not every kernel lists a process's children.
func children() (pids []int) {
	parentLine := fmt.Appendf(nil, "\nPPid:\t%d\n", os.Getpid())
	entries, _ := os.ReadDir("/proc") // the keeper was started from there
	for _, entry := range entries {
		status, _ := os.ReadFile("/proc/" + entry.Name() + "/status") // it may be gone
		if pid, err := strconv.Atoi(entry.Name()); err == nil && bytes.Contains(status, parentLine) {
			pids = append(pids, pid)
		}
	}
	return pids
}
