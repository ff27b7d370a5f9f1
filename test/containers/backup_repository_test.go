package containers_test

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/asctl/as/internal/providers/resticttest"
	"github.com/asctl/as/test/binaries"
	"github.com/asctl/as/test/tier"
)

// wantFailure runs a command of asctl that must fail within a minute, with output that matches the pattern.
func (w backupWorld) wantFailure(pattern string, args ...string) {
	w.Helper()
	start := time.Now()
	out, err := w.try(args...)
	took := time.Since(start)
	w.Logf("asctl %s, after %.0f s:\n%s", strings.Join(args, " "), took.Seconds(), out)
	if err == nil || took > time.Minute || !regexp.MustCompile(pattern).MatchString(out) {
		w.Errorf("want a failure with %q within a minute", pattern)
	}
}

// waitForNoOutage makes the nodes that start after it fail a backup as soon as its bucket does.
func waitForNoOutage(t *testing.T) { t.Setenv("ASSERVER_BACKUP_OUTAGE_TIMEOUT", "0s") }

func TestABackupSaysWhatIsWrongWithTheRepository(t *testing.T) {
	tier.Soak(t, "backups")
	w := startBackups(t, backupOptions{})
	l := w.openBank("bank", "teller", sqliteKind).ledgers[0]
	l.backUp()
	l.execute(transferSQL)
	first := l.container().Name
	wantFailures := func(pattern string) {
		w.wantFailure(pattern, "cluster", "test-backups")
		w.wantFailure(pattern, "volume", "backup", l.volume(), "-n", l.name)
		w.wantFailure(pattern, l.restoreArgs()...)
	}
	node := w.Nodes[0]
	settings, err := os.ReadFile(node.ConfigFile())
	w.must(err)
	restartWith := func(location, password, key string) {
		node.Stop()
		w.writeFile(node.ConfigFile(), strings.Replace(string(settings), w.bucket.Location(), location, 1))
		w.setLogin(password, []string{"AWS_ACCESS_KEY_ID=" + resticttest.AccessKey, "AWS_SECRET_ACCESS_KEY=" + key})
		w.startNodes()
	}
	location := w.bucket.Location()

	restartWith(location+"-typo", repositoryPassword, resticttest.SecretKey)
	wantFailures("does not exist|no repository")
	restartWith(location, repositoryPassword+"-typo", resticttest.SecretKey)
	wantFailures("password")
	restartWith(location, repositoryPassword, resticttest.SecretKey+"-typo")
	wantFailures("credentials")
	restartWith(location, repositoryPassword, resticttest.SecretKey)
	w.must(w.bucket.Freeze(true))
	wantFailures("respond")
	w.bucket.Kill()
	wantFailures("refused")

	if l.container().Name != first {
		t.Error("the service was stopped for a repository that does not work")
	}
	w.must(w.bucket.Start())
	l.wantTransfers(1, 1)
	l.backUp()
	l.wantBackups(2)
}

func TestABackupOutlastsABusyBucketAndATestFindsRefusedRemovals(t *testing.T) {
	tier.Soak(t, "backups")
	w := startBackups(t, backupOptions{})
	if out, _ := w.try("doctor"); strings.Contains(out, "does not exist") {
		t.Errorf("the repository is created, and doctor says:\n%s", out)
	}
	proxy, err := w.bucket.NewProxy()
	w.must(err)
	defer proxy.Close()
	w.Nodes[0].Stop()
	t.Setenv("ASSERVER_BACKUP_REPOSITORY", proxy.Location)
	w.startNodes()
	proxy.Refuse(func(r *http.Request) int {
		if r.Method == http.MethodDelete && strings.Contains(r.URL.Path, "/snapshots/") {
			return http.StatusForbidden
		}
		return 0
	})
	w.wantFailure("save and remove snapshots", "cluster", "test-backups")
	proxy.Refuse(func(*http.Request) int { return 0 })

	l := w.openBank("bank", "teller", sqliteKind).ledgers[0]
	w.awaitOutput("backups in it: 1", "cluster", "test-backups") // that of the state
	firstUpload := sync.OnceValue(time.Now)
	proxy.Refuse(func(r *http.Request) int {
		if r.Method == http.MethodPut && strings.Contains(r.URL.Path, "/data/") && time.Since(firstUpload()) < 30*time.Second {
			return http.StatusServiceUnavailable
		}
		return 0
	})
	l.backUp()
	l.wantBackups(1)
}

// keepOne has the variables of a bank that keeps only its newest backup. One that has passed a trial would stay, too.
const keepOne = "KEEP_HOURS=0\nTRY=false"

func (l ledger) awaitBackups(count int) {
	l.Helper()
	l.eventually(fmt.Sprintf("%s has %d backups", l.service, count), func() error {
		if list := l.backups(); len(list) != count {
			return fmt.Errorf("%+v", list)
		}
		return nil
	})
}

func TestABackupThatShrankPushesOutNoGoodOne(t *testing.T) {
	tier.Soak(t, "backups")
	b := startBackups(t, backupOptions{}).prepareBank("bank", "teller", postgresKind)
	b.setVariables(keepOne)
	b.apply()
	l := b.ledgers[0]
	l.backUp()
	l.execute(transferSQL)
	l.backUp()
	l.awaitBackups(1)

	l.execute("DELETE FROM notes")
	l.backUp()
	l.backUp() // which is no smaller than the one before it
	b.awaitOutput("BACKUP_SHRANK", "doctor", "-n", b.name, "-o", "json")
	list := l.wantBackups(3)
	if list[0].Shrank || !list[1].Shrank || !list[2].Shrank {
		t.Errorf("the backups are %+v", list)
	}
	l.restore("--at", list[0].Time)
	l.wantTransfers(1, 1)

	l.execute("DELETE FROM notes")
	l.backUp("--accept")
	l.awaitBackups(1)
	if out, _ := b.try("doctor", "-n", b.name, "-o", "json"); strings.Contains(out, "BACKUP_SHRANK") {
		t.Errorf("the size is accepted, and doctor says:\n%s", out)
	}
}

