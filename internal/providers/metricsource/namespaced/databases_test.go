package namespaced_test

import (
	"errors"
	"fmt"
	"os"
	"testing"

	"github.com/asctl/as/internal/providers/mariadbtest"
	"github.com/asctl/as/internal/providers/postgrestest"
	"github.com/asctl/as/test/tier"
)

func TestARealPostgreSQLGetsNothingOfTheNode(t *testing.T) {
	tier.Real(t)
	server, err := postgrestest.New()
	if errors.Is(err, postgrestest.ErrMissing) {
		t.Skipf("SKIPPED: %v", err)
	}
	must(t, err)
	defer server.Close()
	admin, err := server.Admin(t.Context())
	must(t, err)
	_, err = admin.Exec(t.Context(), `create user shop password 'hunter2 ''@\'`)
	must(t, err)
	var rules string
	must(t, admin.QueryRow(t.Context(), "show hba_file").Scan(&rules))
	must(t, admin.Close(t.Context()))
	must(t, os.WriteFile(rules, []byte("host all shop all scram-sha-256\nhost all all all trust\nlocal all all trust\n"), 0o600))
	server.Kill()
	must(t, server.Start())

	home := t.TempDir()
	must(t, os.WriteFile(home+"/.pgpass", []byte(`*:*:*:*:hunter2 '@\\`), 0o600))
	t.Setenv("HOME", home)
	t.Setenv("PGPASSWORD", `hunter2 '@\`)
	t.Setenv("PGAPPNAME", "node")
	t.Setenv("PGSSLMODE", "verify-full")
	t.Setenv("PGSSLROOTCERT", home+"/missing")
	const dsn = "postgres://shop:hunter2%20'%40%5C@app/postgres"
	const nameLength = "select length(current_setting('application_name'))"
	for _, c := range []struct{ dsn, query, want string }{
		{dsn, nameLength, "= 0."},
		{dsn + "?application_name=as&sslmode=disable", nameLength, "= 2."},
		{dsn, "select count(*) from jobs", `relation "jobs" does not exist`},
		{dsn, "select repeat('x', 9999999)", "invalid body length"},
		{dsn, "select generate_series(1, 9999999999)", "several rows"},
		{"postgres://shop@app/postgres", "select 1", "password authentication failed"},
		{"postgres://shop:hunter2@app/postgres", "select 1", "password authentication failed"},
	} {
		s := sourceAt(fmt.Sprint("127.0.0.1:", server.Port), c.dsn)
		s.Record.Query = c.query
		expect(t, s, "", c.want)
	}
}

func TestARealMariaDBPassesTheGuardOfPackets(t *testing.T) {
	tier.Real(t)
	server, err := mariadbtest.New()
	if errors.Is(err, mariadbtest.ErrMissing) {
		t.Skipf("SKIPPED: %v", err)
	}
	must(t, err)
	defer server.Close()
	instance := fmt.Sprint("127.0.0.1:", server.Port)
	expect(t, sourceAt(instance, "root@tcp(app)/?charset=utf8mb4"), "", "= 4.")
	expect(t, sourceAt(instance, "root:hunter2@tcp(app)/"), "", "Access denied")
}
