package postgres

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/contracttest"
	"github.com/asctl/as/internal/trust/secret"
	"github.com/asctl/as/test/tier"
)

// rights are the statements of docs/providers/postgres.md.
const rights = `
create role asctl login password 'secret';
grant pg_monitor, pg_signal_backend, pg_read_server_files, pg_execute_server_program to asctl;
grant select on pg_hba_file_rules to asctl;
grant execute on function pg_hba_file_rules(), pg_read_binary_file(text), pg_reload_conf() to asctl;`

func settings(t *testing.T, user, password string) Settings {
	t.Helper()
	file := filepath.Join(t.TempDir(), "dsn")
	writeDSN(t, file, user, password)
	return Settings{DSN: secret.Source{File: file}, Lists: map[string]List{
		"shop": {Database: "shop", User: "app"}, "any": {Database: "all", User: "all", AuthMethod: "trust"},
		"no-database": {Database: "none", User: "app"}, "no-user": {Database: "shop", User: "none"},
	}}
}

func writeDSN(t *testing.T, file, user, password string) {
	t.Helper()
	dsn := fmt.Sprintf("postgres://%s:%s@127.0.0.1:%d/postgres\n", user, password, postgres.Port)
	if err := os.WriteFile(file, []byte(dsn), 0o600); err != nil {
		t.Fatal(err)
	}
}

func open(t *testing.T) *Lists {
	t.Helper()
	return &Lists{settings(t, "asctl", "secret")}
}

// fresh returns a provider on a server that has only the lines by hand.
func fresh(t *testing.T) *Lists {
	t.Helper()
	postgres.reset(t, byHand)
	return open(t)
}

func TestContract(t *testing.T) {
	tier.Real(t)
	contracttest.AccessList(t, func(t *testing.T) contracttest.AccessListFixture {
		return contracttest.AccessListFixture{
			Provider: fresh(t), List: "shop", OtherList: "any", Missing: "nothing",
			Entries: func(t *testing.T, list string) []providers.Entry {
				var entries []providers.Entry
				for line := range strings.Lines(postgres.content(t)) {
					rule, instance, ours := strings.Cut(strings.TrimSpace(line), "# as contract/"+list+" ")
					if fields := strings.Fields(rule); ours && len(fields) > 0 {
						entries = append(entries, providers.Entry{Address: strings.TrimSuffix(fields[3], "/32"), Instance: instance})
					}
				}
				return entries
			},
			Reopen: func(t *testing.T) providers.AccessList { return open(t) },
		}
	})
}

func fence(epoch uint64) providers.Fence {
	return providers.Fence{Cluster: "c-1", Incarnation: "first", Epoch: epoch}
}

func set(t *testing.T, l *Lists, list string, addresses ...string) {
	t.Helper()
	if err := l.SetEntries(t.Context(), fence(1), list, entries(addresses...)); err != nil {
		t.Fatal(err)
	}
}

func entries(addresses ...string) (all []providers.Entry) {
	for i, address := range addresses {
		all = append(all, providers.Entry{Address: address, Instance: fmt.Sprintf("i-%d", i)})
	}
	return all
}

func TestInstancesConnectWhileTheyAreInTheList(t *testing.T) {
	tier.Real(t)
	l := fresh(t)
	postgres.wantClient(t, "127.0.0.7", false)
	set(t, l, "shop", "127.0.0.7", "127.0.0.8")
	leaving, staying := postgres.wantClient(t, "127.0.0.7", true), postgres.wantClient(t, "127.0.0.8", true)
	set(t, l, "shop", "127.0.0.8")
	if err := leaving.Ping(t.Context()); err == nil {
		t.Error("the session of a removed address goes on")
	}
	if err := staying.Ping(t.Context()); err != nil {
		t.Errorf("the session of an address that stays has ended: %v", err)
	}
	postgres.wantClient(t, "127.0.0.7", false)
}

