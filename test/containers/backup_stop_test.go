package containers_test

import (
	"flag"
	"fmt"
	"net/http"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/providers/contracttest"
	"github.com/asctl/as/internal/providers/dockertest"
	"github.com/asctl/as/test/binaries"
	"github.com/asctl/as/test/tier"
)

var proveStops = flag.Bool("prove-stops", false, "also run RabbitMQ, and compare stops with those of an earlier release")

const stoppedFile = `
services:
  web:
    image: sqlite
    entrypoint: [sh, -ec, "trap 'exit 0' TERM; echo up | tee /data/page; busybox httpd -f -p 8080 -h /data & wait"]
    expose: [8080]
    volumes: [data:/data]
    x-as:
      group:
        balancers: [{provider: edge, pool: web, port: 8080}]
        backup: {cron: 0 0 29 2 *}
  cache:
    image: cache
    entrypoint: [redis-server, --dir, /data]
    volumes: [cache:/data]
volumes: {data: null, cache: null}
`

// serviceOf returns a service of the project shop, whose file has that text.
func (w backupWorld) serviceOf(text, service string) ledger {
	b := w.prepareBank("shop", "")
	w.writeFile(filepath.Join(b.dir, "compose.yaml"), text)
	return ledger{b, &databaseKind{service: service}}
}

func (w backupWorld) prepareStopped() (web, cache ledger) {
	contracttest.NeedProgram(w.T, "redis-server", "redis-server")
	h := w.hosts["h1"]
	w.importDatabase(h, sqliteKind)
	w.must(dockertest.ImportRestic(w.Context(), h.Client, "cache", "/usr/bin/redis-server", "/usr/bin/redis-cli"))
	return w.serviceOf(stoppedFile, "web"), w.serviceOf(stoppedFile, "cache")
}

// longestWait returns how long a visitor has waited during a backup. None may fail.
func (l ledger) longestWait() (longest time.Duration) {
	backUp := []string{"volume", "backup", l.volume(), "-n", l.name}
	ended := make(chan error, 1)
	go func() {
		_, err := l.try(backUp...)
		ended <- err
	}()
	for ; len(ended) == 0; time.Sleep(20 * time.Millisecond) {
		start := time.Now()
		if page, err := fetch(&http.Client{}, "http://"+l.Nodes[0].Balancer+"/page"); err != nil {
			l.Errorf("a visitor got %q: %v", page, err)
		}
		longest = max(longest, time.Since(start))
	}
	l.must(<-ended)
	return longest
}

func TestAStopKeepsTheContainer(t *testing.T) {
	tier.Soak(t, "backup-faults")
	w := startBackups(t, backupOptions{})
	web, cache := w.prepareStopped()
	web.apply()
	cache.wantOutput("redis-cli set key kept; ls /data", "OK")
	cache.backUp() // Redis writes its first file when it stops
	cache.wantOutput("redis-cli get key; ls /data", "kept dump.rdb")

	web.wantOutput("echo kept >/other", "")
	web.longestWait()
	w.wantText(w.asctl("instance", "logs", web.container().Name), "up\nup")
	h := w.hosts["h1"]
	awaitStop := func() {
		w.run(h.Command("timeout", "60", "sh", "-c", "while pgrep -f '^busybox httpd'; do sleep 0.02; done"))
	}
	for _, accident := range []func(){w.killLeader, func() { w.run(h.Command("sh", "-ec", restartEngine, h.Path("pid"))) }} {
		var hit time.Time
		job := backupRound{ledger: web}.play(backupFault{inject: func(backupRound) {
			awaitStop()
			accident()
			hit = time.Now()
		}})
		web.wantOutput("cat /other", "kept")
		t.Logf("it serves %s after the accident; the job is %v", time.Since(hit), job)
		w.run(h.Command("sh", "-c", "[ $(pgrep -cf '^busybox httpd') = 1 ]"))
	}
}

func needStopProofs(t *testing.T) {
	t.Helper()
	if !*proveStops {
		t.Skip("needs -prove-stops")
	}
}

