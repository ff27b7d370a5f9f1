package containers_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/asctl/as/internal/providers/dockertest"
)

// databaseKind is a service of testdata/bank.
type databaseKind struct {
	service, image, method string
	program, debian        string
	// client reads SQL, and logs in over TCP as the user $0 with the password $1.
	client string
	// dumper matches the command line of the process that reads the ledger for a dump.
	dumper string
}

var (
	postgresKind = &databaseKind{
		service: "postgres", image: "postgres:15", method: "dump", program: "psql", debian: "postgresql",
		client: `PGPASSWORD=$1 psql -qAt -v ON_ERROR_STOP=1 -h 127.0.0.1 -p 5433 -U "$0" bank`,
		dumper: `^[^ ]*/pg_dump .*bank`,
	}
	mariadbKind = &databaseKind{
		service: "mariadb", image: "mariadb:10", method: "dump", program: "mariadbd", debian: "mariadb-server",
		client: `MYSQL_PWD=$1 mariadb -N -h "$(hostname -i)" -P 3307 -u "$0" bank`,
		dumper: `^mariadb-dump .*bank`,
	}
	sqliteKind = &databaseKind{
		service: "sqlite", image: "sqlite", method: "stop", program: "sqlite3", debian: "sqlite3",
		client: `sqlite3 -bail -cmd '.timeout 10000' 'file:/data/bank?mode=rw'`,
	}
)

// bank is a deployed copy of testdata/bank. Its name is that of its namespace.
type bank struct {
	backupWorld
	name, owner, dir string
	ledgers          []ledger
}

// ledger is one database of a bank.
type ledger struct {
	*bank
	*databaseKind
}

// openBank applies a new project, whose databases belong to the user owner.
func (w backupWorld) openBank(name, owner string, kinds ...*databaseKind) *bank {
	b := w.prepareBank(name, owner, kinds...)
	b.apply()
	return b
}

func (w backupWorld) prepareBank(name, owner string, kinds ...*databaseKind) *bank {
	b := &bank{backupWorld: w, name: name, owner: owner, dir: filepath.Join(w.TempDir(), name)}
	w.must(os.CopyFS(b.dir, os.DirFS("testdata/bank")))
	w.must(os.WriteFile(filepath.Join(b.dir, "password"), []byte(b.password()+"\n"), 0o644))
	b.setVariables()
	for _, kind := range kinds {
		b.ledgers = append(b.ledgers, ledger{b, kind})
		for _, h := range w.hosts {
			w.importDatabase(h, kind)
		}
	}
	return b
}

func (b *bank) password() string { return databasePassword + b.name }

func (b *bank) setVariables(more ...string) {
	b.writeFile(filepath.Join(b.dir, ".env"), strings.Join(append(more, "OWNER="+b.owner, "PASSWORD="+b.password()), "\n"))
}

func (b *bank) applyArgs(flags ...string) []string {
	args := []string{"apply", "--wait", "-f", filepath.Join(b.dir, "compose.yaml")}
	for _, l := range b.ledgers {
		args = append(args, "--profile", l.service)
	}
	return append(args, flags...)
}

func (b *bank) apply(flags ...string) {
	b.Helper()
	b.asctl(b.applyArgs(flags...)...)
	for _, l := range b.ledgers {
		l.transfers()
	}
}

// container waits for the instance in service.
func (l ledger) container() (found instance) {
	l.Helper()
	l.eventually(l.service+" is in service", func() error {
		var list struct{ Instances []instance }
		l.decode(&list, "instance", "list", l.service, "-n", l.name)
		if len(list.Instances) != 1 || list.Instances[0].State != "IN_SERVICE" {
			return fmt.Errorf("%+v", list.Instances)
		}
		found = list.Instances[0]
		return nil
	})
	return found
}

func (l ledger) host() *dockertest.Host { return l.hosts[l.container().Host] }

// shell returns a command that runs a script in the container, with a flag of docker exec.
func (l ledger) shell(flag, script string, args ...string) *exec.Cmd {
	c := l.container()
	return dockerOn(l.hosts[c.Host], append([]string{"exec", flag, filepath.Base(c.MachineID), "sh", "-c", script}, args...)...)
}

