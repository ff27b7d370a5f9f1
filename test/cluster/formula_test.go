package cluster_test

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/redis/go-redis/v9"

	"github.com/asctl/as/internal/providers/contracttest"
	"github.com/asctl/as/test/cluster/nodes"
	"github.com/asctl/as/test/tier"
)

// formulaManifest has PostgreSQL as an instance, and workers that store one task of the list jobs each second. The
// database's allotment is small, so that one query exceeds 80 % even on a busy computer.
const formulaManifest = `
kind: Configuration
metadata: {name: db}
spec:
  provider: local
  cpuMillis: 50
  command: [setpriv, --reuid, postgres, --regid, postgres, --clear-groups, %[1]s/postgres, -D, %[2]s/data, -k, %[2]s, -c, listen_addresses=]
  env: {PATH: "/usr/bin:/bin"}
---
kind: Group
metadata: {name: db}
spec: {configuration: db, minSize: 1, maxSize: 1, defaultWarmup: 1s}
---
kind: Configuration
metadata: {name: worker}
spec:
  provider: local
  command: [sh, -c, 'while sleep 1; do task=$(redis-cli -u %[3]s LPOP jobs); [ -z "$task" ] || %[1]s/psql -qc "INSERT INTO done VALUES ($task)"; done']
  env: {PATH: "/usr/bin:/bin", PGHOST: %[2]s, PGUSER: postgres}
---
kind: Group
metadata: {name: worker}
spec: {configuration: worker, minSize: 1, maxSize: 3}
---
kind: MetricSource
metadata: {name: redis}
spec: {redis: {url: %[3]q}, external: true}
`

func TestAFormulaHoldsWorkersBackWhilePostgreSQLIsBusy(t *testing.T) {
	tier.Soak(t, "crashes")
	contracttest.NeedProgram(t, "redis-server", "redis-server")
	t.Parallel()
	database := startPostgres(t) // only for its data directory
	database.Kill()
	programs, _ := filepath.Glob("/usr/lib/postgresql/*/bin")
	addresses, err := nodes.FreePorts(1)
	if err != nil {
		t.Fatal(err)
	}
	host, port, _ := strings.Cut(addresses[0], ":")
	server := exec.CommandContext(t.Context(), "redis-server", "--bind", host, "--port", port, "--save", "")
	if err := server.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { server.Wait() })
	q := &taskQueue{world: start(t, nodes.Options{Size: 3, Providers: processProviders()}), redis: redis.NewClient(&redis.Options{Addr: addresses[0]})}
	defer q.redis.Close()
	q.manifestCommand(fmt.Sprintf(formulaManifest, programs[len(programs)-1], database.Directory, "redis://"+addresses[0]), "apply --wait", 0)

	var conn *pgx.Conn
	q.eventually("PostgreSQL responds", func() (err error) {
		conn, err = pgx.Connect(t.Context(), "user=postgres host="+database.Directory)
		return err
	})
	defer conn.Close(context.Background())
	if _, err := conn.Exec(t.Context(), "CREATE TABLE done (task int)"); err != nil {
		t.Fatal(err)
	}
	busy := exec.CommandContext(t.Context(), programs[len(programs)-1]+"/psql", "-c", "DO 'BEGIN LOOP END LOOP; END'")
	busy.Env = append(os.Environ(), "PGUSER=postgres", "PGHOST="+database.Directory, "PGAPPNAME=busy")
	if err := busy.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { busy.Wait() })

	_, rule, _ := strings.Cut(page(t, "docs/scaling/formulas.md"), "```yaml\n")
	rule, _, _ = strings.Cut(rule, "```")
	q.manifestCommand(rule, "apply", 0)
	const describe, desired = "rule describe worker/queue", "group get worker --jq .desiredCapacity"
	q.awaitOutput(describe, `is 0 for db = (9\d|1\d\d|[2-9]\d\d|\d{4})\b`)
	for task := range 1000 {
		q.redis.RPush(t.Context(), "jobs", task)
	}
	const isHeld = `is 20 for db = [\d.]+, jobs = \d{3}, workers = 1; load 20`
	q.awaitOutput(describe, isHeld)
	q.leader().Kill()
	q.awaitOutput(describe, isHeld)
	time.Sleep(20 * time.Second)
	if out, _ := q.asctl(strings.Fields(desired)...); out != "1\n" {
		t.Fatalf("beside a busy database, the desired capacity is %s", out)
	}
	q.awaitOutput("explain group worker", `min\(jobs, workers \* 20\) : jobs is 20 for db`)

	if _, err := conn.Exec(t.Context(), "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE application_name = 'busy'"); err != nil {
		t.Fatal(err)
	}
	q.awaitOutput("group get worker --jq .counts.inService", "^3\n$")
	q.awaitOutput("activity list worker --jq .activities[].cause", `: jobs is \d{3} for db = [\d.]+, jobs = \d{3}, workers = 1`)
	var done int
	if err := conn.QueryRow(t.Context(), "SELECT count(*) FROM done").Scan(&done); err != nil || done == 0 {
		t.Errorf("the workers have stored %d tasks: %v", done, err)
	}

	q.expectDone("rule", "update", "worker/queue", "--scale-in-window", "2s", "--idle-after", "2s")
	server.Process.Kill()
	q.awaitOutput(describe, `(?s)BLIND.*input jobs: .*metric source "redis"`)
	time.Sleep(20 * time.Second)
	if out, _ := q.asctl(strings.Fields(desired)...); out != "3\n" {
		t.Errorf("without Redis, the desired capacity is %s", out)
	}
}
