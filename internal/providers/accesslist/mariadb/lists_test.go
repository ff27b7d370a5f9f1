package mariadb

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/contracttest"
	"github.com/asctl/as/internal/trust/secret"
	"github.com/asctl/as/test/tier"
)

// rights are the statements of docs/providers/mariadb.md.
const rights = `
create database asctl;
create user 'asctl'@'127.0.0.1' identified by 'secret';
grant all on asctl.* to 'asctl'@'127.0.0.1';
grant create user, process, connection admin on *.* to 'asctl'@'127.0.0.1';
grant select on mysql.* to 'asctl'@'127.0.0.1';
grant select on shop.* to 'asctl'@'127.0.0.1' with grant option;`

func open(t *testing.T, dsn string) *Lists {
	t.Helper()
	file := filepath.Join(t.TempDir(), "dsn")
	if err := os.WriteFile(file, []byte(dsn), 0o600); err != nil {
		t.Fatal(err)
	}
	return &Lists{Settings{DSN: secret.Source{File: file}, Lists: map[string]List{
		"shop": {TemplateUser: "app@192.0.2.1"}, "reports": {TemplateUser: "reader@192.0.2.1"}, "no-user": {TemplateUser: "none@192.0.2.1"},
	}}}
}

func dsn(password string) string {
	return fmt.Sprintf("asctl:%s@tcp(127.0.0.1:%d)/asctl", password, mariadb.Port)
}

// fresh returns a provider whose lists are empty.
func fresh(t *testing.T) *Lists {
	t.Helper()
	mariadb.do(t, "drop table if exists asctl.access_lists") // the writers of earlier tests would fence this one out
	l := open(t, dsn("secret"))
	for _, list := range []string{"shop", "reports"} {
		for _, cluster := range []string{"contract", "c-1"} {
			if err := l.SetEntries(t.Context(), providers.Fence{Cluster: cluster, Incarnation: t.Name(), Epoch: 0}, list, nil); err != nil {
				t.Fatal(err)
			}
		}
	}
	return l
}

func TestContract(t *testing.T) {
	tier.Real(t)
	contracttest.AccessList(t, func(t *testing.T) contracttest.AccessListFixture {
		return contracttest.AccessListFixture{
			Provider: fresh(t), List: "shop", OtherList: "reports", Missing: "nothing",
			Entries: func(t *testing.T, list string) []providers.Entry { return admitted(t, "contract", list) },
			Reopen:  func(t *testing.T) providers.AccessList { return open(t, dsn("secret")) },
		}
	})
}

// admitted returns the users of a list that exist, with the instances that are recorded for them.
func admitted(t *testing.T, cluster, list string) (entries []providers.Entry) {
	t.Helper()
	db, err := mariadb.Admin()
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = db.Close() }()
	user := map[string]string{"shop": "app", "reports": "reader"}[list]
	rows, err := db.QueryContext(t.Context(), `select u.host, e.instance from mysql.user u
		join asctl.access_entries e on e.user = u.user and e.address = u.host
		where u.user = ? and e.cluster = ? and e.list = ?`, user, cluster, list)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = rows.Close() }()
	for rows.Next() {
		var e providers.Entry
		if err := rows.Scan(&e.Address, &e.Instance); err != nil {
			t.Fatal(err)
		}
		entries = append(entries, e)
	}
	return entries
}

func set(t *testing.T, l *Lists, list string, addresses ...string) {
	t.Helper()
	var entries []providers.Entry
	for i, address := range addresses {
		entries = append(entries, providers.Entry{Address: address, Instance: fmt.Sprintf("i-%d", i)})
	}
	fence := providers.Fence{Cluster: "c-1", Incarnation: t.Name(), Epoch: 1}
	if err := l.SetEntries(t.Context(), fence, list, entries); err != nil {
		t.Fatal(err)
	}
}

func TestInstancesConnectWhileTheyAreInTheList(t *testing.T) {
	tier.Real(t)
	l := fresh(t)
	mariadb.wantClient(t, "127.0.0.7", false)
	set(t, l, "shop", "127.0.0.7", "127.0.0.8", "::1")
	leaving, staying := mariadb.wantClient(t, "127.0.0.7", true), mariadb.wantClient(t, "127.0.0.8", true)
	if _, err := staying.ExecContext(t.Context(), "select * from orders"); err != nil {
		t.Errorf("the rights of the template are missing: %v", err)
	}
	set(t, l, "shop", "127.0.0.8")
	if goesOn(t, leaving) {
		t.Error("the session of a removed address goes on")
	}
	if !goesOn(t, staying) {
		t.Error("the session of an address that stays has ended")
	}
	mariadb.wantClient(t, "127.0.0.7", false)
}

