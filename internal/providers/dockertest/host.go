package dockertest

import (
	"context"
	"fmt"
	"os"
	"syscall"
	"time"

	"github.com/moby/moby/client"

	"github.com/asctl/as/internal/providers/hosttest"
)

// Host is a host with a Docker Engine as it is installed: the default bridge has the same addresses on each host, and
// iptables lets other hosts reach published ports only.
type Host struct {
	*hosttest.Host
	Address string // 198.19.NUMBER.2
	Client  *client.Client

	number int
	flags  []string // of dockerd
}

// StartHost starts a host and connects it to the network namespace of the calling thread, which must be the caller's own;
// see hosttest.Host.Route. Close stops it.
func StartHost(ctx context.Context, number int, flags ...string) (*Host, error) {
	if os.Geteuid() != 0 {
		return nil, ErrNotRoot
	}
	host, err := hosttest.Start("")
	if err != nil {
		return nil, err
	}
	h := &Host{Host: host, Address: fmt.Sprintf("198.19.%d.2", number), number: number, flags: flags}
	if h.Client, err = client.New(client.WithHost(h.Endpoint())); err == nil {
		err = h.Serve(ctx)
	}
	if err != nil {
		host.Close()
		return nil, err
	}
	return h, nil
}

// Endpoint returns where the engine listens.
func (h *Host) Endpoint() string { return "unix://" + h.Path("socket") }

// Serve connects the host and starts its engine. Call it again after Boot.
func (h *Host) Serve(ctx context.Context) error {
	if err := h.Route(h.number); err != nil {
		return err
	}
	for _, name := range []string{"exec", "pid"} { // a host boots without them
		if err := os.RemoveAll(h.Path(name)); err != nil {
			return err
		}
	}
	log, err := os.Create(h.Path("log"))
	if err != nil {
		return err
	}
	defer log.Close()
	// The engine filters forwarded packets only if it is the one that turns forwarding on.
	dockerd := h.Command("sh", "-ec", `echo 0 >/proc/sys/net/ipv4/ip_forward; exec "$@"`, "sh",
		"dockerd", "--data-root", h.Path("data"), "--exec-root", h.Path("exec"), "-p", h.Path("pid"), "-H", h.Endpoint())
	dockerd.Args = append(dockerd.Args, storeFlags()...)
	dockerd.Args = append(dockerd.Args, h.flags...)
	dockerd.Stdout, dockerd.Stderr = log, log
	dockerd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	if err := dockerd.Start(); err != nil {
		return err
	}
	go func() { _ = dockerd.Wait() }() // it exits with the host
	if err := awaitEngine(ctx, h.Client, log.Name()); err != nil {
		return err
	}
	return checkStore(ctx, h.Client)
}

// awaitEngine returns when the engine responds, or an error with its log.
func awaitEngine(ctx context.Context, engine *client.Client, log string) error {
	for deadline := time.Now().Add(time.Minute); ; time.Sleep(20 * time.Millisecond) {
		_, err := engine.Ping(ctx, client.PingOptions{})
		if err == nil {
			return nil
		}
		if time.Now().After(deadline) || ctx.Err() != nil {
			text, _ := os.ReadFile(log) // for the message only
			return fmt.Errorf("dockerd does not start: %w: %s", err, text)
		}
	}
}
