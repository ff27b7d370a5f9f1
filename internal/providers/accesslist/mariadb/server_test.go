package mariadb

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"net"
	"os"
	"testing"

	"github.com/go-sql-driver/mysql"

	"github.com/asctl/as/internal/providers/mariadbtest"
)

// server is a real MariaDB server, with what docs/providers/mariadb.md asks for.
type server struct{ *mariadbtest.Server }

var mariadb server

func TestMain(m *testing.M) { os.Exit(run(m)) }

func run(m *testing.M) int {
	started, err := mariadbtest.New()
	if errors.Is(err, mariadbtest.ErrMissing) {
		fmt.Println("mariadb: SKIPPED:", err)
		return 0
	}
	if err == nil {
		defer started.Close()
		mariadb = server{started}
		err = started.Do(`create database shop; create table shop.orders (id int);
			create user 'app'@'192.0.2.1' identified by 'app'; grant select on shop.* to 'app'@'192.0.2.1';
			create user 'reader'@'192.0.2.1'; ` + rights)
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "mariadb:", err)
		return 1
	}
	return m.Run()
}

// do runs statements as the administrator.
func (s server) do(t *testing.T, statements string) {
	t.Helper()
	if err := s.Do(statements); err != nil {
		t.Fatalf("%s: %v", statements, err)
	}
}

// client connects to the database shop from an address, as an instance does.
func (s server) client(t *testing.T, address, password string) (*sql.Conn, error) {
	t.Helper()
	config := mysql.NewConfig()
	config.User, config.Passwd, config.DBName, config.Logger = "app", password, "shop", &mysql.NopLogger{}
	config.Net, config.Addr = "tcp", fmt.Sprintf("127.0.0.1:%d", s.Port)
	config.DialFunc = (&net.Dialer{LocalAddr: &net.TCPAddr{IP: net.ParseIP(address)}}).DialContext
	connector, err := mysql.NewConnector(config)
	if err != nil {
		t.Fatal(err)
	}
	db := sql.OpenDB(connector)
	t.Cleanup(func() { _ = db.Close() })
	return db.Conn(t.Context())
}

func (s server) wantClient(t *testing.T, address string, admitted bool) *sql.Conn {
	t.Helper()
	conn, err := s.client(t, address, "app")
	const errorHostNotAllowed = 1130
	if admitted && err != nil {
		t.Fatalf("%s is refused: %v", address, err)
	}
	if !admitted && number(err) != errorHostNotAllowed {
		t.Fatalf("%s: got %v, want a refusal of the host", address, err)
	}
	return conn
}

func goesOn(t *testing.T, session *sql.Conn) bool {
	t.Helper()
	return session.PingContext(context.WithoutCancel(t.Context())) == nil
}
