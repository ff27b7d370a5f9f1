package containers_test

import (
	"fmt"
	"math/rand/v2"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/providers/dockertest"
	"github.com/asctl/as/test/tier"
)

// resticProcess matches the command line of restic up to its verb.
const resticProcess = `^[^ ]*restic (.* )?`

// awaitProcess returns a command that waits for a process of the host, and then runs a script with it in $pid.
func awaitProcess(h *dockertest.Host, pattern, script string) *exec.Cmd {
	return h.Command("timeout", "60", "sh", "-c", `until pid=$(pgrep -of "$0"); do sleep 0.01; done; `+script, pattern)
}

// restartEngine kills the engine whose pid is in the file $0, and starts it with the same arguments.
const restartEngine = `
	pid=$(cat "$0")
	cat /proc/$pid/cmdline >"$0.command"
	kill -9 $pid
	sleep 1
	rm "$0"
	setsid xargs -0 env <"$0.command" >/dev/null 2>&1 &`

// backupRound is one backup under writes.
type backupRound struct {
	ledger
	engine *dockertest.Host
	// isLate puts the fault into the second pass of a stop, or at the start of the ledger's dump.
	isLate bool
}

type backupFault struct {
	name   string
	inject func(backupRound)
	// mustFail is set if one of its rounds must fail, which shows that it hits.
	mustFail bool
}

// Their number has no divisor in common with that of the ledgers, or with 2. So 42 rounds have each combination.
var backupFaults = []backupFault{
	{"killed dump", backupRound.killDump, true},
	{"killed restic", func(r backupRound) { r.duringBackup("kill -9 $pid || :") }, true},
	{"killed leader", backupRound.failOver, false},
	{"killed engine", backupRound.killEngine, true},
	{"killed S3 server", backupRound.killBucket, true},
	{"full bucket", backupRound.fillBucket, true},
	{"restarted S3 server", backupRound.restartBucket, false},
}

// duringBackup runs a script on the host while restic saves the ledger.
func (r backupRound) duringBackup(script string) {
	switch {
	case !r.isLate:
	case r.method == "stop":
		r.run(r.engine.Command("timeout", "60", "sh", "-c", "while pgrep -x sqlite3; do sleep 0.02; done"))
	default:
		r.run(awaitProcess(r.engine, r.dumper, ":"))
	}
	delay := fmt.Sprintf("sleep %.2f; ", rand.Float64()/2)
	r.run(awaitProcess(r.engine, resticProcess+"backup .*namespace=bank", delay+script))
}

// killDump lets a backup without a dump succeed.
func (r backupRound) killDump() {
	if r.dumper != "" {
		r.run(awaitProcess(r.engine, r.dumper, "kill -9 $pid || :"))
	}
}

func (r backupRound) failOver() {
	r.duringBackup(":")
	r.killLeader()
}

func (r backupRound) killEngine() {
	r.duringBackup(":")
	r.run(r.engine.Command("sh", "-ec", restartEngine, r.engine.Path("pid")))
}

func (r backupRound) killBucket() {
	r.duringBackup(":")
	r.bucket.Kill()
}

func (r backupRound) restartBucket() {
	r.killBucket()
	r.must(r.bucket.Start())
}

func (r backupRound) fillBucket() {
	r.duringBackup(":")
	r.must(r.bucket.Fill(4 << 10)) // enough for a lock
}

type backupJob struct{ State, Reason string }

// play returns the job when it has ended, and repairs the bucket.
func (r backupRound) play(fault backupFault) (job backupJob) {
	name := r.asctl("volume", "backup", r.volume(), "-n", r.name, "--detach", "--jq", ".name")
	fault.inject(r)
	r.eventually("the job ends", func() error {
		r.decode(&job, "job", "get", name)
		if slices.Contains([]string{"PENDING", "RUNNING"}, job.State) {
			return fmt.Errorf("%+v", job)
		}
		return nil
	})
	r.container() // the service does not wait for the bucket
	r.must(r.bucket.Free())
	r.must(r.bucket.Start())
	return job
}

// transferRange has the numbers of transfers before and after a backup.
type transferRange struct{ before, after int }

func TestABackupThatIsListedRestoresWhateverFailed(t *testing.T) {
	tier.Soak(t, "backup-faults")
	waitForNoOutage(t)
	w := startBackups(t, backupOptions{nodes: 3})
	kinds := []*databaseKind{postgresKind, mariadbKind, sqliteKind}
	b := w.openBank("bank", "teller", kinds...)
	expected := map[string]transferRange{} // by the id of a backup
	failures := map[string]int{}
	for _, l := range b.ledgers { // so that each has a backup to lose, whatever its rounds are
		before, after := l.underWrites(func() { l.backUp() })
		for _, backup := range l.backups() {
			expected[backup.ID] = transferRange{before, after}
		}
	}
	roundsOfATurn := 2 * len(backupFaults) // each fault early and late
	for n := range roundsOfATurn * len(kinds) {
		if !tier.HasTurn(n/roundsOfATurn, len(kinds)) {
			continue
		}
		start := time.Now()
		r := backupRound{ledger: b.ledgers[n%len(kinds)], engine: w.hosts["h1"], isLate: n%2 == 1}
		fault := backupFaults[n%len(backupFaults)]
		var job backupJob
		before, after := r.underWrites(func() { job = r.play(fault) })
		added := 0
		for _, backup := range r.backups() {
			if _, isKnown := expected[backup.ID]; !isKnown {
				expected[backup.ID] = transferRange{before, after}
				added++
			}
		}
		t.Logf("%d: %s, %s: %d listed after %.0f s: %v", n, r.service, fault.name, added, time.Since(start).Seconds(), job)
		if job.State != "SUCCEEDED" {
			failures[fault.name]++
			r.wantReported(job)
		} else if added == 0 {
			t.Error("the job has succeeded without a backup")
		}
	}
	for _, fault := range backupFaults {
		if fault.mustFail && failures[fault.name] == 0 {
			t.Errorf("no backup has failed from a %s", fault.name)
		}
	}
	for n, target := range w.openBank("staging", "teller", kinds...).ledgers {
		b.ledgers[n].restoreEach(target, expected)
	}
	b.ledgers[0].wantNoCredentialAnywhere()
}

func (l ledger) wantReported(job backupJob) {
	findings, _ := l.try("doctor", "-n", l.name, "--jq", `.findings[] | select(.kind == "JOB_FAILED")`) // it fails with any
	if job.Reason == "" || !strings.Contains(findings, "groups/"+l.service) {
		l.Errorf("the job is %+v, and doctor says: %s", job, findings)
	}
}

func (l ledger) restoreEach(target ledger, expected map[string]transferRange) {
	list := l.backups()
	if len(list) == 0 {
		l.Errorf("%s has no backup", l.service)
	}
	for _, backup := range list {
		want, isKnown := expected[backup.ID]
		if !isKnown || backup.Method != l.method {
			l.Fatalf("no round has listed %+v with the method %s", backup, l.method)
		}
		l.restore("--at", backup.Time, target.asTarget())
		target.wantTransfers(want.before, want.after)
	}
	l.Logf("%d backups of %s are restored", len(list), l.service)
}