// A client that returned as fast as its sessions were ended would hold up the whole list.
func TestSessionsThatBeginLaterByARuleOfOthersGoOn(t *testing.T) {
	tier.Real(t)
	postgres.reset(t, byHand+"\nhost shop app 127.0.0.0/24 scram-sha-256\n")
	l := open(t)
	s := locked(t, l)
	if _, err := s.conn.Exec(t.Context(), "select pg_sleep_until(pg_conf_load_time() + interval '100 milliseconds')"); err != nil {
		t.Fatal(err)
	}
	later := postgres.wantClient(t, "127.0.0.7", true)
	if err := s.endSessions(t.Context(), l.settings.Lists["shop"], []string{"127.0.0.7"}, &providers.Partial{}); err != nil {
		t.Fatal(err)
	}
	if err := later.Ping(t.Context()); err != nil {
		t.Errorf("the session was ended: %v", err)
	}
}

func TestLinesOfOthersAreKeptByteForByte(t *testing.T) {
	tier.Real(t)
	l := fresh(t)
	set(t, l, "shop", "127.0.0.7", "::1")
	want := `# as c-1/shop writer 1 first (asserver keeps these lines)
host "shop" "app" 127.0.0.7/32 scram-sha-256 # as c-1/shop i-0
host "shop" "app" ::1/128 scram-sha-256 # as c-1/shop i-1
`
	if got := postgres.content(t); got != want+byHand {
		t.Errorf("got %q, want our lines before the others", got)
	}
	postgres.reset(t, "# moved\nlocal all all trust\n"+want+byHand)
	set(t, l, "shop")
	set(t, l, "any", "127.0.0.9")
	want = `# as c-1/any writer 1 first (asserver keeps these lines)
host all all 127.0.0.9/32 trust # as c-1/any i-0
# moved
local all all trust
# as c-1/shop writer 1 first (asserver keeps these lines)
`
	if got := postgres.content(t); got != want+byHand {
		t.Errorf("got %q, want each list in its place", got)
	}
}

func TestFileKeepsItsMode(t *testing.T) {
	tier.Real(t)
	l := fresh(t)
	if err := os.Chmod(postgres.hba(), 0o640); err != nil {
		t.Fatal(err)
	}
	set(t, l, "shop", "127.0.0.7")
	stat, err := os.Stat(postgres.hba())
	if err != nil || stat.Mode().Perm() != 0o640 {
		t.Errorf("mode %v, %v", stat.Mode(), err)
	}
}

func TestEditDuringAChangeIsKept(t *testing.T) {
	tier.Real(t)
	s := locked(t, fresh(t))
	edited := "# edited\n" + byHand
	if err := os.WriteFile(postgres.hba(), []byte(edited), 0o600); err != nil {
		t.Fatal(err)
	}
	err := classify("shop", s.replace(t.Context(), []byte("# ours\n"+byHand), markOf("c-1", "shop")))
	contracttest.WantError(t, err, providers.Failed, "another program changed it")
	if got := postgres.content(t); got != edited {
		t.Errorf("got %q, want the edit", got)
	}
}

func TestNodeThatHangsDoesNotKeepTheLock(t *testing.T) {
	tier.Real(t)
	l := fresh(t)
	locked(t, l) // and does nothing more
	set(t, l, "shop", "127.0.0.7")
}

// locked returns a session that has the lock.
func locked(t *testing.T, l *Lists) *session {
	t.Helper()
	s, err := connect(t.Context(), l.settings.DSN)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(s.close)
	if err := s.lock(t.Context()); err != nil {
		t.Fatal(err)
	}
	return s
}

func TestHundredAddressesTakeOneReload(t *testing.T) {
	tier.Real(t)
	l := fresh(t)
	before := postgres.reloads(t)
	var addresses []string
	for i := range 100 {
		addresses = append(addresses, fmt.Sprintf("127.0.1.%d", i))
	}
	set(t, l, "shop", addresses...)
	set(t, l, "shop", addresses...)
	postgres.wantClient(t, "127.0.1.99", true)
	if got := postgres.reloads(t) - before; got != 1 {
		t.Errorf("%d reloads", got)
	}
}

