package apply_test

import (
	"slices"
	"testing"

	"github.com/asctl/as/internal/autoscaling/dumps"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

const (
	postgres = "image: postgres:17, environment: {POSTGRES_PASSWORD: word}"
	mariadb  = "image: mariadb, environment: {MYSQL_ROOT_PASSWORD_FILE: /run/word}"
)

func TestADatabaseIsDumpedOnlyWhereTheDefaultCommandsWork(t *testing.T) {
	const (
		postgresData = "/var/lib/postgresql/data"
		mysqlData    = "/var/lib/mysql"
		moved        = "image: postgres, environment: {POSTGRES_PASSWORD: word, PGDATA: /rows/pg}"
	)
	for _, c := range []struct{ keys, dumpPath string }{
		{postgres, postgresData},
		{postgres + ", command: -p 5433 -c listen_addresses=*", postgresData},
		{postgres + ", volumes: [rows:/var/lib/postgresql]", postgresData},
		{postgres + ", volumes: [rows:/var/lib/postgresql/18/docker]", "/var/lib/postgresql/18/docker"},
		{moved + ", volumes: [rows:/rows/]", "/rows"},
		{mariadb + ", command: mysqld --port=3307", mysqlData},
		{"image: pgvector/pgvector:pg17, environment: {POSTGRES_PASSWORD: word}", postgresData},
		{"image: mirror.example.com/postgis/postgis, environment: {POSTGRES_PASSWORD: word}", postgresData},
		{"image: timescale/timescaledb:latest-pg17, environment: {POSTGRES_PASSWORD: word}", postgresData},
		{"image: mirror.example.com/library/mysql:8, environment: {MYSQL_ALLOW_EMPTY_PASSWORD: 1}", mysqlData},

		{moved, ""},
		{"image: postgres", ""},
		{"image: team/postgres, environment: {POSTGRES_PASSWORD: word}", ""},
		{"image: mysql, environment: {MYSQL_ROOT_PASSWORD: word, MYSQL_RANDOM_ROOT_PASSWORD: 1}", ""},
		{"image: mariadb, environment: {MARIADB_ROOT_PASSWORD_HASH: hash}", ""},
		{mariadb + ", command: --datadir=/rows", ""},
		{postgres + ", command: sleep 1000", ""},
		{postgres + ", command: -c listen_addresses=", ""},
		{postgres + ", entrypoint: /replica.sh", ""},
		{postgres + ", volumes: [rows:/var/lib/postgresql/data/pg_wal]", ""},
		{postgres + ", scale: 2", ""},
		{postgres + ", x-as: {once: true}", ""},
		{postgres + ", x-as: {disposablePaths: [/var/lib/postgresql/data]}", ""},
		{postgres + ", x-as: {group: {exclusive: false}}", ""},
		{postgres + ", x-as: {group: {backup: {method: stop}}}", ""},
	} {
		policy := newWorld(t).plan("db: {" + c.keys + "}").Turns[0].Group.Backup
		hasDump := len(policy.GetDump()) > 0
		if policy.GetDumpPath() != c.dumpPath || hasDump != (c.dumpPath != "") {
			t.Errorf("%s: dump %t of %q, want one of %q", c.keys, hasDump, policy.GetDumpPath(), c.dumpPath)
		}
	}
}

func TestAFileOverridesSingleFieldsOfTheDefaultDump(t *testing.T) {
	const keys = postgres + ", x-as: {group: {backup: {method: dump, cron: 0 * * * *, restore: [load]}}}"
	policy := newWorld(t).plan("db: {" + keys + "}").Turns[0].Group.Backup
	if policy.Cron != "0 * * * *" || len(policy.Dump) == 0 || !slices.Equal(policy.Restore, []string{"load"}) {
		t.Errorf("the policy is %v", policy)
	}
}

func TestTheDefaultDumpComesAfterAnUpgradeWithoutADeploy(t *testing.T) {
	const services = "db: {" + mariadb + ", volumes: [rows:/var/lib/mysql]}"
	w := newWorld(t)
	w.run(services)
	w.Groups["db"].Backup = nil
	turn := w.plan(services).Turns[0]
	if method := turn.Group.Backup.GetMethod(); method != "dump" || w.Deploys(turn.Service) {
		t.Errorf("method %q, deploy %t", method, w.Deploys(turn.Service))
	}
}

func TestADatabaseGetsTheConnectionLimitThatItsFileShows(t *testing.T) {
	for _, c := range []struct {
		keys string
		want int32
	}{
		{postgres, 97},
		{postgres + ", command: postgres -c max_connections=200", 197},
		{postgres + ", command: -N 50 --max-connections=30", 27},
		{postgres + ", command: -N50 -c superuser_reserved_connections=5 -c reserved_connections=1", 44},
		{postgres + ", x-as: {group: {maxConnections: 40}}", 40},
		{mariadb, 151},
		{mariadb + ", command: --max_connections 500 --extra-max-connections=2", 500},
		{mariadb + ", command: --max-connections=500, volumes: [rows:/etc/mysql/conf.d]", 500},
		{"image: mysql:8, command: --mysqlx-max-connections=5", 151},

		{mariadb + ", command: --max-connections=1K", 0},
		{mariadb + ", volumes: [rows:/etc/mysql/conf.d]", 0},
		{postgres + ", command: -c config_file=/etc/own", 0},
		{postgres + ", command: -N 99999999999", 0},
		{postgres + ", entrypoint: /replica.sh", 0},
		{postgres + ", x-as: {group: {maxConnections: 0}}", 0},
		{"image: team/postgres", 0},
	} {
		if got := newWorld(t).plan("db: {" + c.keys + "}").Turns[0].Group.MaxConnections; got != c.want {
			t.Errorf("%s: %d, want %d", c.keys, got, c.want)
		}
	}
}

func TestTheConnectionLimitComesAfterAnUpgradeWithoutADeploy(t *testing.T) {
	const services = "db: {" + postgres + ", volumes: [rows:/var/lib/postgresql/data]}"
	w := newWorld(t)
	w.run(services)
	w.Groups["db"].MaxConnections = 0
	if turn := w.plan(services).Turns[0]; turn.Group.MaxConnections != 97 || w.Deploys(turn.Service) {
		t.Errorf("limit %d, deploy %t", turn.Group.MaxConnections, w.Deploys(turn.Service))
	}
	w.run(services)
	again := w.plan(services)
	w.want(again.Notes, "")
	w.want(again.Turns[0].Documents[1].Changes(w.Groups["db"]), "")
}

func TestRedisMayShrinkAfterAnUpgradeWithoutADeploy(t *testing.T) {
	for keys, want := range map[string]bool{
		"image: redis:7": true,
		"image: valkey/valkey:8, x-as: {group: {backup: {method: files}}}": true,
		"image: redis:7, x-as: {group: {backup: {mayShrink: false}}}":      false,
		"image: rabbitmq:4": false,
	} {
		services := "db: {" + keys + ", volumes: [rows:/data]}"
		w := newWorld(t)
		w.run(services)
		before := w.Groups["db"].Backup
		if before != nil {
			before.MayShrink = nil
		}
		turn := w.plan(services).Turns[0]
		after := turn.Group.Backup
		if after.GetMayShrink() != want || after.GetMethod() != before.GetMethod() || w.Deploys(turn.Service) {
			t.Errorf("%s: from %v to %v, deploy %t", keys, before, after, w.Deploys(turn.Service))
		}
	}
}

func TestAServiceThatIsExclusiveByDefaultAllowsJobs(t *testing.T) {
	for group, want := range map[string]bool{"": true, "exclusive: true": false, "allowJobs: false": false, "maxSize: 2": false} {
		services := "worker: {image: a, x-as: {group: {" + group + "}}}"
		w := newWorld(t)
		w.run(services)
		w.Groups["worker"].AllowJobs = false
		worker := w.plan(services).Turn("worker")
		if worker.Group.AllowJobs != want || w.Deploys(worker.Service) {
			t.Errorf("with %q: allowJobs is %t, and a deploy %t", group, worker.Group.AllowJobs, w.Deploys(worker.Service))
		}
	}
}

func TestNoBackupStopsRedisWithoutAWarning(t *testing.T) {
	const redis = "image: redis:7, "
	for _, c := range []struct{ keys, method, warning string }{
		{"image: redis:7-alpine", "dump", ""},
		{"image: valkey/valkey:9, command: valkey-server --port 7000 --requirepass word", "dump", ""},
		{redis + `command: [sh, -c, 'exec redis-server --requirepass "$$WORD"']`, "dump", ""},
		{redis + `command: --save "" --appendonly yes`, "dump", ""},
		{redis + `command: [--save, "", --appendonly yes]`, "dump", ""},
		{redis + `command: --save "" --save 60 1`, "dump", ""},
		{redis + `command: [sh, -c, 'redis-server --save "" --maxmemory 1g $$MORE']`, "dump", ""},
		{redis + "command: --dir /data/rows", "dump", ""},

		{redis + `command: redis-server --save "" --appendonly no`, "none", ""},
		{redis + `command: [sh, -c, 'redis-server --save "" --requirepass $$WORD']`, "none", ""},

		{redis + `command: redis-server /etc/redis.conf --save ""`, "", "since its configuration file is not among"},
		{redis + "command: --aclfile /etc/users", "", "since it has the option --aclfile"},
		{redis + "command: [sh, -c, 'prepare && redis-server']", "", "since a script starts it"},
		{redis + `command: [sh, -c, "# a comment\nexec redis-server --requirepass x"]`, "", "since a script starts it"},
		{redis + `command: [sh, -c, "\nexec redis-server --requirepass x"]`, "", "since a script starts it"},
		{redis + `command: [sh, -c, "exec redis-server \\\n  --requirepass x\n"]`, "dump", ""},
		{redis + "entrypoint: /start.sh", "", "since a script starts it"},
		{redis + "command: --dir /rows", "", "since no single volume"},
		{"image: bitnami/redis", "", "REDISCLI_AUTH"},

		{redis + "command: redis-server /etc/redis.conf, x-as: {group: {backup: {method: dump}}}", "dump", ""},
		{redis + "command: redis-server /etc/redis.conf, x-as: {group: {backup: {method: stop}}}", "stop", ""},
		{redis + `command: --save "", x-as: {group: {backup: {method: files}}}`, "files", ""},
		{redis + `command: --save "", x-as: {group: {backup: {dump: [a], restore: [b]}}}`, "", ""},
	} {
		w := newWorldWithBackups(t)
		p := w.plan("db: {" + c.keys + ", volumes: [rows:/data]}")
		policy := p.Turns[0].Group.Backup
		isBuiltIn := dumps.Of(policy.GetDump()) == dumps.Redis && policy.DumpPath == "/data"
		if policy.GetMethod() != c.method || isBuiltIn != (c.method == "dump") {
			t.Errorf("%s: the policy is %.80v, want the method %q", c.keys, policy, c.method)
		}
		w.want(p.Warnings, c.warning)
	}
}

func newWorldWithBackups(t *testing.T) *world {
	w := newWorld(t)
	w.Backups.Status = &pb.BackupStatus{HasRepository: true, Listed: true}
	return w
}

func TestRedisGetsItsDumpAfterAnUpgradeWithoutADeploy(t *testing.T) {
	const services = "db: {image: redis:7, command: --requirepass word, volumes: [rows:/data]}"
	w := newWorldWithBackups(t)
	w.run(services)
	w.Groups["db"].Backup = &pb.BackupPolicy{MayShrink: new(true)}
	turn := w.plan(services).Turns[0]
	if method := turn.Group.Backup.GetMethod(); method != "dump" || w.Deploys(turn.Service) {
		t.Errorf("method %q, deploy %t", method, w.Deploys(turn.Service))
	}
}
