package process

import (
	"context"
	"fmt"
	"os"
	"sync"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/asctl/as/internal/autoscaling/phrase"
	"github.com/asctl/as/internal/providers"
)

// children are the processes that this node started and must reap: the parent of an instance is the process that forked
// its starter. When that node dies, init becomes the parent. One goroutine for each child waits on its pidfd, which
// needs no thread. close ends the goroutines and leaves the children running.
type children struct {
	mu     sync.Mutex
	closed bool
	byPID  map[int]*child
	group  sync.WaitGroup
}

type child struct {
	pid   int
	pidfd *os.File
	done  chan struct{} // closed when the child is reaped and recorded, or abandoned
}

func (c *children) watch(p *Provider, instance string, pid, descriptor int) {
	// The descriptor must not block, so that the runtime's poller accepts it.
	_ = unix.SetNonblock(descriptor, true)
	one := &child{pid: pid, pidfd: os.NewFile(uintptr(descriptor), "pidfd"), done: make(chan struct{})}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.closed {
		_ = one.pidfd.Close()
		return
	}
	if c.byPID == nil {
		c.byPID = make(map[int]*child)
	}
	c.byPID[pid] = one
	c.group.Go(func() {
		if status, ok := one.wait(); ok {
			recordExit(p, instance, pid, status)
		}
		_ = one.pidfd.Close()
		close(one.done)
		c.forget(one)
	})
}

// wait reaps the child. It returns false if the provider closes first.
func (c *child) wait() (status syscall.WaitStatus, ok bool) {
	raw, err := c.pidfd.SyscallConn()
	if err != nil {
		return 0, false
	}
	_ = raw.Read(func(uintptr) bool { // called again when the pidfd signals the end
		pid, err := ignoringEINTR(func() (int, error) { return syscall.Wait4(c.pid, &status, syscall.WNOHANG, nil) })
		ok = err == nil && pid == c.pid
		return ok || err != nil
	})
	return status, ok
}

// forget keeps another child that has the same number by now.
func (c *children) forget(one *child) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.byPID[one.pid] == one {
		delete(c.byPID, one.pid)
	}
}

// recordExit records how the instance's process ended. It does nothing if the child was not that process, if the exit is
// recorded already, or if the instance is gone.
func recordExit(p *Provider, instance string, pid int, status syscall.WaitStatus) {
	r, err := readRun(p.paths, instance)
	if err != nil || r == nil || r.PID != pid {
		return
	}
	ended := exitOf(pid, status)
	if status.ExitStatus() > 0 {
		ended.Message += p.lastOutput(instance)
	}
	_ = writeOnce(p.paths.instance(instance, exitFile), ended)
}

func exitOf(pid int, status syscall.WaitStatus) exit {
	code, message := status.ExitStatus(), fmt.Sprintf("exit status %d", status.ExitStatus())
	if status.Signaled() {
		code, message = 128+int(status.Signal()), fmt.Sprintf("signal: %s", status.Signal())
	}
	return exit{PID: pid, Message: message, Time: time.Now().UTC(), Status: providers.Exit{Known: true, Code: int32(code)}}
}

// lastOutput returns the last line of the instance's log as a clause of a message, or "" if there is none.
func (p *Provider) lastOutput(instance string) string {
	mask := p.maskOf(instance)
	if mask == nil {
		return ""
	}
	last := p.paths.lastLine(instance, mask)
	if last == "" {
		return ""
	}
	return fmt.Sprintf(phrase.LastOutput+"%q", last) + addressHint(last)
}

// awaitReaped waits until the end of a process is recorded, if this node must reap it.
func (c *children) awaitReaped(ctx context.Context, pid int) {
	c.mu.Lock()
	one := c.byPID[pid]
	c.mu.Unlock()
	if one == nil {
		return
	}
	select {
	case <-one.done:
	case <-ctx.Done():
	}
}

func (c *children) close() {
	c.mu.Lock()
	c.closed = true
	for _, one := range c.byPID {
		_ = one.pidfd.Close() // ends its goroutine
	}
	c.mu.Unlock()
	c.group.Wait()
}
