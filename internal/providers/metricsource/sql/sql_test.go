package sql_test

import (
	"errors"
	"fmt"
	"net/netip"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/contracttest"
	"github.com/asctl/as/internal/providers/mariadbtest"
	"github.com/asctl/as/internal/providers/metricsource/sql"
	"github.com/asctl/as/internal/providers/postgrestest"
	"github.com/asctl/as/internal/trust/secret"
	"github.com/asctl/as/test/tier"
)

func TestQueriesOfARealPostgreSQL(t *testing.T) {
	tier.Real(t)
	server, err := postgrestest.New()
	if errors.Is(err, postgrestest.ErrMissing) {
		t.Skipf("SKIPPED: %v", err)
	}
	if err != nil {
		t.Fatal(err)
	}
	defer server.Close()
	t.Setenv("AS_TEST_DSN", fmt.Sprintf("postgres://postgres@127.0.0.1:%d/postgres?sslmode=disable", server.Port))
	query := queryOf(t, "postgres")
	contracttest.Queries(t, query, map[string]float64{
		"select count(*) from generate_series(1, 7)": 7, "select 2.5::numeric": 2.5, "select '3'": 3,
		"select 1.5::float8; ":                        1.5,
		"select count(*) from pg_prepared_statements": 0, // PgBouncer would hand them to the next client
	}, map[string]contracttest.Failure{
		"select 1 / (2 - n) from generate_series(1, 2) n": contracttest.Fails(providers.Unavailable, "division by zero"),
		"select 1 where false":                            contracttest.Fails(providers.NotFound, "no row"),
		"select null::int":                                contracttest.Fails(providers.NotFound, "NULL"),
		"select 'NaN'::float":                             contracttest.Fails(providers.InvalidConfiguration, "not a number"),
		"select 'many'":                                   contracttest.Fails(providers.InvalidConfiguration, `"many", not a number`),
		"select generate_series(1, 2)":                    contracttest.Fails(providers.InvalidConfiguration, "several rows"),
		"select 1, 2":                                     contracttest.Fails(providers.InvalidConfiguration, "2 columns"),
		"select nothing":                                  contracttest.Fails(providers.Unavailable, "does not exist"),
		"create table t (n int)":                          contracttest.Fails(providers.Unavailable, "read-only"),
		"select 1 from pg_sleep(60)":                      contracttest.Fails(providers.Unavailable, ""),
	})
	checkServiceName(t, "postgres", "postgres://postgres@db/postgres", 5432, int(server.Port))
	server.Kill()
	if _, err := query("select 1"); providers.ClassOf(err) != providers.Unavailable {
		t.Errorf("after its end: %v", err)
	}
	if err := server.Start(); err != nil {
		t.Fatal(err)
	}
	if value, err := query("select 1"); err != nil || value != 1 {
		t.Errorf("after its return: %v, %v", value, err)
	}
	t.Setenv("AS_TEST_DSN", "postgres://postgres:hunter2@127.0.0.1:x")
	if _, err := query("select 1"); err == nil || strings.Contains(err.Error(), "hunter2") {
		t.Errorf("a wrong data source name: %v", err)
	}
}

func TestQueriesOfARealMariaDB(t *testing.T) {
	tier.Real(t)
	server, err := mariadbtest.New()
	if errors.Is(err, mariadbtest.ErrMissing) {
		t.Skipf("SKIPPED: %v", err)
	}
	if err != nil {
		t.Fatal(err)
	}
	defer server.Close()
	if err := server.Do("create database shop; create table shop.jobs (id int); insert into shop.jobs values (1), (2)"); err != nil {
		t.Fatal(err)
	}
	t.Setenv("AS_TEST_DSN", fmt.Sprintf("root@tcp(127.0.0.1:%d)/shop", server.Port))
	contracttest.Queries(t, queryOf(t, "mariadb"), map[string]float64{
		"select count(*) from jobs": 2, "select 2.5": 2.5, "select '3'": 3,
	}, map[string]contracttest.Failure{
		"select id from jobs where id = 9": contracttest.Fails(providers.NotFound, "no row"),
		"select null":                      contracttest.Fails(providers.NotFound, "NULL"),
		"select 'many'":                    contracttest.Fails(providers.InvalidConfiguration, `"many", not a number`),
		"select id from jobs":              contracttest.Fails(providers.InvalidConfiguration, "several rows"),
		"insert into jobs values (3)":      contracttest.Fails(providers.Unavailable, "READ ONLY"),
		"select sleep(60)":                 contracttest.Fails(providers.Unavailable, ""),
	})

	checkServiceName(t, "mariadb", "root@tcp(db)/shop", 3306, int(server.Port))

	// Unlike sleep(), a join does not notice that its client has left.
	query := queryOf(t, "mariadb")
	const slow = "select sum(a.seq ^ b.seq) as no_sleep from seq_1_to_1000000 a, seq_1_to_1000000 b"
	if _, err := query(slow); providers.ClassOf(err) != providers.Unavailable {
		t.Errorf("a slow query: %v", err)
	}
	for deadline := time.Now().Add(30 * time.Second); ; time.Sleep(50 * time.Millisecond) {
		running, err := query("select count(*) from information_schema.processlist where info like 'select sum%'")
		if err == nil && running == 0 {
			break
		}
		if time.Now().After(deadline) {
			t.Fatalf("%v queries run on after their timeout: %v", running, err)
		}
	}
	t.Setenv("AS_TEST_DSN", os.Getenv("AS_TEST_DSN")+"?max_statement_time=3")
	if limit, err := query("select @@max_statement_time"); err != nil || limit != 3 {
		t.Errorf("a shorter limit of the session became %v: %v", limit, err)
	}
}