func TestBrokenLineOfAPersonIsNamedAndNothingChanges(t *testing.T) {
	tier.Real(t)
	l := fresh(t)
	set(t, l, "shop", "127.0.0.7")
	good := postgres.content(t)
	broken := strings.Replace(good, "\n\n\n", "\nhost all all 10.0.0.0/99 trust\n\n", 1)
	if err := os.WriteFile(postgres.hba(), []byte(broken), 0o600); err != nil {
		t.Fatal(err)
	}
	contracttest.WantError(t, l.CheckList(t.Context(), "shop"), providers.Failed, "shop", "line 6 of "+postgres.hba())
	contracttest.WantError(t, l.SetEntries(t.Context(), fence(1), "shop", nil), providers.Failed, "line 6 of "+postgres.hba())
	if got := postgres.content(t); got != broken {
		t.Errorf("the file has changed: %q", got)
	}
	postgres.wantClient(t, "127.0.0.7", true) // the rules that the server has loaded stay
	if err := os.WriteFile(postgres.hba(), []byte(good), 0o600); err != nil {
		t.Fatal(err)
	}
	set(t, l, "shop")
	postgres.wantClient(t, "127.0.0.7", false)
}

func TestRuleThatTheServerRefusesIsTakenBack(t *testing.T) {
	tier.Real(t)
	l := fresh(t)
	l.settings.Lists["shop"] = List{Database: "shop", User: "app", AuthMethod: "cert"} // works with TLS only
	contracttest.WantError(t, l.SetEntries(t.Context(), fence(1), "shop", entries("127.0.0.7")), providers.Failed, "line 3", "cert")
	if got := postgres.content(t); got != byHand {
		t.Errorf("got %q, want the file as it was", got)
	}
}

func TestNextNodeFinishesWhatOneBegan(t *testing.T) {
	tier.Real(t)
	l := fresh(t)
	set(t, l, "shop", "127.0.0.7")
	leaving := postgres.wantClient(t, "127.0.0.7", true)

	// A node that ends between the new file and the reload leaves this.
	mark := markOf("c-1", "shop")
	_, have, after := parse([]byte(postgres.content(t)), mark)
	rules := rulesOf(l.settings.Lists["shop"], tlsPolicy{}, mark, entries("127.0.0.8"), &providers.Partial{})
	file := have.next(fence(1), rules).String() + string(after)
	if err := os.WriteFile(postgres.hba(), []byte(file), 0o600); err != nil {
		t.Fatal(err)
	}
	postgres.wantClient(t, "127.0.0.8", false)

	if err := open(t).SetEntries(t.Context(), fence(2), "shop", entries("127.0.0.8")); err != nil {
		t.Fatal(err)
	}
	postgres.wantClient(t, "127.0.0.8", true)
	if err := leaving.Ping(t.Context()); err == nil {
		t.Error("the session of the removed address goes on")
	}
	if got := postgres.content(t); strings.Contains(got, " due") {
		t.Errorf("%q has something due", got)
	}
}

func TestServerMayEndAndComeBack(t *testing.T) {
	tier.Real(t)
	l := fresh(t)
	set(t, l, "shop", "127.0.0.7")
	postgres.Kill()
	contracttest.WantError(t, l.CheckList(t.Context(), "shop"), providers.Unavailable, "shop", "connection refused")
	contracttest.WantError(t, l.SetEntries(t.Context(), fence(1), "shop", nil), providers.Unavailable, "connection refused")
	if err := postgres.Start(); err != nil {
		t.Fatal(err)
	}
	postgres.wantClient(t, "127.0.0.7", true)
	set(t, l, "shop", "127.0.0.8")
	postgres.wantClient(t, "127.0.0.8", true)
}

