package main

import (
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"time"

	"github.com/moby/moby/client"
	"google.golang.org/grpc"

	"github.com/asctl/as/internal/providers/dockertest"
	"github.com/asctl/as/test/cluster/nodes"
)

// appImage has BusyBox.
const appImage = "app:1"

// singleNode is a node with an input of some size, whose files are in dir.
type singleNode struct {
	options
	dir    string
	size   int
	engine *dockertest.Host
	random *rand.Rand

	node *nodes.Node
	conn *grpc.ClientConn
	// closers are called in reverse order.
	closers []func()
}

func newSingleNode(o options, dir string, engine *dockertest.Host, size int) *singleNode {
	return &singleNode{options: o, dir: dir, size: size, engine: engine, random: rand.New(rand.NewPCG(o.seed, 0))}
}

// start runs the node. The caller must call close, also after an error.
func (s *singleNode) start(ctx context.Context, settings func(context.Context, *singleNode) (string, error)) error {
	if settings == nil {
		settings = simSettings
	}
	if err := os.MkdirAll(s.dir, 0o700); err != nil {
		return err
	}
	text, err := settings(ctx, s)
	if err != nil {
		return err
	}
	cluster, err := nodes.New(nodes.Options{Binary: s.asserver, Dir: s.dir, Size: 1, Providers: text, LogLevel: "warn"})
	if err != nil {
		return err
	}
	s.node = cluster.Nodes[0]
	s.closers = append(s.closers, cluster.Stop)
	if err := s.node.Configure("pprof-addr: " + profiles(s.node)); err != nil {
		return err
	}
	if err := cluster.Start(); err != nil {
		return err
	}
	ready, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	if err := cluster.WaitReady(ready); err != nil {
		return err
	}
	conns, err := dial(s.node.GRPC, 1)
	if err != nil {
		return err
	}
	s.conn = conns[0]
	s.closers = append(s.closers, func() { closeAll(conns) })
	return nil
}

func (s *singleNode) close() {
	for n := len(s.closers) - 1; n >= 0; n-- {
		s.closers[n]()
	}
}

func (s *singleNode) write(name, text string) error {
	return os.WriteFile(filepath.Join(s.dir, name), []byte(text), 0o600)
}

// program returns a client that knows only this node and engine, and nothing of this computer's user.
func (s *singleNode) program(ctx context.Context, name string, args ...string) *exec.Cmd {
	c := exec.CommandContext(ctx, name, args...)
	c.Dir = s.dir
	c.Env = []string{"PATH=" + os.Getenv("PATH"), "HOME=" + s.dir, "AS_ADDR=" + s.node.GRPC, "DOCKER_HOST=" + s.engine.Endpoint()}
	return c
}

func (s *singleNode) asctl(ctx context.Context, args ...string) (usage, []byte, error) {
	path, err := filepath.Abs(s.rigBinaries().Asctl)
	if err != nil {
		return usage{}, nil, err
	}
	return runClient(s.program(ctx, path, args...))
}

// startAppEngine starts a Docker host that has the images of the relay and of the services.
func startAppEngine(ctx context.Context, number int) (*dockertest.Host, error) {
	host, err := dockertest.StartHost(ctx, number)
	if err != nil {
		return nil, err
	}
	err = dockertest.ImportRelay(ctx, host.Client)
	if err == nil {
		_, err = host.Client.ImageTag(ctx, client.ImageTagOptions{Source: dockertest.RelayImage, Target: appImage})
	}
	if err != nil {
		host.Close()
		return nil, err
	}
	return host, nil
}

// simNode takes the hosts of its provider.
const simNode = `
providers: {compute: {sim: {type: sim, directory: "{{.Shared}}/sim", hosts: { %s }}}}
dialects: {enabled: [aws, ess, huawei], compute: sim}
`

func simSettings(context.Context, *singleNode) (string, error) { return fmt.Sprintf(simNode, ""), nil }

// simHosts returns settings with so many simulated hosts.
func simHosts(count func(size int) int) func(context.Context, *singleNode) (string, error) {
	return func(_ context.Context, s *singleNode) (string, error) {
		hosts := repeated(count(s.size), func(n int) string {
			return fmt.Sprintf("h%d: {zone: default, cpu-millis: %d, memory-mib: 65536}, ", n, 16000<<s.random.IntN(3))
		})
		return fmt.Sprintf(simNode, hosts), nil
	}
}

func engineSettings(_ context.Context, s *singleNode) (string, error) {
	const format = "providers: {compute: {containers: {type: docker, pull: never, hosts: {h1: {zone: a, endpoint: %q, address: %s}}}}}\n"
	return fmt.Sprintf(format, s.engine.Endpoint(), s.engine.Address), nil
}
