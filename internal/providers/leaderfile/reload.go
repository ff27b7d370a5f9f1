package leaderfile

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"github.com/asctl/as/internal/autoscaling/text"
	"github.com/asctl/as/internal/providers"
)

// reloadOutput is how much of the command's output an error quotes.
const reloadOutput = 1 << 10

// markReload records on disk that a reload is due before the file changes, so that it outlives a failed command and a
// killed process.
func (s *Store) markReload(d staging, name string) error {
	if s.ReloadCommand == "" {
		return nil
	}
	return d.replace(s.path(name, ".reload"), nil)
}

// reload runs the command when it is due. The caller holds the lock of the file, so two reloads of a file cannot
// overlap, unless a node freezes.
func (s *Store) reload(ctx context.Context, d staging, name string) error {
	if s.ReloadCommand == "" {
		return nil
	}
	mark := s.path(name, ".reload")
	if _, err := os.Stat(mark); errors.Is(err, os.ErrNotExist) {
		return nil
	}
	if err := s.runReload(ctx, name); err != nil {
		return err
	}
	if err := d.remove(mark); err != nil {
		return providers.Errorf(providers.Failed,
			"%s %s was written and reloaded, but is still marked for a reload: %w", s.Kind, name, err)
	}
	return nil
}

func (s *Store) runReload(ctx context.Context, name string) error {
	ctx, cancel := context.WithTimeoutCause(ctx, s.ReloadTimeout,
		fmt.Errorf("not done after %s", s.ReloadTimeout))
	defer cancel()
	cmd := exec.CommandContext(ctx, "/bin/sh", "-c", s.ReloadCommand)
	cmd.Env = append(os.Environ(), s.NameVariable+"="+name, s.FileVariable+"="+s.path(name, s.Ending))
	// The command has a process group of its own, so that everything it started ends with it.
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
	cmd.WaitDelay = time.Second
	var output tail
	cmd.Stdout, cmd.Stderr = &output, &output
	err := cmd.Run()
	if err == nil {
		return nil
	}
	if ctx.Err() != nil {
		err = context.Cause(ctx)
	}
	said := text.Line(strings.TrimSpace(output.String())) // its lines become one
	if said == "" {
		said = "(no output)"
	}
	return providers.Errorf(providers.Failed,
		"%s %s was written, but the reload command failed: %w: %s", s.Kind, name, err, said)
}

// tail keeps the last bytes that are written to it.
type tail struct{ bytes.Buffer }

func (t *tail) Write(p []byte) (int, error) {
	n, _ := t.Buffer.Write(p) // never fails
	if extra := t.Len() - reloadOutput; extra > 0 {
		t.Next(extra)
	}
	return n, nil
}

func syncDirectory(path string) error {
	d, err := os.Open(filepath.Dir(path))
	if err != nil {
		return err
	}
	return errors.Join(d.Sync(), d.Close())
}