func TestUsersOfOthersStay(t *testing.T) {
	tier.Real(t)
	l := fresh(t)
	mariadb.do(t, "create user 'app'@'127.0.0.9' identified by 'by hand'; grant insert on shop.* to 'app'@'127.0.0.9'")
	defer mariadb.do(t, "drop user 'app'@'127.0.0.9'")
	set(t, l, "shop", "127.0.0.9", "127.0.0.7")
	if _, err := mariadb.client(t, "127.0.0.9", "by hand"); err != nil {
		t.Errorf("a user made by hand was changed: %v", err)
	}
	set(t, l, "shop")
	if _, err := mariadb.client(t, "127.0.0.9", "by hand"); err != nil {
		t.Errorf("a user made by hand was deleted: %v", err)
	}
}

// What a person has deleted, and what a call has left unfinished, is made again.
func TestMissingUsersAreMadeAgain(t *testing.T) {
	tier.Real(t)
	l := fresh(t)
	set(t, l, "shop", "127.0.0.7", "127.0.0.8")
	mariadb.do(t, "drop user 'app'@'127.0.0.7'; revoke all, grant option from 'app'@'127.0.0.8'; "+
		"update asctl.access_entries set template = '' where address = '127.0.0.8'")
	set(t, l, "shop", "127.0.0.7", "127.0.0.8")
	for _, address := range []string{"127.0.0.7", "127.0.0.8"} {
		if _, err := mariadb.wantClient(t, address, true).ExecContext(t.Context(), "select * from orders"); err != nil {
			t.Errorf("%s: %v", address, err)
		}
	}
}

func TestChangeOfTheTemplateReachesAllUsers(t *testing.T) {
	tier.Real(t)
	l := fresh(t)
	set(t, l, "shop", "127.0.0.7")
	mariadb.do(t, "alter user 'app'@'192.0.2.1' identified by 'new'")
	defer mariadb.do(t, "alter user 'app'@'192.0.2.1' identified by 'app'")
	set(t, l, "shop", "127.0.0.7")
	if _, err := mariadb.client(t, "127.0.0.7", "new"); err != nil {
		t.Error(err)
	}
}

// A call that was interrupted may have made users from the newer template.
func TestTemplateThatIsChangedBackReachesAllUsers(t *testing.T) {
	tier.Real(t)
	l := fresh(t)
	set(t, l, "shop", "127.0.0.7")
	mariadb.do(t, "alter user 'app'@'192.0.2.1' identified by 'new'; grant insert on shop.* to 'app'@'192.0.2.1'")
	err := l.SetEntries(t.Context(), providers.Fence{Cluster: "c-1", Incarnation: t.Name(), Epoch: 1}, "shop",
		[]providers.Entry{{Address: "127.0.0.7", Instance: "i-0"}}) // makes the user, and may not grant insert
	contracttest.WantError(t, err, providers.Unauthorized, "denied")
	mariadb.do(t, "alter user 'app'@'192.0.2.1' identified by 'app'; revoke insert on shop.* from 'app'@'192.0.2.1'")
	set(t, l, "shop", "127.0.0.7")
	mariadb.wantClient(t, "127.0.0.7", true)
}

func TestUsersOfAnEarlierTemplateLeaveWithTheirAddresses(t *testing.T) {
	tier.Real(t)
	l := fresh(t)
	set(t, l, "shop", "127.0.0.7", "127.0.0.8")
	mariadb.do(t, "create user 'newer'@'192.0.2.1'")
	defer mariadb.do(t, "drop user 'newer'@'192.0.2.1'")
	l.settings.Lists["shop"] = List{TemplateUser: "newer@192.0.2.1"}
	set(t, l, "shop", "127.0.0.8")
	mariadb.wantClient(t, "127.0.0.8", true)
	set(t, l, "shop")
	for _, address := range []string{"127.0.0.7", "127.0.0.8"} {
		mariadb.wantClient(t, address, false)
	}
}