func (l ledger) inspect(format string) string {
	c := l.container()
	out, err := dockerOn(l.hosts[c.Host], "inspect", "--format", format, filepath.Base(c.MachineID)).Output()
	l.must(err)
	return strings.TrimSpace(string(out))
}

func (l ledger) volume() string {
	return l.inspect(`{{range .Mounts}}{{if .RW}}{{.Name}}{{end}}{{end}}`)
}

func (l ledger) queryAs(user, password, sql string) (string, error) {
	command := l.shell("--interactive", l.client, user, password)
	command.Stdin = strings.NewReader(sql)
	out, err := command.CombinedOutput()
	if err != nil {
		err = fmt.Errorf("%s: %w: %s", l.service, err, out)
	}
	return string(out), err
}

func (l ledger) execute(sql string) {
	l.Helper()
	_, err := l.queryAs(l.owner, l.password(), sql)
	l.must(err)
}

const (
	transferSQL = "BEGIN; UPDATE assets SET amount = amount - 1; UPDATE payouts SET amount = amount + 1; COMMIT;"
	balanceSQL  = "SELECT a.amount + p.amount, (SELECT count(*) FROM notes), p.amount FROM assets a, payouts p;"
)

// transfers waits until the database answers, checks its sum and its notes, and returns the number of its transfers.
func (l ledger) transfers() (count int) {
	l.Helper()
	var row string
	l.eventually(l.service+" answers", func() (err error) {
		row, err = l.queryAs(l.owner, l.password(), balanceSQL)
		return err
	})
	if _, err := fmt.Sscanf(strings.ReplaceAll(row, "|", " "), "1000000 40000 %d", &count); err != nil {
		l.Fatalf("%s of %s has the sum, the notes and the transfers %s", l.service, l.name, row)
	}
	return count
}

func (l ledger) wantTransfers(least, most int) {
	l.Helper()
	if got := l.transfers(); got < least || got > most {
		l.Fatalf("%s of %s has %d transfers, want %d to %d", l.service, l.name, got, least, most)
	}
}

// underWrites runs transfers during the function, or until the container stops. It returns their numbers before and
// after it.
func (l ledger) underWrites(during func()) (before, after int) {
	l.Helper()
	const writer = `touch /writing; while [ -e /writing ] && echo "$2"; do sleep 0.01; done | `
	idle := l.transfers()
	l.run(l.shell("--detach", writer+l.client, l.owner, l.password(), transferSQL))
	l.eventually("the writer runs", func() error {
		before = l.transfers()
		if before == idle {
			return fmt.Errorf("%s stays at %d transfers", l.service, idle)
		}
		return nil
	})
	during()
	l.eventually("the writer stops", func() error { return l.shell("--interactive", "rm -f /writing").Run() })
	return before, l.transfers()
}

type listedBackup struct {
	ID, Time, Method, Cluster string
	Shrank                    bool
}

func (l ledger) backups() []listedBackup {
	l.Helper()
	var list struct{ Backups []listedBackup }
	l.decode(&list, "volume", "backups", l.volume(), "-n", l.name)
	return list.Backups
}

func (l ledger) wantBackups(count int) []listedBackup {
	l.Helper()
	list := l.backups()
	if len(list) != count {
		l.Fatalf("%s has the backups %+v, want %d", l.service, list, count)
	}
	return list
}

func (l ledger) backUp(flags ...string) {
	l.Helper()
	l.asctl(append([]string{"volume", "backup", l.volume(), "-n", l.name}, flags...)...)
}

func (l ledger) restoreArgs(flags ...string) []string {
	return append([]string{"volume", "restore", l.volume(), "-n", l.name, "--yes", "--wait"}, flags...)
}

func (l ledger) restore(flags ...string) {
	l.Helper()
	l.asctl(l.restoreArgs(flags...)...)
}

// asTarget returns the flag that makes a restore fill this ledger.
func (l ledger) asTarget() string { return "--to=" + l.name + "/" + l.volume() }
