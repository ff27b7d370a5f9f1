package programs

import (
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"sync/atomic"
	"testing"
	"time"

	"github.com/moby/moby/client"
	"github.com/redis/go-redis/v9"

	"github.com/asctl/as/test/binaries"
)

const registryPort = "5000"

// startClusterWithRegistry returns a cluster that pulls images by default. Its registry has "programs" with the tag 1.
func startClusterWithRegistry(t *testing.T) *cluster {
	need(t, map[string]string{"docker-registry": "docker-registry"})
	c := startClusterThatPulls(t, binaries.Dir(t), "missing")
	address := net.JoinHostPort(c.gateway, registryPort)
	dir := t.TempDir()
	config := filepath.Join(dir, "config")
	const settings = `{version: 0.1, http: {addr: %q}, storage: {filesystem: {rootdirectory: %q}}}`
	must(t, os.WriteFile(config, fmt.Appendf(nil, settings, address, dir), 0o600))
	registry := exec.CommandContext(t.Context(), "docker-registry", "serve", config)
	must(t, registry.Start())
	t.Cleanup(func() { _ = registry.Wait() })

	image := c.repository() + ":1"
	_, err := c.engine.ImageTag(t.Context(), client.ImageTagOptions{Source: "programs", Target: image})
	must(t, err)
	must(t, eventually(time.Minute, func() error {
		const noCredentials = "e30=" // {} in base64
		push, err := c.engine.ImagePush(t.Context(), image, client.ImagePushOptions{RegistryAuth: noCredentials})
		if err != nil {
			return err
		}
		return push.Wait(t.Context())
	}))
	return c
}

func (c *cluster) repository() string { return net.JoinHostPort(c.gateway, registryPort) + "/programs" }

const redisPassword = "Hn7wc52rPx"

// redisServer is a Redis that can be stopped, and started again at its address.
type redisServer struct {
	host, port string
	client     *redis.Client
	process    *exec.Cmd
}

// redisServers counts them, so that their ports differ.
var redisServers atomic.Int32

func startRedis(t *testing.T, host string) *redisServer {
	need(t, map[string]string{"redis-server": "redis-server"})
	r := &redisServer{host: host, port: fmt.Sprint(6379 + redisServers.Add(1))}
	r.client = redis.NewClient(&redis.Options{Addr: net.JoinHostPort(host, r.port), Password: redisPassword})
	t.Cleanup(func() { r.client.Close() })
	r.start(t)
	t.Cleanup(r.stop)
	return r
}

func (r *redisServer) start(t *testing.T) {
	r.process = exec.Command("redis-server", "--bind", r.host, "--port", r.port, "--requirepass", redisPassword,
		"--save", "")
	must(t, r.process.Start())
	must(t, eventually(time.Minute, func() error { return r.client.Ping(t.Context()).Err() }))
}

// stop does nothing if the server has already ended.
func (r *redisServer) stop() {
	_ = r.process.Process.Kill()
	_ = r.process.Wait()
}

func (r *redisServer) url(password string) string {
	return fmt.Sprintf("redis://:%s@%s", password, net.JoinHostPort(r.host, r.port))
}