// The scheduler lets leaving instances go if the list does not exist.
func TestUsersLeaveWithoutATemplate(t *testing.T) {
	tier.Real(t)
	l := fresh(t)
	set(t, l, "shop", "127.0.0.7", "127.0.0.8")
	mariadb.do(t, "rename user 'app'@'192.0.2.1' to 'app'@'192.0.2.2'")
	defer mariadb.do(t, "rename user 'app'@'192.0.2.2' to 'app'@'192.0.2.1'")
	leaving, staying := mariadb.wantClient(t, "127.0.0.7", true), mariadb.wantClient(t, "127.0.0.8", true)
	err := l.SetEntries(t.Context(), providers.Fence{Cluster: "c-1", Incarnation: t.Name(), Epoch: 1}, "shop",
		[]providers.Entry{{Address: "127.0.0.8", Instance: "i-1"}, {Address: "127.0.0.9", Instance: "i-2"}})
	contracttest.WantError(t, err, providers.NotFound, "template user `app`@`192.0.2.1` does not exist")
	if goesOn(t, leaving) || !goesOn(t, staying) {
		t.Error("want the session of the removed address ended, and only that")
	}
	mariadb.wantClient(t, "127.0.0.7", false)
	mariadb.wantClient(t, "127.0.0.9", false)
}

func TestClientThatReturnsAsAnotherUserDoesNotHoldTheList(t *testing.T) {
	tier.Real(t)
	l := fresh(t)
	mariadb.do(t, "create user 'app'@'127.0.0.%' identified by 'app'; grant select on shop.* to 'app'@'127.0.0.%'")
	defer mariadb.do(t, "drop user 'app'@'127.0.0.%'")
	set(t, l, "shop", "127.0.0.7", "127.0.0.8")
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
	var client sync.WaitGroup
	defer client.Wait()
	defer cancel()
	connected, connects := context.WithCancel(ctx)
	client.Go(func() {
		for ctx.Err() == nil {
			if conn, err := mariadb.client(t, "127.0.0.7", "app"); err == nil {
				connects()
				_, _ = conn.ExecContext(ctx, "select sleep(60)") // until the server ends the session
			}
		}
	})
	<-connected.Done()
	fence := providers.Fence{Cluster: "c-1", Incarnation: t.Name(), Epoch: 1}
	if err := l.SetEntries(ctx, fence, "shop", []providers.Entry{{Address: "127.0.0.8", Instance: "i-1"}}); err != nil {
		t.Error(err)
	}
}

func TestTemplateOfANamedHostIsLostWithARestart(t *testing.T) {
	tier.Real(t)
	l := fresh(t)
	mariadb.do(t, "create user 'named'@'template'; flush privileges") // as a restart does
	defer mariadb.do(t, "delete from mysql.global_priv where user = 'named'; flush privileges")
	l.settings.Lists["shop"] = List{TemplateUser: "named@template"}
	contracttest.WantError(t, l.CheckList(t.Context(), "shop"), providers.NotFound, "skip-name-resolve", "192.0.2.1")
}

func TestSettingsOfTheServerDoNotMatter(t *testing.T) {
	tier.Real(t)
	for _, setting := range []string{"sql_mode = 'ANSI_QUOTES'", "sql_quote_show_create = 0"} {
		name, _, _ := strings.Cut(setting, " ")
		t.Run(name, func(t *testing.T) {
			mariadb.do(t, "set global "+setting)
			defer mariadb.do(t, "set global "+name+" = default")
			set(t, fresh(t), "shop", "127.0.0.7")
			mariadb.wantClient(t, "127.0.0.7", true)
		})
	}
}

func TestMissingRightsToEndSessionsAreReported(t *testing.T) {
	tier.Real(t)
	for _, right := range []string{"process", "connection admin"} {
		t.Run(right, func(t *testing.T) {
			l := fresh(t)
			set(t, l, "shop", "127.0.0.7")
			leaving := mariadb.wantClient(t, "127.0.0.7", true)
			mariadb.do(t, "revoke "+right+" on *.* from 'asctl'@'127.0.0.1'")
			err := l.SetEntries(t.Context(), providers.Fence{Cluster: "c-1", Incarnation: t.Name(), Epoch: 1}, "shop", nil)
			mariadb.do(t, "grant "+right+" on *.* to 'asctl'@'127.0.0.1'")
			contracttest.WantError(t, err, providers.Unauthorized, "shop")
			set(t, l, "shop")
			if goesOn(t, leaving) {
				t.Error("the repeat did not end the session")
			}
		})
	}
}

func TestServerWithoutFreeConnectionsIsUnavailable(t *testing.T) {
	tier.Real(t)
	l := fresh(t)
	mariadb.do(t, "alter user 'asctl'@'127.0.0.1' with max_user_connections 1")
	defer mariadb.do(t, "alter user 'asctl'@'127.0.0.1' with max_user_connections 0")
	s, _, err := l.open(t.Context(), "shop")
	if err != nil {
		t.Fatal(err)
	}
	defer s.close()
	contracttest.WantError(t, l.CheckList(t.Context(), "shop"), providers.Unavailable, "max_user_connections")
}

