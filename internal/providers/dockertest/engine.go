package dockertest

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/moby/moby/client"
)

// Engine is a Docker Engine with a directory and a network namespace of its own. It touches no other engine of the host.
type Engine struct {
	Directory string
	Network   *os.File // its namespace
	Client    *client.Client
	Flags     []string // of dockerd, from the next Start on; they override the usual ones

	command *exec.Cmd
	podman  bool
}

// ErrNotRoot means that the test may not start engines.
var ErrNotRoot = errors.New("Docker Engines need root")

// New starts an engine. Close ends it. With AS_ENGINE=podman in the environment, it is Podman's.
func New() (*Engine, error) { return newEngine(os.Getenv("AS_ENGINE") == "podman", false) }

// NewSmall starts a Docker Engine whose directory "data" is a file system of 64 MiB.
func NewSmall() (*Engine, error) { return newEngine(false, true) }

// NewPodman starts Podman's service.
func NewPodman() (*Engine, error) { return newEngine(true, false) }

func newEngine(podman, small bool) (*Engine, error) {
	if os.Geteuid() != 0 {
		return nil, ErrNotRoot
	}
	directory, err := os.MkdirTemp("", "as-docker-") // a short path: those of sockets are limited
	if err != nil {
		return nil, err
	}
	e := &Engine{Directory: directory, podman: podman}
	e.Client, err = client.New(client.WithHost(e.Endpoint()))
	if err == nil && small {
		err = errors.Join(os.Mkdir(e.Path("data"), 0o700), syscall.Mount("tmpfs", e.Path("data"), "tmpfs", 0, "size=64m"))
	}
	if err == nil {
		err = e.Start()
	}
	if err != nil {
		e.Close()
		return nil, err
	}
	return e, nil
}

// Endpoint returns where the engine listens.
func (e *Engine) Endpoint() string { return "unix://" + e.Path("socket") }

// Path returns the path of a file in the engine's directory.
func (e *Engine) Path(name string) string { return filepath.Join(e.Directory, name) }

// Start starts the engine, also again.
func (e *Engine) Start() error {
	log, err := os.OpenFile(e.Path("log"), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	defer func() { _ = log.Close() }()
	argv := []string{"dockerd", "--data-root", e.Path("data"), "--exec-root", e.Path("exec"), "-p", e.Path("pid"),
		"-H", e.Endpoint(), "--bip", "198.18.0.1/16", "--live-restore", "--insecure-registry", "198.18.0.0/16"}
	argv = append(argv, storeFlags()...)
	argv = append(argv, e.Flags...)
	if e.podman {
		argv = e.Podman("system", "service", "--time", "0", e.Endpoint()).Args
	}
	if e.Network != nil { // its containers are there
		argv = append([]string{"nsenter", "--net=/proc/self/fd/3"}, argv...)
	}
	e.command = exec.Command(argv[0], argv[1:]...)
	e.command.Stdout, e.command.Stderr = log, log
	if e.Network != nil {
		e.command.ExtraFiles = []*os.File{e.Network}
	} else {
		e.command.SysProcAttr = &syscall.SysProcAttr{Cloneflags: syscall.CLONE_NEWNET}
	}
	if err := e.command.Start(); err != nil {
		return err
	}
	if e.Network == nil {
		if e.Network, err = os.Open(fmt.Sprintf("/proc/%d/ns/net", e.command.Process.Pid)); err != nil {
			return err
		}
	}
	if err := awaitEngine(context.Background(), e.Client, e.Path("log")); err != nil || e.podman {
		return err
	}
	return checkStore(context.Background(), e.Client)
}

// Podman returns a command of Podman for the engine's data.
func (e *Engine) Podman(args ...string) *exec.Cmd {
	flags := []string{"--root", e.Path("data"), "--runroot", e.Path("exec"), "--tmpdir", e.Path("tmp"),
		"--cgroup-manager", "cgroupfs", "--events-backend", "file"}
	return exec.Command("podman", append(flags, args...)...)
}

// Kill ends the engine at once, and containerd with it. The containers run on.
func (e *Engine) Kill() error {
	containerd, err := e.containerd()
	if err != nil {
		return err
	}
	_ = e.command.Process.Kill() // it may have ended
	_ = e.command.Wait()
	for syscall.Kill(containerd, 0) == nil { // ends when the first process of the host has reaped it
		time.Sleep(10 * time.Millisecond)
	}
	return nil
}

func (e *Engine) containerd() (pid int, err error) {
	text, err := os.ReadFile(e.Path("exec/containerd/containerd.pid"))
	if err != nil {
		return 0, err
	}
	return strconv.Atoi(strings.TrimSpace(string(text)))
}

// Stop shuts the engine down as systemd does, and waits for that.
func (e *Engine) Stop() error {
	if err := e.command.Process.Signal(syscall.SIGTERM); err != nil {
		return err
	}
	return e.command.Wait()
}

// Freeze stops the engine, and lets it go on. The containers run on.
func (e *Engine) Freeze(on bool) error {
	if on {
		return e.command.Process.Signal(syscall.SIGSTOP)
	}
	return e.command.Process.Signal(syscall.SIGCONT)
}

// Close removes the containers and ends the engine.
func (e *Engine) Close() {
	if e.command != nil && e.command.Process != nil {
		_ = e.Empty() // as far as possible
		_ = e.command.Process.Signal(syscall.SIGTERM)
		_ = e.command.Wait()
		_ = syscall.Unmount(e.Path("data"), 0) // an engine that was killed leaves a mount behind
	}
	_ = syscall.Unmount(e.Path("exec/netns/default"), syscall.MNT_DETACH) // if a container had the host's network
	if e.podman {
		_ = syscall.Unmount(e.Path("data/overlay"), syscall.MNT_DETACH) // unless its service has done so
	}
	_ = os.RemoveAll(e.Directory)
}

// Empty removes all containers and volumes.
func (e *Engine) Empty() error {
	ctx := context.Background()
	containers, err := e.Client.ContainerList(ctx, client.ContainerListOptions{All: true})
	if err != nil {
		return err
	}
	for _, c := range containers.Items {
		options := client.ContainerRemoveOptions{Force: true, RemoveVolumes: true}
		if _, err := e.Client.ContainerRemove(ctx, c.ID, options); err != nil {
			return err
		}
	}
	volumes, err := e.Client.VolumeList(ctx, client.VolumeListOptions{})
	if err != nil {
		return err
	}
	for _, v := range volumes.Items {
		if _, err := e.Client.VolumeRemove(ctx, v.Name, client.VolumeRemoveOptions{}); err != nil {
			return err
		}
	}
	return nil
}