func TestPasswordIsReadAgain(t *testing.T) {
	tier.Real(t)
	postgres.reset(t, byHand)
	wrong := settings(t, "asctl", "wrong")
	l := &Lists{wrong}
	err := l.SetEntries(t.Context(), fence(1), "shop", nil)
	contracttest.WantError(t, err, providers.Unauthorized, "password authentication failed")
	if strings.Contains(err.Error(), "wrong") {
		t.Errorf("%v has the password", err)
	}
	if err := os.WriteFile(wrong.DSN.File, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	contracttest.WantError(t, l.CheckList(t.Context(), "shop"), providers.InvalidConfiguration, wrong.DSN.File+" is empty")
	writeDSN(t, wrong.DSN.File, "asctl", "secret")
	set(t, l, "shop")
}

func TestMalformedConnectionStringIsNotQuoted(t *testing.T) {
	tier.Real(t)
	s := settings(t, "asctl", "secret")
	if err := os.WriteFile(s.DSN.File, []byte("host=127.0.0.1 port=1 password = s3cret sslmode=requir"), 0o600); err != nil {
		t.Fatal(err)
	}
	err := (&Lists{s}).CheckList(t.Context(), "shop")
	contracttest.WantError(t, err, providers.InvalidConfiguration, s.DSN.File)
	if strings.Contains(err.Error(), "s3cret") {
		t.Errorf("the error has the password: %v", err)
	}
}

func TestMissingRightsAreNamed(t *testing.T) {
	tier.Real(t)
	postgres.reset(t, byHand)
	l := &Lists{settings(t, "nobody", "nobody")}
	contracttest.WantError(t, l.CheckList(t.Context(), "shop"), providers.Unauthorized, "permission denied")
	contracttest.WantError(t, l.SetEntries(t.Context(), fence(1), "shop", nil), providers.Unauthorized, "permission denied")
	if got := postgres.content(t); got != byHand {
		t.Errorf("the file has changed: %q", got)
	}
}

func TestCheckNamesWhatDoesNotExist(t *testing.T) {
	tier.Real(t)
	l := fresh(t)
	contracttest.WantError(t, l.CheckList(t.Context(), "no-database"), providers.NotFound, `database "none"`)
	contracttest.WantError(t, l.CheckList(t.Context(), "no-user"), providers.NotFound, `user "none"`)
}

func TestSessionOfASuperuserLingersAndBlocksNothing(t *testing.T) {
	tier.Real(t)
	l := fresh(t)
	set(t, l, "any", "127.0.0.7")
	ordinary := postgres.wantClient(t, "127.0.0.7", true)
	if _, err := postgres.clientAs(t, "127.0.0.7", "postgres", "disable"); err != nil {
		t.Fatal(err)
	}
	err := l.SetEntries(t.Context(), fence(1), "any", entries("127.0.0.8"))
	contracttest.WantError(t, err, providers.Unauthorized, "superuser postgres", "pg_terminate_backend(")
	if p, ok := errors.AsType[*providers.Partial](err); !ok || p.Lingering("127.0.0.7") == nil || p.Rejected("127.0.0.8") != nil {
		t.Errorf("got %v, want only a lingering session of 127.0.0.7", err)
	}
	if ordinary.Ping(t.Context()) == nil {
		t.Error("the other session of the removed address goes on")
	}
	postgres.wantClient(t, "127.0.0.7", false)
	set(t, l, "any", "127.0.0.8", "127.0.0.9")
	postgres.wantClient(t, "127.0.0.9", true)
}

func TestLineWithAWarningStopsNothing(t *testing.T) {
	tier.Real(t)
	postgres.reset(t, byHand+"\nhostssl all all 10.0.0.0/8 scram-sha-256\n") // cannot match with ssl = off
	l := open(t)
	if err := l.CheckList(t.Context(), "shop"); err != nil {
		t.Error(err)
	}
	set(t, l, "shop", "127.0.0.7")
	postgres.wantClient(t, "127.0.0.7", true)
}

func TestBrokenLineOfAnIncludedFileIsNamed(t *testing.T) {
	tier.Real(t)
	l := fresh(t)
	s := locked(t, l)
	var version int
	if err := s.conn.QueryRow(t.Context(), "select current_setting('server_version_num')::int / 10000").Scan(&version); err != nil {
		t.Fatal(err)
	}
	s.close()
	if version < 16 {
		t.Skipf("PostgreSQL %d cannot include files in pg_hba.conf; 16 can", version)
	}
	set(t, l, "shop", "127.0.0.7")
	included := filepath.Join(postgres.Directory, "included.conf")
	if err := os.WriteFile(included, []byte("\nhost all all 10.0.0.0/99 trust\n"), 0o644); err != nil {
		t.Fatal(err)
	}
	postgres.reset(t, postgres.content(t)+"\ninclude "+included+"\n") // its own line 2 has the mark
	contracttest.WantError(t, l.CheckList(t.Context(), "shop"), providers.Failed, "line 2 of "+included)
	contracttest.WantError(t, l.SetEntries(t.Context(), fence(1), "shop", nil), providers.Failed, "line 2 of "+included)
}
