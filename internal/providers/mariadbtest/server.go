// Package mariadbtest runs real MariaDB servers for tests.
package mariadbtest

import (
	"database/sql"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"strconv"
	"syscall"
	"time"

	_ "github.com/go-sql-driver/mysql" // registers "mysql"

	"github.com/asctl/as/test/tier"
)

// Server is a MariaDB server with a directory, a port and a socket of its own. It knows clients by address.
type Server struct {
	Directory string
	Port      int

	process *exec.Cmd
}

// ErrMissing means that MariaDB is not installed.
var ErrMissing = errors.New("MariaDB is not installed (Debian package mariadb-server)")

// New makes a data directory and starts its server. Close ends it.
func New() (*Server, error) {
	if err := tier.CheckNamed("mariadbd"); err != nil {
		return nil, err
	}
	if _, err := exec.LookPath("mariadbd"); err != nil {
		return nil, ErrMissing
	}
	directory, err := os.MkdirTemp("", "as-mariadb-")
	if err != nil {
		return nil, err
	}
	s := &Server{Directory: directory}
	if err = s.initialize(); err == nil {
		err = s.Start()
	}
	if err != nil {
		s.Close()
		return nil, err
	}
	return s, nil
}

// Close ends the server and removes its directory.
func (s *Server) Close() {
	s.Kill()
	_ = os.RemoveAll(s.Directory) // in the temporary directory
}

// Kill ends the server as a crash does.
func (s *Server) Kill() {
	if s.process != nil && s.process.Process != nil {
		_ = s.process.Process.Kill() // it may have ended
		_ = s.process.Wait()
	}
}

// Freeze stops the server, and lets it go on.
func (s *Server) Freeze(on bool) error {
	if on {
		return s.process.Process.Signal(syscall.SIGSTOP)
	}
	return s.process.Process.Signal(syscall.SIGCONT)
}

func (s *Server) initialize() error {
	if os.Geteuid() == 0 { // the server refuses to run as root
		owner, err := user.Lookup("mysql")
		if err != nil {
			return err
		}
		uid, _ := strconv.Atoi(owner.Uid) // always a number here
		if err := os.Chown(s.Directory, uid, -1); err != nil {
			return err
		}
	}
	install := exec.Command("mariadb-install-db", "--no-defaults", "--user=mysql", "--datadir="+s.Directory+"/data",
		"--auth-root-authentication-method=normal", "--skip-test-db")
	if out, err := install.CombinedOutput(); err != nil {
		return fmt.Errorf("mariadb-install-db: %w: %s", err, out)
	}
	return nil
}

// Start starts the server on a free port, at first, and waits until it accepts connections.
func (s *Server) Start() error {
	if s.Port == 0 {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			return err
		}
		s.Port = l.Addr().(*net.TCPAddr).Port
		_ = l.Close()
	}
	log := filepath.Join(s.Directory, "log")
	s.process = exec.Command("mariadbd", "--no-defaults", "--user=mysql", "--datadir="+s.Directory+"/data", "--log-error="+log,
		"--skip-name-resolve", "--bind-address=127.0.0.1", "--port="+strconv.Itoa(s.Port), "--socket="+s.socket())
	if err := s.process.Start(); err != nil {
		return err
	}
	for ended := time.Now().Add(time.Minute); ; time.Sleep(20 * time.Millisecond) {
		err := s.Do("do 0")
		if err == nil {
			return nil
		}
		if time.Now().After(ended) {
			text, _ := os.ReadFile(log) // for the message only
			return fmt.Errorf("the server does not start: %w: %s", err, text)
		}
	}
}

func (s *Server) socket() string { return filepath.Join(s.Directory, "socket") }

// Do runs statements as the administrator.
func (s *Server) Do(statements string) error {
	db, err := s.Admin()
	if err != nil {
		return err
	}
	defer func() { _ = db.Close() }()
	_, err = db.Exec(statements)
	return err
}

// Admin returns a client that connects over the socket, as the administrator.
func (s *Server) Admin() (*sql.DB, error) {
	return sql.Open("mysql", fmt.Sprintf("root@unix(%s)/?multiStatements=true", s.socket()))
}
