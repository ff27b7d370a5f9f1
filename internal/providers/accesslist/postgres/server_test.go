package postgres

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/asctl/as/internal/providers/postgrestest"
)

// server is a real PostgreSQL server, with what docs/providers/postgres.md asks for.
type server struct{ *postgrestest.Server }

var postgres server

func TestMain(m *testing.M) { os.Exit(run(m)) }

func run(m *testing.M) int {
	started, err := postgrestest.New()
	if errors.Is(err, postgrestest.ErrMissing) {
		fmt.Println("postgres: SKIPPED:", err)
		return 0
	}
	if err == nil {
		defer started.Close()
		postgres = server{started}
		err = postgres.prepare()
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "postgres:", err)
		return 1
	}
	return m.Run()
}

func (s server) prepare() error {
	conn, err := s.Admin(context.Background())
	if err != nil {
		return err
	}
	defer conn.Close(context.Background())
	for _, statement := range []string{
		"create database shop",
		"create role app login password 'app'",
		"create role nobody login password 'nobody'",
		rights,
	} {
		if _, err := conn.Exec(context.Background(), statement); err != nil {
			return fmt.Errorf("%s: %w", statement, err)
		}
	}
	return nil
}

func (s server) hba() string { return filepath.Join(s.Directory, "data", "pg_hba.conf") }

// byHand has bytes that a careless copy changes, and no end of its last line.
const byHand = "# \xe9dit\xe9\tby hand \\ 'quotes' \\n\r\nlocal\tall\tall\ttrust\n" +
	"host all \"asctl\"\t127.0.0.1/32 scram-sha-256\n\n\nhost all nobody 127.0.0.1/32 scram-sha-256\n  # end"

// reset replaces pg_hba.conf and has the server load it.
func (s server) reset(t *testing.T, content string) {
	t.Helper()
	if err := os.WriteFile(s.hba(), []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
	conn, err := s.Admin(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	session := session{conn: conn}
	defer session.close()
	if err := session.reload(t.Context()); err != nil {
		t.Fatal(err)
	}
}

func (s server) content(t *testing.T) string {
	t.Helper()
	content, err := os.ReadFile(s.hba())
	if err != nil {
		t.Fatal(err)
	}
	return string(content)
}

// reloads returns how often the server was told to load its files.
func (s server) reloads(t *testing.T) int {
	t.Helper()
	text, err := os.ReadFile(s.Log())
	if err != nil {
		t.Fatal(err)
	}
	return bytes.Count(text, []byte("received SIGHUP"))
}

// client connects to the database shop from an address, as an instance does.
func (s server) client(t *testing.T, address string) (*pgx.Conn, error) {
	t.Helper()
	return s.clientAs(t, address, "app", "disable")
}

func (s server) clientAs(t *testing.T, address, user, sslmode string) (*pgx.Conn, error) {
	t.Helper()
	config, err := pgx.ParseConfig(fmt.Sprintf("postgres://%s:app@127.0.0.1:%d/shop?sslmode=%s", user, s.Port, sslmode))
	if err != nil {
		t.Fatal(err)
	}
	config.DialFunc = (&net.Dialer{LocalAddr: &net.TCPAddr{IP: net.ParseIP(address)}}).DialContext
	conn, err := pgx.ConnectConfig(t.Context(), config)
	if err == nil {
		t.Cleanup(func() { _ = conn.Close(context.Background()) }) // the server may have ended it
	}
	return conn, err
}

func (s server) wantClient(t *testing.T, address string, admitted bool) *pgx.Conn {
	t.Helper()
	conn, err := s.client(t, address)
	var refusal interface{ SQLState() string }
	if admitted && err != nil {
		t.Fatalf("%s is refused: %v", address, err)
	}
	if !admitted && (!errors.As(err, &refusal) || refusal.SQLState() != "28000") {
		t.Fatalf("%s: got %v, want no entry in pg_hba.conf", address, err)
	}
	return conn
}