func TestAnUpgradeKeepsTheHostnameAndProlongsNoStop(t *testing.T) {
	tier.Soak(t, "backup-faults")
	needStopProofs(t)
	w := startBackups(t, backupOptions{release: binaries.Release(t, sixthRelease)})
	web, _ := w.prepareStopped()
	web.apply()
	median := func() time.Duration {
		var waits []time.Duration
		for range 5 {
			waits = append(waits, web.longestWait())
		}
		t.Log(waits)
		slices.Sort(waits)
		return waits[2]
	}
	before := median()
	const run = "{{.Id}} {{.State.StartedAt}}"
	was := web.inspect(run)
	hostname := web.inspect("{{.Config.Hostname}}")
	w.upgradeNodes()
	w.wantText(web.inspect(run), was)
	if after := median(); after > before {
		t.Errorf("a stop takes %s, and took %s", after, before)
	}
	w.serviceOf(strings.Replace(stoppedFile, "echo up", "echo new", 1), "web").apply()
	web.wantOutput("cat /data/page; hostname", "new "+hostname)
}

const rabbitFile = `
services:
  broker:
    image: broker
    environment: {RELEASE: "%d"}
    expose: [5672]
    stop_grace_period: 1m
    volumes: [data:/var/lib/rabbitmq]
volumes: {data: null}
`

// importRabbit imports Debian's RabbitMQ into the engine $0.
const importRabbit = `
	mkdir -p opt/bin tmp var/log/rabbitmq
	cp /bin/busybox opt/bin
	for name in $(busybox --list | grep -vx busybox); do ln -s busybox opt/bin/$name; done
	libraries=$(ldd /bin/sh /usr/lib/erlang/erts-*/bin/* /usr/lib/erlang/lib/*/priv/*/*.so 2>/dev/null | grep -o '/[^ ]* (' | tr -d '(' | sort -u)
	cp -L --parents /bin/sh $libraries .
	tar -c . /usr/lib/erlang /usr/lib/rabbitmq | docker --host "$0" import \
		-c 'ENV PATH=/opt/bin:/usr/lib/erlang/bin:/usr/lib/rabbitmq/bin HOME=/tmp ERL_FLAGS=+fnu RABBITMQ_LOGS=-' \
		-c 'CMD ["rabbitmq-server"]' - broker`

func (w backupWorld) applyRabbit(release int, flags ...string) ledger {
	for _, h := range w.hosts {
		if _, err := h.Client.ImageInspect(w.Context(), "broker"); err != nil {
			load := exec.Command("sh", "-ec", importRabbit, h.Endpoint())
			load.Dir = w.TempDir()
			w.run(load)
		}
	}
	broker := w.serviceOf(fmt.Sprintf(rabbitFile, release), "broker")
	broker.apply(flags...)
	return broker
}

func TestRabbitMQKeepsItsVhost(t *testing.T) {
	tier.Soak(t, "backup-faults")
	needStopProofs(t)
	contracttest.NeedProgram(t, "rabbitmq-server", "rabbitmq-server")
	const ctl = "netstat -ltn | grep -q :5672 && rabbitmqctl -s "
	w := startBackups(t, backupOptions{})
	broker := w.applyRabbit(1)
	wantVhost := func(after string) {
		t.Log("after", after)
		broker.wantOutput(ctl+"list_vhosts >/tmp/list && sort /tmp/list", "/ orders")
	}
	broker.wantOutput(ctl+"add_vhost orders", "")
	broker.backUp()
	wantVhost("a backup")
	w.applyRabbit(2)
	wantVhost("a deploy")
	w.run(dockerOn(broker.host(), "kill", broker.inspect("{{.Id}}")))
	wantVhost("a crash")
	w.Stop()
	w.hosts["h1"].PowerOff()
	broker = startBackups(t, backupOptions{hosts: []int{2}, bucket: w.bucket}).applyRabbit(2, "--restore")
	wantVhost("the loss of all hosts")
}
