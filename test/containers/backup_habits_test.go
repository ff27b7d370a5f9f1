package containers_test

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/asctl/as/internal/providers/dockertest"
	"github.com/asctl/as/internal/providers/resticttest"
	"github.com/asctl/as/test/tier"
)

// These are situations in which the users of other backup tools have lost data or a service.

// habitsFile sets nothing about backups but a time that does not come during the test, and stop for Redis.
const habitsFile = `
x-common: &common
  x-as: {group: {rollout: {checkpointDelay: 0s, bakeTime: 0s}, backup: {cron: 0 0 29 2 *}}}
services:
  postgres:
    <<: *common
    image: postgres:15
    environment: {POSTGRES_PASSWORD: '*hw&n!1#''("$$x\ y'}
    volumes: [postgres:/var/lib/postgresql] # the image's VOLUME lies in it
  mariadb:
    <<: *common
    image: mariadb:10
    environment: {MARIADB_ROOT_PASSWORD: 'pass&word!123#("$$x y', MARIADB_DATABASE: shop, MARIADB_USER: shop, MARIADB_PASSWORD: shop}
    volumes: [mariadb:/var/lib/mysql]
  redis:
    image: redis:7
    x-as: {group: {rollout: {checkpointDelay: 0s, bakeTime: 0s}, backup: {cron: 0 0 29 2 *, method: stop}}}
volumes: {postgres: null, mariadb: null}
`

var redisKind = &databaseKind{service: "redis", image: "redis:7", program: "redis-server", debian: "redis-server"}

func TestABackupWorksWhereOthersHaveFailed(t *testing.T) {
	tier.Soak(t, "backups")
	w := startBackups(t, backupOptions{})
	b := w.prepareBank("shop", "", postgresKind, mariadbKind, redisKind)
	file := filepath.Join(b.dir, "compose.yaml")
	w.must(os.WriteFile(file, []byte(habitsFile), 0o644))
	t.Log(w.asctl("apply", "--wait", "-f", file))
	b.ledgers[0].postgresHabits()
	b.ledgers[1].mariadbHabits()
	b.ledgers[2].redisHabits()
	t.Log(w.asctl("volume", "list", "-n", "shop"))
}

// wantOutput waits until the script succeeds in the container.
func (l ledger) wantOutput(script, want string) {
	l.Helper()
	var out []byte
	l.eventually(script, func() (err error) {
		out, err = l.shell("--interactive", script).Output()
		return err
	})
	if got := strings.Join(strings.Fields(string(out)), " "); got != want {
		l.Fatalf("%s: got %q, want %q", script, got, want)
	}
}

func (l ledger) postgresHabits() {
	const psql = `PGPASSWORD=$POSTGRES_PASSWORD psql -qAt -h "$(hostname -i)" -U postgres `
	data := l.inspect(`{{range .Mounts}}{{if eq .Destination "/var/lib/postgresql/data"}}{{.Name}}{{end}}{{end}}`)
	volume := func(args ...string) { l.asctl(append([]string{"volume", "-n", l.name}, args...)...) }

	l.Log("a password with a shell's characters, and a database that was created by hand")
	l.wantOutput(psql+`-c 'CREATE DATABASE "second one"' -c '\c "second one"' -c 'CREATE TABLE t AS SELECT 7'`, "")
	volume("backup", data)
	l.wantOutput(psql+`-c 'DROP DATABASE "second one"'`, "")
	volume("restore", data, "--yes", "--wait")
	l.wantOutput(psql+`-c 'TABLE t' 'second one'`, "7")

	l.Log("a stopped database is saved and restored, and accepts the owner and the mode of its directory")
	l.asctl("group", "update", l.service, "-n", l.name, "--min", "0")
	l.asctl("group", "set-desired", l.service, "0", "-n", l.name, "--wait")
	for _, name := range []string{data, "shop_postgres"} {
		volume("backup", name)
		volume("restore", name, "--yes", "--wait")
	}
	l.asctl("group", "set-desired", l.service, "1", "-n", l.name, "--wait")
	l.wantOutput(psql+`-c 'TABLE t' 'second one'`, "7")
}

