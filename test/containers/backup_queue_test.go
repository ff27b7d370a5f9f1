package containers_test

import (
	"encoding/json"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/asctl/as/test/binaries"
	"github.com/asctl/as/test/tier"
)

// lastToStopRedis is the last release whose backups stop Redis.
const lastToStopRedis = "fcc41308902cf405c1f378c48125796152515e03"

// queueFile has one Redis, to which the test adds a worker of each library.
const queueFile = `
name: shop
volumes: {queue: null}
services:
  redis:
    image: redis
    command: redis-server --appendonly yes --requirepass ` + queuePassword + `
    volumes: [queue:/data]
    x-as: {group: {backup: {cron: 0 0 29 2 *}}}
`

const queueWorker = `
  %s:
    image: workers
    command: %s
    environment: {%s: "redis://:` + queuePassword + `@redis"}
    volumes: [./app:/app:ro]
    x-as: {queue: {}}
`

func TestBackupsOfRedisLoseNoTask(t *testing.T) {
	tier.Soak(t, "backup-faults")
	upgraded := &nestedProject{backupWorld: startBackups(t, backupOptions{})}
	upgraded.loadWorkerImages()
	upgraded.startOverWith(binaries.Release(t, lastToStopRedis))
	p := &workerProject{composeProject: composeProject{world: upgraded.world, dir: t.TempDir()}}
	p.must(os.CopyFS(filepath.Join(p.dir, "app"), os.DirFS("testdata/workers")))
	p.writeFile("compose.yaml", queueFile)
	upgraded.inShop("apply", "--wait", "-f", filepath.Join(p.dir, "compose.yaml"))
	p.connectToRedis()
	p.must(p.redis.Set(t.Context(), "saved by", "stop", 0).Err())
	upgraded.inShop("volume", "backup", "shop_queue")
	stopped := upgraded.list()[0]

	t.Log("an upgrade")
	process := p.connectToRedis()
	upgraded.upgradeNodes()
	file := queueFile
	for _, library := range queueLibraries {
		file += fmt.Sprintf(queueWorker, library.name, library.command, library.variable)
	}
	p.writeFile("compose.yaml", file)
	p.want(0, "with the method dump", "apply", "--wait")

	t.Log("twenty backups")
	p.must(p.redis.Set(t.Context(), "saved by", "dump", time.Hour).Err())
	for range 20 {
		p.backUpUnderTasks()
	}
	p.awaitTasks()
	if now := p.connectToRedis(); now != process {
		t.Errorf("Redis was the process %s, and is %s", process, now)
	}

	t.Log("a trial, and restores of both methods")
	upgraded.inShop("volume", "try", "shop_queue")
	for _, flags := range [][]string{{"dump"}, {"stop", "--at", stopped.Time}} {
		p.must(p.redis.Del(t.Context(), "saved by").Err())
		upgraded.inShop(append([]string{"volume", "restore", "shop_queue", "--yes", "--wait"}, flags[1:]...)...)
		p.connectToRedis()
		if got, err := p.redis.Get(t.Context(), "saved by").Result(); got != flags[0] {
			t.Errorf("the restore of the method %s brings %q: %v", flags[0], got, err)
		}
	}
}

// connectToRedis returns the id that the server has drawn at its start.
func (p *workerProject) connectToRedis() (runID string) {
	p.eventually("Redis responds", func() error {
		var i instance
		out := p.asctl("instance", "list", "redis", "-n", "shop", "--jq", `[.instances[]? | select(.state == "IN_SERVICE")][0]`)
		if err := json.Unmarshal([]byte(out), &i); err != nil || len(i.Endpoints) == 0 {
			return fmt.Errorf("no instance is in service: %s", out)
		}
		_, port, err := net.SplitHostPort(i.Endpoints[0].Address)
		p.must(err)
		client := redis.NewClient(&redis.Options{Addr: fmt.Sprint(p.hosts[i.Host].Address, ":", port), Password: queuePassword})
		p.Cleanup(func() { client.Close() })
		p.redis = client
		info := client.InfoMap(p.Context(), "server")
		runID = info.Item("Server", "run_id")
		return info.Err()
	})
	return runID
}

// backUpUnderTasks sends short tasks of each library for as long as one backup takes.
func (p *workerProject) backUpUnderTasks() {
	backup := exec.CommandContext(p.Context(), binaries.Path(p, "asctl"),
		"volume", "backup", "shop_queue", "-n", "shop", "--timeout", "3m", "--addr", strings.Join(p.GRPCAddresses(), ","))
	var output []byte
	ended := make(chan error, 1)
	go func() {
		var err error
		output, err = backup.CombinedOutput()
		ended <- err
	}()
	for len(ended) == 0 {
		for _, p.queueLibrary = range queueLibraries {
			p.enqueue(fmt.Sprintf("%s-%d:1:0", p.name, len(p.sent)))
		}
		time.Sleep(time.Second)
	}
	if err := <-ended; err != nil {
		p.Fatalf("%v\n%s", err, output)
	}
}
