package containers_test

import (
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/asctl/as/test/binaries"
	"github.com/asctl/as/test/tier"
)

// lastToLoseRedis is the last release that keeps only the directories that an image declares.
const lastToLoseRedis = "6ee8e7e219424a4323a4572bcbd691bb7553d867"

const todaysDatabases = `
name: shop
volumes: {shop_old_data: {external: true}}
x-all: &all {group: {backup: {cron: 0 0 29 2 *}, rollout: {checkpointDelay: 1s, bakeTime: 1s}}}
services:
  old: {image: "redis:8", volumes: [shop_old_data:/data], x-as: *all}
  redis: {image: "redis:8", environment: {VERSION: 1}, x-as: *all}
  valkey:
    image: valkey/valkey:9
    command: valkey-server /valkey.conf
    configs: [valkey.conf]
    environment: {VERSION: 1}
    x-as: *all
  db: {image: "pgvector/pgvector:pg18", environment: {VERSION: 1, POSTGRES_PASSWORD: word}, x-as: *all}
configs: {valkey.conf: {content: "port 7000\nrequirepass word"}}
`

// databaseClients run the statement that follows them.
var databaseClients = map[string]string{
	"old": "redis-cli", "redis": "redis-cli", "valkey": "valkey-cli -p 7000 --pass word", "db": "psql -U postgres -Atc",
}

func TestTodaysDatabasesKeepTheirData(t *testing.T) {
	tier.Soak(t, "backups")
	w := &nestedProject{backupWorld: startBackups(t, backupOptions{})}
	host := w.hosts["h1"]
	w.importDatabase(host, &databaseKind{service: "redis-8", image: "redis:8", program: "redis-8", debian: "redis-8"})
	w.importDatabase(host, &databaseKind{service: "valkey", image: "valkey/valkey:9", program: "valkey-server", debian: "valkey-server"})
	w.importDatabase(host, &databaseKind{service: "pgvector", image: "pgvector/pgvector:pg18", program: "pgvector", debian: "pgvector"})
	p := composeProject{world: w.world, dir: t.TempDir()}
	file := filepath.Join(p.dir, "compose.yaml")

	t.Log("an earlier release has left the data of Redis in its container")
	w.startOverWith(binaries.Release(t, lastToLoseRedis))
	w.writeFile(file, `{name: shop, services: {old: {image: "redis:8"}}}`)
	w.inShop("apply", "--wait", "-f", file)
	w.upgradeNodes()
	p.awaitAnswer("old", "OK", "set", "row", "[1,2]")
	p.want(4, "is in no volume yet", "apply", "--dry-run")
	refusal, _ := p.command("apply").CombinedOutput() // the next step needs its text
	w.writeFile(file, todaysDatabases)
	p.want(4, "external volume shop_old_data is on no host", "apply")
	save := exec.CommandContext(t.Context(), "sh", "-c", string(regexp.MustCompile(`c=\$\(docker.*`).Find(refusal)))
	save.Env = append(os.Environ(), "DOCKER_HOST="+host.Endpoint())
	w.run(save)
	p.want(0, "", "apply", "--wait")
	p.want(0, "", "diff")

	p.awaitAnswer("redis", "OK", "set", "row", "[1,2]")
	p.awaitAnswer("valkey", "OK", "set", "row", "[1,2]")
	p.awaitAnswer("db", "SELECT 1", "CREATE EXTENSION vector; CREATE TABLE items AS SELECT '[1,2]'::vector")
	p.awaitRows("the first apply")

	before := w.starts()
	for _, volume := range strings.Fields(w.asctl("volume", "list", "-n", "shop", "--jq", ".volumes[].id")) {
		w.inShop("volume", "backup", volume)
		w.inShop("volume", "try", volume)
	}
	if after := w.starts(); len(before) != len(databaseClients) || !maps.Equal(before, after) {
		t.Errorf("before the backups the containers were %v, and now they are %v", before, after)
	}

	w.writeFile(file, strings.ReplaceAll(todaysDatabases, "VERSION: 1", "VERSION: 2"))
	p.want(0, "", "apply", "--wait")
	p.awaitRows("a deploy")

	w.writeFile(file, strings.Replace(todaysDatabases, `redis: {`, `redis: {command: --appendonly yes, `, 1))
	p.want(4, "redis-cli config set appendonly yes", "apply")
	p.awaitAnswer("redis", "OK", "config", "set", "appendonly", "yes")
	p.awaitAnswer("redis", "aof_enabled:1\r\naof_rewrite_in_progress:0\r\naof_rewrite_scheduled:0", "info")
	p.want(0, "", "apply", "--wait", "--skip-data-check", "redis")
	p.awaitRows("appendonly")

	w.asctl("host", "drain", "engines/h1", "--for-reboot", "--wait")
	host.PowerOff()
	_ = exec.Command("ip", "link", "delete", "host1").Run() // it may have gone with the host
	w.must(host.Boot())
	w.must(host.Serve(t.Context()))
	w.asctl("host", "uncordon", "engines/h1")
	p.awaitRows("a drain and a reboot")
}

func (p composeProject) awaitRows(after string) {
	p.Log("the rows after " + after)
	for _, service := range []string{"old", "redis", "valkey"} {
		p.awaitAnswer(service, "[1,2]", "get", "row")
	}
	p.awaitAnswer("db", "[1,2]", "TABLE items")
}

// awaitAnswer repeats a statement until the service's answer has the text.
func (p composeProject) awaitAnswer(service, text string, statement ...string) {
	args := []string{"instance", "exec", service, "-n", "shop", "--"}
	p.awaitOutput(text, slices.Concat(args, strings.Fields(databaseClients[service]), statement)...)
}
