package containers_test

import (
	"fmt"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/asctl/as/test/tier"
)

// wayBackFile takes the image, more fields of the backup policy, and more options of initdb.
const wayBackFile = `
services:
  postgres:
    image: %s
    x-as: {group: {rollout: {checkpointDelay: 0s, bakeTime: 0s}, backup: {cron: 0 0 29 2 *, %s}}}
    environment: {POSTGRES_PASSWORD: database-password-1, POSTGRES_DB: store, PGDATA: /pg, POSTGRES_INITDB_ARGS: --no-sync %s}
    volumes: [data:/pg, other:/var/lib/postgresql/data]
volumes: {data: null, other: null}
`

const storeClient = "psql -qAt -v ON_ERROR_STOP=1 -U postgres store"

func (l ledger) applyStore(image, backup, initdb string) {
	l.Helper()
	file := filepath.Join(l.dir, "compose.yaml")
	l.writeFile(file, fmt.Sprintf(wayBackFile, image, backup, initdb))
	l.asctl("apply", "--wait", "-f", file)
}

func (l ledger) wantRows(sql, want string) {
	l.Helper()
	l.wantOutput(storeClient+" -h 127.0.0.1 <<'END'\n"+sql+"\nEND", want)
}

// onData returns the arguments of a command for the volume with the tables.
func (l ledger) onData(command string, more ...string) []string {
	return append([]string{"volume", command, l.name + "_data", "-n", l.name}, more...)
}

// restoreData returns all that a successful restore prints.
func (l ledger) restoreData(more ...string) string {
	l.Helper()
	out, err := l.try(l.onData("restore", append(more, "--yes", "--wait")...)...)
	if err != nil {
		l.Fatalf("%v: %s", err, out)
	}
	return out
}

func TestATrialFindsADumpThatDoesNotRestore(t *testing.T) {
	tier.Soak(t, "backups")
	w := startBackups(t, backupOptions{})
	l := w.prepareBank("shop", "", postgresKind).ledgers[0]
	l.applyStore(l.image, "", "")
	l.wantRows(`CREATE FUNCTION plain(text) RETURNS text IMMUTABLE LANGUAGE sql AS 'SELECT lower($1)';
		CREATE FUNCTION wrapper(text) RETURNS text IMMUTABLE LANGUAGE sql AS 'SELECT plain($1)';
		CREATE TABLE t AS SELECT 'saved' v; CREATE INDEX one ON t (wrapper(v)); CREATE INDEX two ON t (wrapper(v))`, "")
	w.asctl(l.onData("backup")...)
	w.run(awaitProcess(l.host(), "^initdb ", ":"))
	w.killLeader() // the next one repeats the trial
	doctor := []string{"doctor", "-n", l.name, "-o", "json"}
	w.awaitOutput("BACKUP_DOES_NOT_RESTORE", doctor...)
	w.awaitOutput("function plain(text) does not exist", doctor...)
	listed := w.asctl(l.onData("backups")...)
	w.wantText(listed, "TRIED")
	w.wantText(listed, "failed")

	t.Log("the rows come back without the indexes")
	l.wantRows("DROP TABLE t", "")
	out := l.restoreData("--keep-going")
	w.wantText(out, "CREATE INDEX one")
	w.wantText(out, "CREATE INDEX two")
	l.wantRows("TABLE t; CREATE TABLE requests (n int)", "saved")

	t.Log("the next dump restores, and its trial fails no request")
	const request = storeClient + ` -c 'INSERT INTO requests VALUES (1)' 2>>/failures`
	w.run(l.shell("--detach", "while sleep 0.2; do "+request+"; done"))
	w.asctl(l.onData("backup")...)
	t.Log(w.asctl(l.onData("try")...))
	l.wantRows("SELECT count(*) > 5 FROM requests", "t")
	l.wantOutput("cat /failures", "")
	if out, _ := w.try(doctor...); strings.Contains(out, "BACKUP_DOES_NOT_RESTORE") {
		t.Errorf("the finding stays:\n%s", out)
	}

	t.Log("an image without built-in commands reads that dump")
	const derived = "pgvector/pgvector:pg15"
	w.run(dockerOn(l.host(), "tag", l.image, derived))
	l.applyStore(derived, "", "")
	l.wantRows("DROP TABLE t", "")
	l.restoreData()
	l.wantRows("TABLE t", "saved")
	scratch, err := dockerOn(l.host(), "volume", "ls", "--quiet", "--filter", "name=^[0-9a-f]{64}$").Output()
	if err != nil || len(scratch) > 0 {
		t.Errorf("error %v, scratch volumes %s", err, scratch)
	}
}

func TestABackupCarriesItsWayBack(t *testing.T) {
	tier.Soak(t, "backups")
	w := startBackups(t, backupOptions{})

	t.Log("a stored command runs only for a caller who has seen it")
	l := w.prepareBank("own", "", postgresKind).ledgers[0]
	l.applyStore(l.image, "try: false, dump: [pg_dump, -U, postgres, store], restore: [psql, -U, postgres, store]", "")
	l.wantRows("CREATE TABLE t AS SELECT 7", "")
	w.asctl(l.onData("backup")...)
	l.applyStore(l.image, "try: false", "")
	l.wantRows("DROP TABLE t", "")
	refusal, err := w.try(l.onData("restore", "--yes", "--wait")...)
	offer := regexp.MustCompile(`(?s)psql.*store.*--run-command\s+([0-9a-f]{12,})`).FindStringSubmatch(refusal)
	if err == nil || offer == nil {
		t.Fatalf("error %v, want a refusal with the command and its digest:\n%s", err, refusal)
	}
	l.restoreData("--run-command", offer[1])
	l.wantRows("TABLE t", "7")

	t.Log("the tables and their log come back in one stop")
	l = w.prepareBank("split", "", postgresKind).ledgers[0]
	l.applyStore(l.image, "", "--waldir=/var/lib/postgresql/data/log")
	l.wantRows("CREATE TABLE t AS SELECT 7", "")
	w.asctl(l.onData("backup")...)
	l.wantRows("DROP TABLE t; CHECKPOINT", "")
	const warning = "split_other was saved in the same stop"
	alone, _ := w.try(l.onData("restore", "--dry-run")...)
	w.wantText(alone, warning)
	if both := l.restoreData("split_other"); strings.Contains(both, "same stop") {
		t.Errorf("a restore of both warns:\n%s", both)
	}
	l.wantRows("TABLE t", "7")
}
