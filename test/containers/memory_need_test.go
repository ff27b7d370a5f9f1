package containers_test

import (
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/test/tier"
)

const scannedProject = `
name: shop
services:
  db:
    image: postgres:15
    command: -c fsync=off
    environment: {POSTGRES_PASSWORD: word, POSTGRES_INITDB_ARGS: --no-sync}
    healthcheck: {test: [CMD, pg_isready, -h, 127.0.0.1, -U, postgres], interval: 3s, retries: 40}
`

func TestCachedFilesAreNoPartOfADatabasesNeed(t *testing.T) {
	tier.Soak(t, "containers")
	const hostMiB, sharedBuffersMiB = 512, 128
	p := startPooledShop(t)
	write := func(file string) { p.must(os.WriteFile(filepath.Join(p.dir, "compose.yaml"), []byte(file), 0o600)) }
	number := func(pattern, text string) int {
		t.Helper()
		found := regexp.MustCompile(pattern).FindStringSubmatch(text)
		if found == nil {
			t.Fatalf("no %s in %s", pattern, text)
		}
		n, err := strconv.Atoi(found[1])
		p.must(err)
		return n
	}
	write(scannedProject)
	p.apply(0, "is ready", "")
	p.awaitOutput("Memory need", "group", "describe", "db", "-n", "shop")

	// The cgroup stands for a small host. The configuration has no limit.
	size := strconv.Itoa(hostMiB) + "m"
	p.onDatabase("update", "--memory", size, "--memory-swap", size)
	sql := func(query string) string { return p.onDatabase("exec", "psql", "-U", "postgres", "-Atc", query) }
	sql("CREATE UNLOGGED TABLE t WITH (fillfactor = 10) AS SELECT repeat('x', 900) FROM generate_series(1, 90000)")
	if table := number(`(\d+)`, sql("SELECT pg_relation_size('t') >> 20")); table <= hostMiB {
		t.Fatalf("the table has only %d MiB", table)
	}
	// Rows that are fetched one by one fill the shared buffers, which a sequential scan spares.
	sql("SELECT count(*) FROM t WHERE ctid = ANY (ARRAY(SELECT ctid FROM t))")
	for end := time.Now().Add(10 * time.Second); time.Now().Before(end); {
		sql("SELECT count(*) FROM t")
	}
	need := number(`Memory need\W+(\d+) MiB`, p.asctl("group", "describe", "db", "-n", "shop"))
	t.Logf("the need is %d MiB", need)
	if need < sharedBuffersMiB || need >= hostMiB/2 {
		t.Errorf("want more than the shared buffers, and less than half of %d MiB", hostMiB)
	}

	t.Log("a reservation replaces the need, and restarts nothing")
	instance := p.inService("db", ".name")
	write(scannedProject + "    mem_reservation: 333m\n")
	p.apply(0, "", "")
	p.awaitOutput("333 MiB for each instance", "group", "describe", "db", "-n", "shop")
	hosts := p.asctl("host", "list")
	if !strings.Contains(hosts, "NEEDED-MIB") || !strings.Contains(hosts, " 333") || p.inService("db", ".name") != instance {
		t.Errorf("%s should still serve, and need 333 MiB:\n%s", instance, hosts)
	}
}