func TestABackupOutlastsThoseOfASecondCluster(t *testing.T) {
	tier.Soak(t, "backups")
	first := startBackups(t, backupOptions{}).openBank("bank", "teller", sqliteKind).ledgers[0]
	first.execute(transferSQL)
	first.backUp()
	original := first.wantBackups(1)[0]

	w := startBackups(t, backupOptions{hosts: []int{2}, bucket: first.bucket})
	second := w.prepareBank("bank", "teller", sqliteKind).ledgers[0]
	second.setVariables(keepOne)
	w.wantFailure("--restore", second.applyArgs()...)
	second.apply("--restore")
	second.wantTransfers(1, 1)
	for range 3 {
		second.execute(transferSQL)
		second.backUp()
	}
	second.awaitBackups(2)

	first.execute(transferSQL)
	first.wantFailure("--from-cluster", first.restoreArgs()...)
	first.restore("--from-cluster", original.Cluster)
	first.wantTransfers(1, 1)
}

func TestABackupThatIsMissedSendsAnAlert(t *testing.T) {
	tier.Soak(t, "backups")
	waitForNoOutage(t)
	w := startBackups(t, backupOptions{})
	overdue, reportOverdue := context.WithCancel(t.Context())
	defer reportOverdue()
	webhook := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body) // a part does not have the finding
		t.Logf("the webhook gets %s", body)
		w.wantNoCredential("an alert", string(body))
		if strings.Contains(string(body), "BACKUP_OVERDUE") {
			reportOverdue()
		}
	}))
	defer webhook.Close()
	b := w.prepareBank("bank", "teller", sqliteKind)
	b.setVariables("CRON=* * * * *")
	b.apply()
	w.asctl("notification-target", "create", "team", "-n", b.name, "--url", webhook.URL, "--findings", "warning")
	w.awaitOutput("SUCCEEDED", "job", "list", "-n", b.name)
	if overdue.Err() != nil {
		t.Fatal("the alert comes although the schedule works")
	}
	w.bucket.Kill()
	select {
	case <-overdue.Done():
	case <-time.After(6 * time.Minute):
		t.Error("no alert has BACKUP_OVERDUE")
	}
}

func TestABackupIsHiddenFromOtherNamespacesAndShowsNoCredential(t *testing.T) {
	tier.Soak(t, "backups")
	w := startBackups(t, backupOptions{withTLS: true})
	l := w.openBank("bank", "teller", postgresKind).ledgers[0]
	other := w.openBank("other", "teller", postgresKind).ledgers[0]
	l.execute(transferSQL)
	l.backUp()
	l.restore()
	l.wantNoCredentialAnywhere()

	volume := l.volume()
	token := w.asctl("token", "create", "--description", "other", "--grant", "admin@other", "--jq", ".token")
	t.Setenv("AS_CLIENT_CERT", "")
	t.Setenv("AS_CLIENT_KEY", "")
	t.Setenv("AS_TOKEN", token)
	if listed := w.asctl("volume", "backups", "-n", "other") + w.asctl("volume", "backups", volume, "-n", "other"); listed != "" {
		t.Errorf("another namespace lists:\n%s", listed)
	}
	w.wantFailure("no backup", "volume", "restore", volume, "-n", "other", "--yes", other.asTarget())
	w.wantFailure(volume, "volume", "backup", volume, "-n", "other")
	const denied = "PERMISSION_DENIED"
	w.wantFailure(denied, "volume", "backups", "-n", "bank")
	w.wantFailure(denied, "volume", "restore", volume, "-n", "bank", "--yes", other.asTarget())
	other.backUp()
	w.wantFailure(denied, other.restoreArgs("--to", "bank/"+volume)...)
	w.wantFailure(volume, other.restoreArgs("--to", "other/"+volume)...)
	other.wantTransfers(0, 0)
}

// wantNoCredentialAnywhere reads all that a user can see of a ledger whose variables have no password.
func (l ledger) wantNoCredentialAnywhere() {
	l.wantNoCredential("docker inspect", l.inspect("{{json .}}"))
	l.asctl("activity", "list", l.service, "-n", l.name, "-o", "json")
	for _, noun := range []string{"group", "configuration", "volume", "job"} {
		l.asctl(noun, "list", "-n", l.name, "-o", "json")
	}
	for job := range strings.FieldsSeq(l.asctl("job", "list", "-n", l.name, "--jq", ".jobs[].name")) {
		_, _ = l.try("job", "logs", job) // a fault may have taken the log
	}
	ctx, cancel := context.WithTimeout(l.Context(), 5*time.Second)
	defer cancel()
	watch := exec.CommandContext(ctx, binaries.Path(l, "asctl"), "event", "watch", "--after", "0", "-o", "json",
		"-n", l.name, "--addr", l.Nodes[0].GRPC)
	events, _ := watch.Output() // it runs until it is killed
	if len(events) == 0 {
		l.Error("there are no events")
	}
	l.wantNoCredential("an event", string(events))
}