func TestProblemsAreNamed(t *testing.T) {
	tier.Real(t)
	fresh(t)
	for want, c := range map[string]struct {
		dsn, list string
		class     providers.Class
	}{
		"template user `none`@`192.0.2.1` does not exist": {dsn("secret"), "no-user", providers.NotFound},
		"Access denied":                    {dsn("wrong"), "shop", providers.Unauthorized},
		"connection refused":               {"asctl:secret@tcp(127.0.0.1:1)/asctl", "shop", providers.Unavailable},
		"must name a database":             {"asctl:secret@tcp(127.0.0.1:1)/", "shop", providers.InvalidConfiguration},
		"is not of the form user:password": {"postgres://asctl:secret@host", "shop", providers.InvalidConfiguration},
	} {
		contracttest.WantError(t, open(t, c.dsn).CheckList(t.Context(), c.list), c.class, c.list, want)
	}
	mariadb.do(t, "revoke select on shop.* from 'asctl'@'127.0.0.1'")
	defer mariadb.do(t, "grant select on shop.* to 'asctl'@'127.0.0.1' with grant option")
	err := open(t, dsn("secret")).SetEntries(t.Context(), providers.Fence{Cluster: "c-1", Incarnation: t.Name()}, "shop",
		[]providers.Entry{{Address: "127.0.0.7", Instance: "i-1"}})
	contracttest.WantError(t, err, providers.Unauthorized, "make users like `app`@`192.0.2.1`", "denied")
}

func TestSettingsAreChecked(t *testing.T) {
	tier.Real(t)
	s := Settings{Lists: map[string]List{
		"B": {TemplateUser: "b@template"}, "c": {TemplateUser: "no-host"}, "d": {TemplateUser: "d@%"}, "e": {TemplateUser: "b@other"},
	}}
	var got []string
	for _, err := range s.Validate(1) {
		got = append(got, err.Error())
	}
	want := []string{
		"dsn: " + secret.Source{}.Validate().Error(),
		"lists.B: the name must be 1 to 63 lower-case letters, digits and hyphens, with a letter first and no hyphen last",
		`lists.c.template-user: "no-host" must have the form name@host, without quotes and wildcards`,
		`lists.d.template-user: "d@%" must have the form name@host, without quotes and wildcards`,
		`lists.e.template-user: user "b" already belongs to list B`,
	}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestUsersLeaveWhileNoneCanBeCreated(t *testing.T) {
	tier.Real(t)
	for _, c := range []struct {
		cause, cure, message string
		class                providers.Class
	}{
		{"grant insert on shop.* to 'app'@'192.0.2.1'", "revoke insert on shop.* from 'app'@'192.0.2.1'", "denied", providers.Unauthorized},
		{
			"install soname 'simple_password_check'", "uninstall soname 'simple_password_check'",
			"strict_password_validation", providers.InvalidConfiguration,
		},
	} {
		t.Run(c.message, func(t *testing.T) {
			l := fresh(t)
			set(t, l, "shop", "127.0.0.7")
			leaving := mariadb.wantClient(t, "127.0.0.7", true)
			mariadb.do(t, c.cause)
			defer mariadb.do(t, c.cure)
			err := l.SetEntries(t.Context(), providers.Fence{Cluster: "c-1", Incarnation: t.Name(), Epoch: 1}, "shop",
				[]providers.Entry{{Address: "127.0.0.8", Instance: "i-1"}})
			contracttest.WantError(t, err, c.class, c.message)
			contracttest.WantRejected(t, err, []string{"127.0.0.8"})
			if goesOn(t, leaving) {
				t.Error("the session of the removed address goes on")
			}
			mariadb.wantClient(t, "127.0.0.7", false)
		})
	}
}

func TestPasswordValidationIsNamedUntilItAllowsHashes(t *testing.T) {
	tier.Real(t)
	l := fresh(t)
	mariadb.do(t, "install soname 'simple_password_check'")
	defer mariadb.do(t, "uninstall soname 'simple_password_check'; set global strict_password_validation = default")
	contracttest.WantError(t, l.CheckList(t.Context(), "shop"), providers.InvalidConfiguration,
		"simple_password_check", "strict_password_validation = OFF")
	mariadb.do(t, "set global strict_password_validation = OFF")
	if err := l.CheckList(t.Context(), "shop"); err != nil {
		t.Error(err)
	}
	set(t, l, "shop", "127.0.0.7")
	mariadb.wantClient(t, "127.0.0.7", true)
}
