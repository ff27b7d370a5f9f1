// Package postgrestest runs real PostgreSQL servers for tests.
package postgrestest

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"slices"
	"strconv"
	"syscall"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/asctl/as/test/tier"
)

// Server is a PostgreSQL server with a directory, a port and a socket of its own.
type Server struct {
	Directory string
	Port      int

	address  string
	programs string
	user     *syscall.Credential // nil: the user of the test
	process  *exec.Cmd
}

// ErrMissing means that PostgreSQL is not installed.
var ErrMissing = errors.New("PostgreSQL is not installed (Debian package postgresql)")

// New makes a database cluster and starts its server on a free port of loopback. Close ends it.
func New() (*Server, error) { return NewAt("127.0.0.1", 0) }

// NewAt does the same at an address. Port 0 is a free one. The programs are Debian's, or those in the directory that
// AS_TEST_POSTGRES names.
func NewAt(address string, port int) (*Server, error) {
	if err := tier.CheckNamed("postgres"); err != nil {
		return nil, err
	}
	found, _ := filepath.Glob("/usr/lib/postgresql/*/bin") // the pattern is valid
	if programs := os.Getenv("AS_TEST_POSTGRES"); programs != "" {
		found = []string{programs}
	}
	if len(found) == 0 {
		return nil, ErrMissing
	}
	directory, err := os.MkdirTemp("", "as-postgres-")
	if err != nil {
		return nil, err
	}
	s := &Server{Directory: directory, Port: port, address: address, programs: slices.Max(found)}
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

func (s *Server) initialize() error {
	if os.Geteuid() == 0 { // the server refuses to run as root
		owner, err := user.Lookup("postgres")
		if err != nil {
			return err
		}
		uid, _ := strconv.Atoi(owner.Uid) // always numbers here
		gid, _ := strconv.Atoi(owner.Gid)
		s.user = &syscall.Credential{Uid: uint32(uid), Gid: uint32(gid)}
		if err := os.Chown(s.Directory, uid, gid); err != nil {
			return err
		}
	}
	initdb := s.command("initdb", "-D", s.Directory+"/data", "-U", "postgres", "-A", "trust", "-N")
	if out, err := initdb.CombinedOutput(); err != nil {
		return fmt.Errorf("initdb: %w: %s", err, out)
	}
	return nil
}

func (s *Server) command(program string, args ...string) *exec.Cmd {
	cmd := exec.Command(filepath.Join(s.programs, program), args...)
	cmd.Dir = s.Directory
	cmd.SysProcAttr = &syscall.SysProcAttr{Credential: s.user}
	return cmd
}

// Start starts the server on a free port, at first, and waits until it accepts connections.
func (s *Server) Start() error {
	if s.Port == 0 {
		l, err := net.Listen("tcp", s.address+":0")
		if err != nil {
			return err
		}
		s.Port = l.Addr().(*net.TCPAddr).Port
		_ = l.Close()
	}
	s.process = s.command("postgres", "-D", s.Directory+"/data", "-k", s.Directory, "-p", strconv.Itoa(s.Port),
		"-c", "listen_addresses="+s.address, "-c", "fsync=off")
	log, err := os.OpenFile(s.Log(), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	defer func() { _ = log.Close() }()
	s.process.Stderr = log
	// The children inherit this pipe, so Kill waits for them. A new server does not start while one has the shared memory.
	s.process.Stdout = io.Discard
	s.process.WaitDelay = 10 * time.Second
	if err := s.process.Start(); err != nil {
		return err
	}
	for ended := time.Now().Add(time.Minute); ; time.Sleep(20 * time.Millisecond) {
		conn, err := s.Admin(context.Background())
		if err == nil {
			return conn.Close(context.Background())
		}
		if time.Now().After(ended) {
			text, _ := os.ReadFile(s.Log()) // for the message only
			return fmt.Errorf("the server does not start: %w: %s", err, text)
		}
	}
}

// Log returns the file with the server's output.
func (s *Server) Log() string { return filepath.Join(s.Directory, "log") }

// Kill ends the server as a crash does. Its children notice it and end.
func (s *Server) Kill() {
	if s.process != nil && s.process.Process != nil {
		_ = s.process.Process.Kill() // it may have ended
		_ = s.process.Wait()
	}
}

// Freeze stops the server from accepting connections, and lets it go on.
func (s *Server) Freeze(on bool) error {
	if on {
		return s.process.Process.Signal(syscall.SIGSTOP)
	}
	return s.process.Process.Signal(syscall.SIGCONT)
}

// Admin connects over the socket, as the user postgres.
func (s *Server) Admin(ctx context.Context) (*pgx.Conn, error) { return s.Connect(ctx, "postgres") }

// Connect does the same to any database.
func (s *Server) Connect(ctx context.Context, database string) (*pgx.Conn, error) {
	return pgx.Connect(ctx, s.DSN(database))
}

// DSN returns the connection string of the user postgres over the socket.
func (s *Server) DSN(database string) string {
	return fmt.Sprintf("host=%s port=%d user=postgres dbname=%s", s.Directory, s.Port, database)
}
