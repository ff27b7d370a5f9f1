package dumps_test

import (
	"errors"
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/asctl/as/internal/autoscaling/dumps"
	"github.com/asctl/as/internal/providers/mariadbtest"
	"github.com/asctl/as/internal/providers/postgrestest"
	"github.com/asctl/as/test/tier"
)

// server is a real database, with the variables of its container.
type server struct {
	*testing.T
	dumps.Database
	env, client []string
}

func startPostgres(t *testing.T) server {
	s, err := postgrestest.New()
	if errors.Is(err, postgrestest.ErrMissing) {
		t.Skip("NOT TESTED: ", err)
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(s.Close)
	client := []string{"psql", "-XqAt", "-v", "ON_ERROR_STOP=1", s.DSN("postgres")}
	return server{t, dumps.Postgres, []string{"PGDATA=" + s.Directory + "/data"}, client}
}

func startMariaDB(t *testing.T) server {
	s, err := mariadbtest.New()
	if errors.Is(err, mariadbtest.ErrMissing) {
		t.Skip("NOT TESTED: ", err)
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(s.Close)
	// Only this file wins over the socket in the machine's own settings.
	if err := os.WriteFile(s.Directory+"/.my.cnf", []byte("[client]\nsocket="+s.Directory+"/socket\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	return server{t, dumps.MySQL, []string{"HOME=" + s.Directory, "MARIADB_USER=shop"}, []string{"mariadb", "-N", "-uroot"}}
}

func (s server) try(args []string, input string) (stdout, stderr string, _ error) {
	var messages strings.Builder
	command := exec.CommandContext(s.Context(), args[0], args[1:]...)
	command.Env = append([]string{"PATH=" + os.Getenv("PATH"), "WORKER_PASSWORD=it's set"}, s.env...)
	command.Stdin = strings.NewReader(input)
	command.Stderr = &messages
	out, err := command.Output()
	return string(out), messages.String(), err
}

// run wants a success, with one line of error output for each of the messages.
func (s server) run(args []string, input string, messages ...string) string {
	s.Helper()
	stdout, stderr, err := s.try(args, input)
	if err != nil || strings.Count(stderr, "\n") != len(messages) {
		s.Fatalf("error %v, want the messages %q:\n%s", err, messages, stderr)
	}
	for _, message := range messages {
		if !strings.Contains(stderr, message) {
			s.Errorf("%q is not in:\n%s", message, stderr)
		}
	}
	return stdout
}

func (s server) want(sql, want string) {
	s.Helper()
	if got := strings.Join(strings.Fields(s.run(s.client, sql)), " "); got != want {
		s.Errorf("%s: got %q, want %q", sql, got, want)
	}
}

func (s server) wantFailedLoad(o dumps.Options, dump, message string) {
	s.Helper()
	if _, stderr, err := s.try(s.Load(o), dump); err == nil || !strings.Contains(stderr, message) {
		s.Errorf("error %v, want one with %q:\n%s", err, message, stderr)
	}
}

func TestPostgresGetsTheUsersOfItsBackup(t *testing.T) {
	tier.Soak(t, "backups")
	s := startPostgres(t)
	const md5 = "SET password_encryption = md5;"
	s.want(md5+`CREATE USER app PASSWORD 'saved'; ALTER USER postgres PASSWORD 'saved'; CREATE TABLE t AS SELECT 7;
		CREATE USER worker PASSWORD 'saved'; CREATE DATABASE archive; \c archive
		CREATE TABLE t (); ALTER DATABASE archive SET default_transaction_read_only = on`, "")
	dump := s.run(s.PolicyDump(), "")
	s.want(md5+`ALTER USER app PASSWORD 'first'; ALTER USER postgres PASSWORD 'first';
		CREATE USER "go ne" PASSWORD 'first'; CREATE DATABASE gone OWNER "go ne" IS_TEMPLATE true`, "")
	s.want("ALTER USER worker PASSWORD 'it''s set'; CREATE USER retired PASSWORD 'it''s set'", "")
	const fromVariable = "SELECT rolname FROM pg_authid WHERE rolpassword LIKE 'SCRAM%'"
	const fromFirstStart = `SELECT rolname FROM pg_authid WHERE rolpassword = 'md5' || md5('first' || rolname) ORDER BY 1;
		SELECT datname FROM pg_database WHERE datname = 'gone'`

	s.run(s.Load(dumps.Options{KeepsUsers: true}), dump)
	s.run(s.Load(dumps.Options{}), `ALTER TABLE t OWNER TO "go ne"`) // not a dump of the whole server
	s.want(fromFirstStart, "app go ne postgres gone")
	s.run(s.Load(dumps.Options{}), dump)
	s.want(fromFirstStart, "postgres")
	s.want(fromVariable, "worker")
	s.want("SELECT rolname FROM pg_authid WHERE rolpassword = 'md5' || md5('savedapp'); TABLE t", "app 7")
}

func TestPostgresLoadsWhatItCan(t *testing.T) {
	tier.Soak(t, "backups")
	s := startPostgres(t)
	s.want(`CREATE FUNCTION plain(text) RETURNS text IMMUTABLE LANGUAGE sql AS 'SELECT lower($1)';
		CREATE FUNCTION wrapper(text) RETURNS text IMMUTABLE LANGUAGE sql AS 'SELECT plain($1)';
		CREATE TABLE indexed AS SELECT '-- Name: a; Type: b' v; CREATE INDEX search ON indexed (wrapper(v));
		CREATE TABLE generated (v text, w text GENERATED ALWAYS AS (wrapper(v)) STORED); INSERT INTO generated VALUES ('G');
		CREATE FUNCTION known(text) RETURNS bool LANGUAGE sql AS 'SELECT $1 IN (SELECT w FROM generated)';
		CREATE TABLE checked (v text CHECK (known(wrapper(v)))); INSERT INTO checked VALUES ('G');
		INSERT INTO generated VALUES ('V'); CREATE TABLE violated (v text CHECK (known(v))); INSERT INTO violated VALUES ('v');
		DELETE FROM generated WHERE v = 'V';
		CREATE FUNCTION quiet() RETURNS int LANGUAGE sql AS E'\nSET client_min_messages = warning;\nSELECT 1';
		CREATE TABLE "a (b" ("c, d" text, e macaddr); INSERT INTO "a (b" VALUES ('it''s', NULL)`, "")
	const header = "-- Name: a; Type: TABLE; Schema: b; Owner: c"
	const lookalikes = "\n" + header + "\n-- PostgreSQL database dump complete\nCOPY t (a) FROM stdin;\n$$ \"\n"
	s.want("CREATE FUNCTION quoted() RETURNS text LANGUAGE sql AS $f$SELECT '"+lookalikes+"'$f$;"+
		"COMMENT ON FUNCTION quoted IS '"+lookalikes+"'; CREATE TABLE broken AS SELECT '"+header+"' \"a\nb\"", "")
	dump := s.run(s.Dump(), "")
	s.wantFailedLoad(dumps.Options{}, dump, "function plain(text) does not exist")

	lenient := dumps.Options{KeepsGoing: true}
	s.run(s.Load(lenient), strings.Replace(dump, "macaddr", "vector", 1),
		`type "vector" does not exist`, "OWNER TO", "have the type text", "in: CREATE INDEX search", "violated_v_check is NOT VALID")
	s.want(`TABLE indexed; TABLE generated; TABLE checked; TABLE violated; TABLE "a (b"`, "-- Name: a; Type: b G|g G v it's|")
	s.want("SELECT quiet()", "1")
	s.want("SELECT '"+lookalikes+"' = ALL (ARRAY[quoted(), obj_description('quoted'::regproc)]); TABLE broken", "t "+header)
	s.want("SELECT convalidated FROM pg_constraint WHERE conname LIKE '%_v_check' ORDER BY conname", "t f")
	s.wantFailedLoad(lenient, "SELECT pg_terminate_backend(pg_backend_pid());\nSELECT 1;", "connection")
}

func TestMariaDBComesBack(t *testing.T) {
	tier.Soak(t, "backups")
	s := startMariaDB(t)
	s.want(`CREATE USER app IDENTIFIED BY 'saved', shop IDENTIFIED BY 'saved', worker IDENTIFIED BY 'saved';
		CREATE USER worker@'172.%' IDENTIFIED BY 'saved' REQUIRE SSL;
		CREATE DATABASE a; SET innodb_strict_mode = OFF; CREATE SEQUENCE a.ids;
		CREATE TABLE a.numbered (id int DEFAULT NEXTVAL(a.ids), hidden int INVISIBLE); INSERT INTO a.numbered VALUES ();
		CREATE TABLE a.t (n int CHECK (n > 0), exact FLOAT(9, 6)) ROW_FORMAT=FIXED; INSERT INTO a.t (n) VALUES (7)`, "")
	dump := s.run(s.Dump(), "")
	s.want(`ALTER USER app IDENTIFIED BY 'first', shop IDENTIFIED BY 'first'; CREATE USER gone IDENTIFIED BY 'first';
		CREATE ROLE readers; CREATE DATABASE old; ALTER USER worker@'172.%' IDENTIFIED BY 'it''s set';
		ALTER USER worker IDENTIFIED BY 'it''s set'; CREATE USER retired IDENTIFIED BY 'it''s set'`, "")
	const fromFirstStart = `SELECT user FROM mysql.user WHERE authentication_string = PASSWORD('first') OR is_role = 'Y' ORDER BY 1;
		SHOW DATABASES LIKE 'old'`

	s.run(s.Load(dumps.Options{KeepsUsers: true}), dump)
	s.want(fromFirstStart, "app gone readers shop old")
	s.run(s.Load(dumps.Options{}), dump)
	s.want(fromFirstStart, "shop")
	s.want("SELECT user FROM mysql.user WHERE authentication_string = PASSWORD('it''s set')", "worker worker")
	s.want("SELECT id FROM a.numbered", "1")
	s.want("SELECT user FROM mysql.user WHERE authentication_string = PASSWORD('saved'); SELECT n FROM a.t", "app 7")

	s.want(`SET check_constraint_checks = OFF; INSERT INTO a.t (n) VALUES (0); CREATE DATABASE b COLLATE latin2_bin;
		CREATE TABLE b.t (w FLOAT, x FLOAT, y FLOAT, z FLOAT) CHARSET ascii SELECT 1 w; CREATE VIEW a.v AS SELECT w FROM b.t`, "")
	dump = s.run(s.Dump(), "", dumps.WarningPrefix+"a dump rounds FLOAT columns to 6 digits (b.t.w, b.t.x, b.t.y and 1 more)")
	s.wantFailedLoad(dumps.Options{}, dump, "CONSTRAINT")
	lenient := dumps.Options{KeepsGoing: true}
	s.run(s.Load(lenient), strings.Replace(dump, "latin2_bin", "unknown", 1), "Unknown collation")
	s.want("SELECT n FROM a.t; SELECT w FROM a.v", "7 0 1")
	s.wantFailedLoad(lenient, `SET max_heap_table_size = 16384; CREATE TABLE a.small (n int) ENGINE=MEMORY;
		INSERT INTO a.small SELECT seq FROM a.seq_1_to_100000;
		SELECT 1;`, "is full")
	s.wantFailedLoad(lenient, "KILL CONNECTION_ID();\nSELECT 1;\nSELECT 2;", "ERROR 20")
}
