// Package resticttest runs a real S3 server for tests of backups, and plain restic against it. dockertest.ImportRestic
// creates the image.
package resticttest

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"time"
)

const (
	// Image is the name of restic's official image.
	Image = "restic/restic:0.18.1"
	// Bucket exists in each server, and is empty at first.
	Bucket = "backups"
	// AccessKey and SecretKey are the only login of each server.
	AccessKey = "test-access-key"
	SecretKey = "test-secret-key-5f1c9a"
)

// Options say where a server runs.
type Options struct {
	// Address is IP:PORT. With port 0, the server chooses one, and keeps it.
	Address string
	// Network is the path of a network namespace, such as /proc/PID/ns/net. The default is that of the caller.
	Network string
	// CapacityBytes puts the buckets on a file system of that size in memory, which Fill needs.
	CapacityBytes int64
}

// Server is "rclone serve s3".
type Server struct {
	Options
	directory string
	command   *exec.Cmd // nil while it does not run
}

// New starts a server. The caller must close it.
func New(options Options) (*Server, error) {
	directory, err := os.MkdirTemp("", "as-s3-")
	if err != nil {
		return nil, err
	}
	s := &Server{Options: options, directory: directory}
	err = s.createBucket()
	if err == nil {
		err = s.Start()
	}
	if err != nil {
		s.Close()
		return nil, err
	}
	return s, nil
}

func (s *Server) createBucket() error {
	if err := os.Mkdir(s.root(), 0o700); err != nil {
		return err
	}
	if s.CapacityBytes > 0 {
		if err := syscall.Mount("tmpfs", s.root(), "tmpfs", 0, fmt.Sprint("size=", s.CapacityBytes)); err != nil {
			return err
		}
	}
	return os.Mkdir(s.Path(""), 0o700)
}

func (s *Server) root() string { return filepath.Join(s.directory, "buckets") }

// Path returns the file or directory that has a key of the bucket, such as "locks".
func (s *Server) Path(key string) string { return filepath.Join(s.root(), Bucket, key) }

// Location returns the bucket as a repository of restic.
func (s *Server) Location() string { return "s3:http://" + s.Address + "/" + Bucket }

// Credentials returns the login as restic's variables.
func Credentials() []string {
	return []string{"AWS_ACCESS_KEY_ID=" + AccessKey, "AWS_SECRET_ACCESS_KEY=" + SecretKey}
}

var listening = regexp.MustCompile(`Starting s3 server on \[?http://([^/]+)/`)

// Start starts the server again after Kill, and returns when it listens.
func (s *Server) Start() error {
	if s.command != nil {
		return nil
	}
	log, err := os.Create(filepath.Join(s.directory, "log"))
	if err != nil {
		return err
	}
	defer log.Close()
	// With so short a cache, it sees what a test does to the files. With none, its timer takes a whole core.
	command := s.inNetwork(context.Background(), "rclone", "serve", "s3", s.root(), "--addr", s.Address,
		"--auth-key", AccessKey+","+SecretKey, "--config", "", "--dir-cache-time", "20ms", "--etag-hash", "")
	command.Stderr = log
	if err := command.Start(); err != nil {
		return err
	}
	s.command = command
	var text []byte
	for deadline := time.Now().Add(30 * time.Second); time.Now().Before(deadline); time.Sleep(20 * time.Millisecond) {
		text, _ = os.ReadFile(log.Name()) // the next round reads it again
		if match := listening.FindSubmatch(text); match != nil {
			s.Address = string(match[1])
			return nil
		}
	}
	s.Kill()
	return fmt.Errorf("rclone does not start: %s", text)
}

func (s *Server) inNetwork(ctx context.Context, argv ...string) *exec.Cmd {
	if s.Network != "" {
		argv = append([]string{"nsenter", "--net=" + s.Network}, argv...)
	}
	command := exec.CommandContext(ctx, argv[0], argv[1:]...)
	command.Env = []string{"PATH=" + os.Getenv("PATH"), "HOME=" + s.directory}
	return command
}

// Kill terminates the server immediately. Its data stays.
func (s *Server) Kill() {
	if s.command == nil {
		return
	}
	_ = s.command.Process.Kill() // it may have exited
	_ = s.command.Wait()
	s.command = nil
}

// Freeze suspends the server, or resumes it. Meanwhile, connections succeed and get no response.
func (s *Server) Freeze(on bool) error {
	if s.command == nil {
		return errors.New("the S3 server does not run")
	}
	if on {
		return s.command.Process.Signal(syscall.SIGSTOP)
	}
	return s.command.Process.Signal(syscall.SIGCONT)
}

// Fill leaves only freeBytes of the capacity, until Free.
func (s *Server) Fill(freeBytes int64) error {
	if s.CapacityBytes == 0 {
		return errors.New("only an S3 server with CapacityBytes can be filled")
	}
	var usage syscall.Statfs_t
	if err := syscall.Statfs(s.root(), &usage); err != nil {
		return err
	}
	usedBytes := int64(usage.Blocks-usage.Bfree) * usage.Bsize
	return s.resize(max(usedBytes+freeBytes, 1)) // 0 is no limit
}

// Free undoes Fill.
func (s *Server) Free() error { return s.resize(s.CapacityBytes) }

func (s *Server) resize(sizeBytes int64) error {
	return syscall.Mount("", s.root(), "", syscall.MS_REMOUNT, fmt.Sprint("size=", sizeBytes))
}

// Command returns a command of plain restic for the repository at Location.
func (s *Server) Command(ctx context.Context, password string, args ...string) *exec.Cmd {
	command := s.inNetwork(ctx, append([]string{"restic", "--no-cache"}, args...)...)
	command.Env = append(command.Env, "RESTIC_REPOSITORY="+s.Location(), "RESTIC_PASSWORD="+password)
	command.Env = append(command.Env, Credentials()...)
	return command
}

// Restic runs such a command, and returns its standard output. An error includes its messages.
func (s *Server) Restic(ctx context.Context, password string, args ...string) (string, error) {
	var messages bytes.Buffer
	command := s.Command(ctx, password, args...)
	command.Stderr = &messages
	output, err := command.Output()
	if err != nil {
		err = fmt.Errorf("restic %s: %w: %s", strings.Join(args, " "), err, &messages)
	}
	return string(output), err
}

// Close terminates the server and removes its data.
func (s *Server) Close() {
	s.Kill()
	_ = syscall.Unmount(s.root(), syscall.MNT_DETACH) // if it has a capacity
	_ = os.RemoveAll(s.directory)
}
