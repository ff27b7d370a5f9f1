package rig

import (
	"bytes"
	"context"
	_ "embed"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strconv"
	"sync"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// Timeout is how long a change may take on a busy computer.
const Timeout = 2 * time.Minute

//go:embed boot.sh
var bootScript string

// Machine has a copy of the files of this computer or of Debian 13, and a systemd and a network of its own.
type Machine struct {
	Name    string
	Address string // in the network of a Rig
	PID     string // of its systemd, outside the machine
	// PowerOff kills all processes, and discards the disk and the cgroups.
	PowerOff func()

	process *os.Process
	system  string
}

// ownSystem is the directory of this computer's files.
const ownSystem = "/"

// disk is what a machine boots from.
type disk struct {
	// system is the directory of the files that the machine begins with. It is never written to.
	system string
	// written is what an earlier machine has changed in them. It is nil at the first boot.
	written *os.File
}

// Boot boots a machine without a network. The caller must power it off.
func Boot(ctx context.Context, name string) (*Machine, error) {
	return boot(ctx, name, disk{system: ownSystem})
}

func boot(ctx context.Context, name string, from disk) (*Machine, error) {
	directory, err := os.MkdirTemp("", "as-machine-")
	if err != nil {
		return nil, err
	}
	groups, err := createCgroups()
	if err != nil {
		return nil, errors.Join(err, os.Remove(directory))
	}
	var console bytes.Buffer
	c := exec.Command("/bin/sh", "-c", bootScript, "boot.sh", directory, name)
	c.Env = append(os.Environ(), "CGROUPS="+groups.table, "SYSTEM="+from.system)
	if from.written != nil {
		c.Args = append(c.Args, "/proc/self/fd/3")
		c.ExtraFiles = []*os.File{from.written}
	}
	c.Stdout, c.Stderr = &console, &console
	c.SysProcAttr = &syscall.SysProcAttr{
		Cloneflags: unix.CLONE_NEWNS | unix.CLONE_NEWPID | unix.CLONE_NEWUTS | unix.CLONE_NEWIPC | unix.CLONE_NEWNET,
		Pdeathsig:  syscall.SIGKILL,
	}
	if err := c.Start(); err != nil {
		return nil, errors.Join(err, os.Remove(directory), groups.remove())
	}
	m := &Machine{Name: name, PID: strconv.Itoa(c.Process.Pid), process: c.Process, system: from.system}
	m.PowerOff = sync.OnceFunc(func() {
		_ = c.Process.Kill()
		_ = c.Wait()
		_ = os.Remove(directory)
		if err := groups.remove(); err != nil {
			fmt.Fprintf(os.Stderr, "the cgroups of %s stay: %v\n", name, err)
		}
	})
	if err := Retry(ctx, func() error { return m.checkBooted(ctx) }); err != nil {
		m.PowerOff()
		return nil, fmt.Errorf("boot %s: %w: %s", name, err, &console)
	}
	return m, nil
}

func (m *Machine) checkBooted(ctx context.Context) error {
	// Until systemd runs, a command would see the real files of this computer.
	if program, _ := os.ReadFile(filepath.Join("/proc", m.PID, "comm")); string(program) != "systemd\n" {
		return errors.New("systemd has not started")
	}
	_, err := m.Run(ctx, "systemctl is-system-running || { systemctl --failed; false; }; ip link set lo up")
	return err
}

// Command returns a command that runs a shell script as root in the machine.
func (m *Machine) Command(ctx context.Context, script string, args ...string) *exec.Cmd {
	enter := []string{"-t", m.PID, "-m", "-p", "-u", "-i", "-n", "-r", "-w", "/bin/sh", "-c", "cd; " + script, "sh"}
	c := exec.CommandContext(ctx, "nsenter", append(enter, args...)...)
	c.Env = []string{"PATH=/usr/sbin:/usr/bin:/sbin:/bin:/usr/local/bin", "HOME=/root"}
	c.WaitDelay = 10 * time.Second
	c.Err = errors.Join(c.Err, m.process.Signal(syscall.Signal(0))) // the PID of a machine that is off may be reused
	return c
}

// Run runs a script until its first failure, and returns its output. An error includes the output.
func (m *Machine) Run(ctx context.Context, script string, args ...string) (string, error) {
	output, err := m.Command(ctx, "set -e; "+script, args...).CombinedOutput()
	if err != nil {
		err = fmt.Errorf("%s: %.200s: %w\n%s", m.Name, script, err, output)
	}
	return string(output), err
}

// Path returns the path by which this process reaches a file of the machine.
func (m *Machine) Path(file string) string { return filepath.Join("/proc", m.PID, "root", file) }

// Copy copies a file of this computer to the machine, with its mode.
func (m *Machine) Copy(from, to string) error {
	if output, err := exec.Command("cp", "--remove-destination", from, m.Path(to)).CombinedOutput(); err != nil {
		return fmt.Errorf("copy %s to %s: %w: %s", from, m.Name, err, output)
	}
	return nil
}

// Dial opens a TCP connection from the machine to an IP address and port.
func (m *Machine) Dial(ctx context.Context, address string) (conn net.Conn, err error) {
	err = m.InNetwork(func() error {
		conn, err = new(net.Dialer).DialContext(ctx, "tcp", address)
		return err
	})
	return conn, err
}

// InNetwork calls f on a thread in the machine's network namespace. Processes that f starts inherit it.
func (m *Machine) InNetwork(f func() error) error {
	return inNetwork(filepath.Join("/proc", m.PID, "ns/net"), f)
}

// InNetworkOf is InNetwork for one of the machine's processes, such as that of a container.
func (m *Machine) InNetworkOf(pid string, f func() error) error {
	return inNetwork(m.Path(filepath.Join("/proc", pid, "ns/net")), f)
}

func inNetwork(namespace string, f func() error) error {
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	outside, err := os.Open("/proc/thread-self/ns/net")
	if err != nil {
		return err
	}
	defer outside.Close()
	inside, err := os.Open(namespace)
	if err != nil {
		return err
	}
	defer inside.Close()
	if err := unix.Setns(int(inside.Fd()), unix.CLONE_NEWNET); err != nil {
		return err
	}
	defer func() {
		// The thread cannot be discarded: that would kill the machines that it started.
		if err := unix.Setns(int(outside.Fd()), unix.CLONE_NEWNET); err != nil {
			panic(err)
		}
	}()
	return f()
}

// Retry calls check until it succeeds. After Timeout, it returns the last error.
func Retry(ctx context.Context, check func() error) error {
	return retry(ctx, Timeout, 500*time.Millisecond, check)
}

func retry(ctx context.Context, timeout, maxDelay time.Duration, check func() error) error {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	for delay := maxDelay / 10; ; delay = min(delay*3/2, maxDelay) {
		err := check()
		if err == nil {
			return nil
		}
		select {
		case <-ctx.Done():
			return err
		case <-time.After(delay):
		}
	}
}
