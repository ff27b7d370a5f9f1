package leaderfile

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/asctl/as/internal/providers"
)

// Set writes the file if it differs from the content. A file that is right is not touched, so that repeats are cheap
// and readers that watch it are not woken. A reload that is due runs in either case.
func (s *Store) Set(ctx context.Context, fence providers.Fence, name string, want []byte) error {
	if err := s.checkName(name); err != nil {
		return err
	}
	unlock, err := s.lock(ctx, name)
	if err != nil {
		return providers.Errorf(providers.Unavailable, "%s %s: %w", s.Kind, name, err)
	}
	defer unlock()
	if s.isCurrent(fence, name, want) {
		allow(s.path(name, s.Ending), fileMode)
		return nil
	}
	d, err := s.stage(name)
	if err != nil {
		return providers.Errorf(providers.Unavailable, "%s %s: %w", s.Kind, name, err)
	}
	defer d.end()
	if err := s.speak(d, fence, name); err != nil {
		return err
	}
	have, err := os.ReadFile(s.path(name, s.Ending))
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		return providers.Errorf(providers.Unavailable, "%s %s: %w", s.Kind, name, err)
	}
	if err != nil || !bytes.Equal(have, want) {
		if err := s.markReload(d, name); err != nil {
			return providers.Errorf(providers.Unavailable, "%s %s: %w", s.Kind, name, err)
		}
		if err := d.replace(s.path(name, s.Ending), want); err != nil {
			return providers.Errorf(providers.UnknownOutcome, "%s %s: %w", s.Kind, name, err)
		}
		providers.ReportDifference(ctx, providers.DifferenceOf(lines(have), lines(want)))
	}
	allow(s.path(name, s.Ending), fileMode)
	return s.reload(ctx, d, name)
}

// isCurrent reports whether this leader has written the content, and no reload is due.
func (s *Store) isCurrent(fence providers.Fence, name string, want []byte) bool {
	has := func(ending string, content []byte) bool {
		have, err := os.ReadFile(s.path(name, ending))
		return err == nil && bytes.Equal(have, content)
	}
	_, err := os.Stat(s.path(name, ".reload"))
	return errors.Is(err, os.ErrNotExist) && has(".epoch", []byte(epochLine(fence))) && has(s.Ending, want)
}

// lines returns the lines of a file without their indentation.
func lines(content []byte) (all []string) {
	for line := range strings.Lines(string(content)) {
		all = append(all, strings.TrimSpace(line))
	}
	return all
}

// lockTimeout is how long a write may hold the lock, beside the time of the reload command.
// A node that freezes with the lock delays each later write by both: 3 s, or by default 13 s with a reload command.
const lockTimeout = 3 * time.Second

// lock takes the lock of the file. If its holder seems frozen, the caller goes on without it; see staging.
func (s *Store) lock(ctx context.Context, name string) (unlock func(), err error) {
	if ctx.Err() != nil {
		return nil, context.Cause(ctx)
	}
	f, err := os.OpenFile(s.path(name, ".lock"), os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return nil, err
	}
	timeout := lockTimeout
	if s.ReloadCommand != "" {
		timeout += s.ReloadTimeout
	}
	waiting, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	err = providers.LockFile(waiting, f)
	frozen := waiting.Err() != nil && ctx.Err() == nil
	if err != nil && !frozen {
		_ = f.Close() // nothing was written
		return nil, err
	}
	return func() { _ = f.Close() }, nil // closing unlocks
}

func epochLine(fence providers.Fence) string {
	return fmt.Sprintf("%d %s %s\n", fence.Epoch, fence.Cluster, fence.Incarnation)
}

// speak returns StaleEpoch if a newer leader has written the name, and otherwise records this one.
func (s *Store) speak(d staging, fence providers.Fence, name string) error {
	path := s.path(name, ".epoch")
	have, err := os.ReadFile(path)
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		return providers.Errorf(providers.Unavailable, "%s %s: %w", s.Kind, name, err)
	}
	want := epochLine(fence)
	if string(have) == want {
		return nil
	}
	number, rest, _ := strings.Cut(string(have), " ")
	incarnation, ours := strings.CutPrefix(strings.TrimSuffix(rest, "\n"), fence.Cluster+" ")
	if seen, err := strconv.ParseUint(number, 10, 64); err == nil && ours {
		if err := fence.Check(incarnation, seen); err != nil {
			return providers.Errorf(providers.StaleEpoch, "%s %s: %w", s.Kind, name, err)
		}
	}
	if err := d.replace(path, []byte(want)); err != nil {
		return providers.Errorf(providers.Unavailable, "%s %s: %w", s.Kind, name, err)
	}
	return nil
}

// replace replaces a file in one step that also survives a loss of power.
func (d staging) replace(path string, content []byte) error {
	next := d.file()
	if err := writeSynced(next, content); err != nil {
		return err
	}
	if err := os.Rename(next, path); err != nil {
		return err
	}
	return syncDirectory(path)
}

func writeSynced(path string, content []byte) error {
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, fileMode)
	if err != nil {
		return err
	}
	allow(path, fileMode)
	if _, err = f.Write(content); err == nil {
		err = f.Sync()
	}
	return errors.Join(err, f.Close())
}