func (l ledger) mariadbHabits() {
	const mariadb = `MYSQL_PWD=$MARIADB_ROOT_PASSWORD mariadb -N -e `

	l.Log("a password with a shell's characters, and several databases")
	l.wantOutput(mariadb+`'CREATE DATABASE a; CREATE DATABASE b; CREATE TABLE a.t SELECT 1 n; CREATE TABLE b.t SELECT 2 n'`, "")
	l.backUp()
	l.wantOutput(mariadb+`'DROP DATABASE a; DROP DATABASE b'`, "")
	l.restore()
	l.wantOutput(mariadb+`'SELECT * FROM a.t, b.t'`, "1 2")

	l.Log("the dump cannot log in")
	l.wantOutput(mariadb+`"ALTER USER root@localhost IDENTIFIED BY 'other'"`, "")
	l.wantFailure("Access denied", "volume", "backup", l.volume(), "-n", l.name)
	l.wantBackups(1)
}

func (l ledger) redisHabits() {
	host := l.host()
	first := l.container().Name

	l.Log("a cleanup has removed restic's image, which cannot be pulled")
	l.eventually("the image is gone", func() error {
		l.run(dockerOn(host, "system", "prune", "--all", "--force"))
		if dockerOn(host, "image", "inspect", resticttest.Image).Run() == nil {
			return errors.New("a container uses it, such as that of a trial")
		}
		return nil
	})
	l.wantFailure("backup.restic-image", "volume", "backup", l.volume(), "-n", l.name)
	if l.container().Name != first {
		l.Error("the service was stopped")
	}
	l.must(dockertest.ImportRestic(l.Context(), host.Client, resticttest.Image))

	l.Log("a key that is only in memory, 10,000 files, and temporary ones that come and go")
	l.wantOutput("redis-cli set key value && mkdir /data/many && cd /data/many && seq 10000 | xargs touch", "OK")
	l.run(l.shell("--detach", "cd /data; while :; do touch $(seq 100); rm $(seq 100); sleep 0.05; done"))
	l.backUp()
	l.wantOutput("redis-cli flushall && rm -r /data/many", "OK")
	l.restore()
	l.wantOutput("redis-cli get key && ls /data/many | wc -l", "value 10000")
}

// crashingFile has a program that ends some seconds after it has started with damaged data.
const crashingFile = `
services:
  sqlite:
    image: sqlite
    entrypoint: [sh, -ec, "trap 'exit 0' TERM; while sleep 3; do sqlite3 /data/db 'CREATE TABLE IF NOT EXISTS t (n)'; done"]
    volumes: [data:/data]
    x-as: {group: {rollout: {checkpointDelay: 0s, bakeTime: 0s}, backup: {cron: 0 0 29 2 *}}}
volumes: {data: null}
`

func TestABackupEndsACrashLoop(t *testing.T) {
	tier.Soak(t, "backups")
	w := startBackups(t, backupOptions{})
	l := w.prepareBank("shop", "", sqliteKind).ledgers[0]
	file := filepath.Join(l.dir, "compose.yaml")
	w.writeFile(file, crashingFile)
	w.asctl("apply", "--wait", "-f", file)
	l.wantOutput("sqlite3 /data/db 'INSERT INTO t VALUES (7)'", "")
	l.backUp()
	restore := l.restoreArgs()
	l.wantOutput("seq 1000 >/data/db", "")
	w.awaitOutput("CRASH_LOOP", "explain", "group", "sqlite", "-n", "shop", "-o", "json")
	w.asctl(restore...)
	w.asctl("apply", "--wait", "-f", file)
	l.wantOutput("sqlite3 /data/db 'SELECT n FROM t'", "7")
}
