package containers_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/asctl/as/test/tier"
)

func TestABackupBringsBackADroppedTable(t *testing.T) {
	tier.Real(t)
	l := startBackups(t, backupOptions{}).openBank("bank", "teller", postgresKind).ledgers[0]
	first := l.container().Name
	before, after := l.underWrites(func() { l.backUp() })
	if l.container().Name != first {
		t.Error("the backup has restarted the database")
	}
	l.execute("DROP TABLE payouts")
	l.restore()
	l.wantTransfers(before, after)
}

func TestABackupFillsACopyThatHasOtherLogins(t *testing.T) {
	tier.Soak(t, "backups")
	w := startBackups(t, backupOptions{})
	original := w.openBank("bank", "teller", postgresKind, mariadbKind)
	original.ledgers[0].execute("CREATE USER auditor PASSWORD 'audit'; GRANT pg_read_all_data TO auditor")
	w.run(original.ledgers[1].shell("--interactive", `MYSQL_PWD=$0 mariadb -e "$1"`, original.password(),
		"GRANT SELECT ON bank.* TO auditor IDENTIFIED BY 'audit'"))
	for _, l := range original.ledgers {
		l.execute(transferSQL)
		l.backUp()
	}
	for name, owner := range map[string]string{"staging": "teller", "trial": "tester"} {
		for n, target := range w.openBank(name, owner, postgresKind, mariadbKind).ledgers {
			original.ledgers[n].restore(target.asTarget())
			target.wantTransfers(1, 1)
			if _, err := target.queryAs(owner, original.password(), balanceSQL); err == nil {
				t.Errorf("%s of %s accepts the original's password", target.service, name)
			}
			_, err := target.queryAs("auditor", "audit", balanceSQL)
			w.must(err)
			target.backUp() // which needs the administrator's password
		}
	}
}

func TestABackupThatDoesNotRestoreLeavesTheOldData(t *testing.T) {
	tier.Soak(t, "backups")
	w := startBackups(t, backupOptions{})
	b := w.openBank("bank", "teller", postgresKind, mariadbKind, sqliteKind)

	t.Log("a dump has a row that violates its constraint")
	for l, sql := range map[ledger]string{
		b.ledgers[0]: `CREATE FUNCTION allowed() RETURNS bool RETURN true;
			CREATE TABLE broken (n int CONSTRAINT violated CHECK (allowed())); INSERT INTO broken VALUES (0);
			CREATE OR REPLACE FUNCTION allowed() RETURNS bool RETURN false`,
		b.ledgers[1]: `CREATE TABLE broken (n int, CONSTRAINT violated CHECK (n > 0));
			SET check_constraint_checks = OFF; INSERT INTO broken VALUES (0)`,
	} {
		l.execute(sql)
		l.backUp()
		l.execute(transferSQL + "DROP TABLE broken")
		w.wantFailure("violated", l.restoreArgs()...)
		l.wantTransfers(1, 1)
	}

	t.Log("the repository's data is damaged")
	for _, l := range b.ledgers {
		l.backUp()
		l.execute(transferSQL)
	}
	w.damageData()
	for _, l := range b.ledgers {
		count := l.transfers()
		w.wantFailure("damaged", l.restoreArgs()...)
		l.wantTransfers(count, count)
	}
}

// damageData changes bytes in each pack that is too large to have only directories.
func (w backupWorld) damageData() {
	packs, err := filepath.Glob(w.bucket.Path("data/*/*"))
	w.must(err)
	for _, pack := range packs {
		content, err := os.ReadFile(pack)
		w.must(err)
		for offset := 4 << 10; offset < len(content); offset += 1 << 10 {
			content[offset]++
		}
		w.must(os.WriteFile(pack, content, 0o600))
	}
}

func TestABackupIsRestoredAlthoughTheLeaderDies(t *testing.T) {
	tier.Soak(t, "backups")
	w := startBackups(t, backupOptions{nodes: 3})
	b := w.openBank("bank", "teller", postgresKind, sqliteKind)
	for _, l := range b.ledgers {
		l.execute(transferSQL)
		l.backUp()
	}
	for process, l := range map[string]ledger{
		"^initdb ":                b.ledgers[0],
		resticProcess + "dump":    b.ledgers[0],
		resticProcess + "restore": b.ledgers[1],
	} {
		l.execute(transferSQL)
		h := l.host()
		activity := l.asctl("volume", "restore", l.volume(), "-n", l.name, "--yes", "--jq", ".activities[0].name")
		w.run(awaitProcess(h, process, ":"))
		w.killLeader()
		w.awaitOutput("SUCCESSFUL", "activity", "get", activity, "--jq", ".status")
		l.wantTransfers(1, 1)
	}
}

func TestABackupBringsBackTheVolumesOfALostHost(t *testing.T) {
	tier.Soak(t, "backups")
	w := startBackups(t, backupOptions{hosts: []int{1, 2}})
	w.asctl("host", "cordon", "engines/h2")
	b := w.openBank("bank", "teller", postgresKind, mariadbKind, sqliteKind)
	w.asctl("host", "uncordon", "engines/h2")
	for _, l := range b.ledgers {
		l.execute(transferSQL)
		l.backUp()
	}
	restoreOne := b.ledgers[2].restoreArgs()

	w.hosts["h1"].PowerOff()
	w.wantFailure("--fenced", restoreOne...)
	w.eventually("h1 is fenced", func() error {
		_, err := w.try("host", "lost", "engines/h1", "--fenced", "--yes")
		return err
	})
	w.wantFailure("--restore", b.applyArgs()...)
	t.Log(w.asctl(restoreOne...))
	t.Log(w.asctl("volume", "restore", "--all", "-n", b.name, "--yes", "--wait"))
	for _, l := range b.ledgers {
		l.wantTransfers(1, 1)
		l.backUp()
		l.wantBackups(2)
	}
}