// checkServiceName asks the database at a port of this machine by the service name db and the driver's usual port.
func checkServiceName(t *testing.T, driver, dsn string, usual int32, port int) {
	t.Setenv("AS_TEST_NAMED_DSN", dsn)
	s := &sql.Settings{Driver: driver, DSN: secret.Source{Env: "AS_TEST_NAMED_DSN"}, Query: "select 4"}
	s.SetDefaults()
	s.Namespace = "shop"
	lookUp := func(namespace, name string, asked int32) ([]netip.AddrPort, error) {
		if namespace != "shop" || name != "db" || asked != usual {
			return nil, fmt.Errorf("no service %s:%d in %s", name, asked, namespace)
		}
		return []netip.AddrPort{netip.MustParseAddrPort(fmt.Sprint("127.0.0.1:", port))}, nil
	}
	source, err := s.Open(providers.Dependencies{ServiceEndpoints: lookUp})
	if err != nil {
		t.Fatal(err)
	}
	if value, err := source.Query(t.Context(), ""); err != nil || value != 4 {
		t.Errorf("by a service name: %v, %v", value, err)
	}
	if driver != "postgres" {
		return
	}
	s.Query = "select 1 from pg_sleep(59)"
	s.Timeout = time.Second
	if source, err = s.Open(providers.Dependencies{ServiceEndpoints: lookUp}); err != nil {
		t.Fatal(err)
	}
	_, err = source.Query(t.Context(), "")
	contracttest.WantError(t, err, providers.Unavailable, "")
	const running = "select count(*) from pg_stat_activity where state = 'active' and query like 'select 1 %(59)'"
	for deadline := time.Now().Add(30 * time.Second); ; time.Sleep(50 * time.Millisecond) {
		if n, err := queryOf(t, driver)(running); err == nil && n == 0 {
			return
		}
		if time.Now().After(deadline) {
			t.Fatal("a query by a service name runs on after its timeout")
		}
	}
}

// queryOf returns a function that asks the database in AS_TEST_DSN.
func queryOf(t *testing.T, driver string) func(string) (float64, error) {
	return func(text string) (float64, error) {
		s := &sql.Settings{Driver: driver, DSN: secret.Source{Env: "AS_TEST_DSN"}, Query: text}
		s.SetDefaults()
		if strings.Contains(text, "sleep") {
			s.Timeout = 100 * time.Millisecond
		}
		for _, err := range s.Validate(1) {
			t.Fatal(err)
		}
		source, err := s.Open(providers.Dependencies{})
		if err != nil {
			t.Fatal(err)
		}
		return source.Query(t.Context(), "")
	}
}

func TestMalformedConnectionStringIsNotQuoted(t *testing.T) {
	for _, driver := range []string{"postgres", "mariadb"} {
		for _, dsn := range []string{"host=127.0.0.1 port=1 password = s3cret sslmode=requir", "postgres://as:s3cret/1@127.0.0.1/shop"} {
			t.Setenv("AS_TEST_DSN", dsn)
			_, err := queryOf(t, driver)("select 1")
			if err == nil || strings.Contains(err.Error(), "s3cret") || !strings.Contains(err.Error(), "AS_TEST_DSN") {
				t.Errorf("%s with %q: %v", driver, dsn, err)
			}
		}
	}
}

func TestSettingsAreChecked(t *testing.T) {
	s := &sql.Settings{Driver: "oracle"}
	text := errors.Join(s.Validate(1)...).Error()
	for _, key := range []string{"driver: ", "dsn: ", "query: ", "timeout: "} {
		if !strings.Contains(text, key) {
			t.Errorf("%q does not name %s", text, key)
		}
	}
}
