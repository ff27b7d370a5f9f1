package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"time"

	"github.com/asctl/as/test/cluster/nodes"

	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// realProviders are the parts as asserver knows them. %[1]s is their directory.
const realProviders = `
providers:
  compute:
    containers: {type: docker, hosts: {h1: {zone: a, endpoint: "unix://%[1]s/docker.sock"}}}
  balancer:
    edge: {type: haproxy, sockets: ["unix:%[1]s/admin.sock"], pools: {web: {backend: be_web}}}
  access-list:
    db: {type: postgres, dsn: {file: %[1]s/dsn}, lists: {shop: {database: shop, user: app}}}
  metric-source:
    prom: {type: prometheus, url: "http://` + prometheusAddress + `"}
`

// isolated marks the process that runs in a network of its own.
const isolated = "AS_DEMO_ISOLATED"

// isolate runs this program again in a network namespace of its own, so that the demo neither needs ports nor changes
// the host's firewall.
func isolate(ctx context.Context) error {
	if os.Geteuid() != 0 {
		return errors.New("containers need root: run it with sudo")
	}
	again := exec.CommandContext(ctx, "/proc/self/exe", os.Args[1:]...)
	again.Stdin, again.Stdout, again.Stderr = os.Stdin, os.Stdout, os.Stderr
	again.Env = append(os.Environ(), isolated+"=1")
	again.SysProcAttr = &syscall.SysProcAttr{Cloneflags: syscall.CLONE_NEWNET}
	again.Cancel = func() error { return again.Process.Signal(syscall.SIGTERM) } // it stops what it has started
	return again.Run()
}

func runReal(ctx context.Context, binary, dir string) error {
	if out, err := exec.Command("ip", "link", "set", "lo", "up").CombinedOutput(); err != nil {
		return fmt.Errorf("ip link set lo up: %w: %s", err, out)
	}
	files := filepath.Join(dir, "parts")
	if err := os.Mkdir(files, 0o755); err != nil {
		return err
	}
	cluster, err := nodes.New(nodes.Options{
		Binary: binary, Dir: filepath.Join(dir, "nodes"), Detached: true, Providers: fmt.Sprintf(realProviders, files),
	})
	if err != nil {
		return err
	}
	var rest []string
	for _, n := range cluster.Nodes {
		rest = append(rest, n.HTTP)
	}
	webapp := filepath.Join(filepath.Dir(binary), "as-webapp")
	parts, err := startParts(ctx, files, webapp, rest)
	if err != nil {
		return err
	}
	defer parts.stop()
	if err := os.WriteFile(filepath.Join(files, "dsn"), []byte(parts.database.DSN("postgres")), 0o600); err != nil {
		return err
	}
	return withCluster(ctx, cluster, func() error {
		return story(ctx, cluster, "examples/containers.yaml", func(ctx context.Context, t *teller) error {
			return t.tellOfParts(ctx, parts)
		})
	})
}

// Requests per second: always, and while there is load.
const (
	quietRate = 10
	busyRate  = 60
)

// inService is the moment at which there are n instances, and all are in service.
func inService(n int) func(picture) bool {
	return func(p picture) bool { return p.in(pb.Instance_IN_SERVICE) == n && len(p.instances) == n }
}

func (t *teller) tellOfParts(ctx context.Context, parts *parts) error {
	t.load = newLoad("http://" + haproxyAddress + "/")
	if err := parts.refuseStranger(ctx); err != nil {
		return err
	}
	t.screen.say("two containers behind HAProxy; PostgreSQL lets in these two only")
	if err := t.until(ctx, time.Minute, inService(2)); err != nil {
		return err
	}
	endQuiet := t.loading(ctx, quietRate)
	defer endQuiet()

	t.screen.say("%d requests/s, each with a query: the alarm on Prometheus' numbers asks for ten", quietRate+busyRate)
	endBusy := t.loading(ctx, busyRate)
	defer endBusy()
	if err := t.until(ctx, time.Minute, scalingOut); err != nil {
		return err
	}
	if err := t.killLeader(ctx); err != nil {
		return err
	}
	if err := t.until(ctx, 2*time.Minute, inService(10)); err != nil {
		return err
	}
	if err := t.killed.Start(); err != nil {
		return err
	}

	t.screen.say("%d requests/s: the other alarm asks for two; %s is back", quietRate, t.killed.ID)
	endBusy()
	if err := t.until(ctx, 3*time.Minute, inService(2)); err != nil {
		return err
	}
	endQuiet()
	if err := t.summary(ctx); err != nil {
		return err
	}
	return parts.summary(ctx)
}
