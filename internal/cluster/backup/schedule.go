package backup

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/prometheus/client_golang/prometheus"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/cluster/backup/archive"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/trust/secret"
)

const (
	// MinInterval is the shortest time between two backups.
	MinInterval = time.Minute
	retryAfter  = time.Minute // after a failure
	recheck     = time.Second // while the node's state is not current
	abandoned   = time.Hour   // without a change: an unfinished backup of a node that was killed
	// minFree is what a backup leaves free on its disk, which may be that of the data directory.
	minFree = 512 << 20

	suffix     = ".snapshot"
	timeInName = "20060102T150405Z"
)

// Settings say where and how often a node writes a backup. Without a directory there are none.
type Settings struct {
	Directory string
	Interval  time.Duration
	Keep      int // the newest ones
}

// Schedule writes the backups of one node, whether it leads or not.
type Schedule struct {
	// Master seals the keys that a backup has; see Write. Set it before the first one.
	Master *secret.Keyring
	// IsCurrent reports whether the node's state is that of the cluster. Set it before Run.
	IsCurrent func() bool

	settings Settings
	now      func() autoscaling.Time // of the cluster
	state    func() (fsm.View, uint64)
	log      hclog.Logger
	writing  sync.Mutex             // held while the directory is used
	problem  atomic.Pointer[string] // nil: none
	written  prometheus.Gauge
	failures prometheus.Counter
}

// NewSchedule returns a Schedule. State returns the newest state and a position of the log that it includes.
func NewSchedule(
	s Settings, now func() autoscaling.Time, state func() (fsm.View, uint64), log hclog.Logger, r prometheus.Registerer,
) *Schedule {
	b := &Schedule{
		settings: s, now: now, state: state, log: log,
		written: prometheus.NewGauge(prometheus.GaugeOpts{
			Name: "autoscaling_backup_last_success_timestamp_seconds", Help: "When this node last wrote a snapshot of the state to its own disk.",
		}),
		failures: prometheus.NewCounter(prometheus.CounterOpts{
			Name: "autoscaling_backup_failures_total",
			Help: "Snapshots of the state that this node could not write to its own disk. Backups of volumes do not count.",
		}),
	}
	r.MustRegister(b.written, b.failures)
	return b
}

// Problem returns why the last backup failed, or "".
func (b *Schedule) Problem() string {
	if p := b.problem.Load(); p != nil {
		return *p
	}
	return ""
}

// Run writes a backup whenever the newest one in the directory is an interval old, until ctx ends. So nodes that
// use the same directory follow one schedule.
func (b *Schedule) Run(ctx context.Context) {
	if b.settings.Directory == "" {
		return
	}
	for {
		wait, err := b.attempt(ctx)
		if ctx.Err() != nil {
			return
		}
		if err != nil {
			wait = retryAfter
			text := fmt.Sprintf("no backup can be written to %s: %v", b.settings.Directory, err)
			b.problem.Store(&text)
			b.failures.Inc()
			b.log.Warn("backup failed", "directory", b.settings.Directory, "error", err)
		} else {
			b.problem.Store(nil)
		}
		timer := time.NewTimer(wait)
		select {
		case <-timer.C:
		case <-ctx.Done():
			timer.Stop()
			return
		}
	}
}

// attempt is writeIfDue, but returns when ctx ends even if the directory does not respond: a hanging disk must not hold
// up a node that stops.
func (b *Schedule) attempt(ctx context.Context) (wait time.Duration, err error) {
	type result struct {
		wait time.Duration
		err  error
	}
	done := make(chan result, 1)
	go func() { // ends when the disk responds
		b.writing.Lock()
		defer b.writing.Unlock()
		wait, err := b.writeIfDue(ctx)
		done <- result{wait, err}
	}()
	select {
	case r := <-done:
		return r.wait, r.err
	case <-ctx.Done():
		return 0, ctx.Err()
	}
}

// writeIfDue returns how long it is until the next backup is due.
func (b *Schedule) writeIfDue(ctx context.Context) (time.Duration, error) {
	if !b.IsCurrent() {
		return recheck, nil // an old state under a new name would displace a better backup
	}
	state, index := b.state()
	prefix := state.ClusterName() + "-"
	now := b.now().Std().UTC()
	names, err := b.files(prefix, now)
	if err != nil {
		return 0, err
	}
	if len(names) > 0 {
		newest, _ := timeOf(prefix, names[len(names)-1])
		if age := now.Sub(newest); age >= 0 && age < b.settings.Interval {
			return b.settings.Interval - age, nil
		}
	}
	// Another node may still be writing to the same directory.
	if err := archive.RemoveUnfinished(b.settings.Directory, time.Now().Add(-abandoned)); err != nil {
		return 0, err
	}
	if err := b.checkSpace(); err != nil {
		return 0, err
	}
	err = archive.WriteFile(filepath.Join(b.settings.Directory, nameOf(prefix, now)), func(to io.Writer) error {
		return Write(ctx, to, state, index, b.Master)
	})
	if err != nil {
		return 0, err
	}
	b.written.SetToCurrentTime()
	return b.settings.Interval, b.prune(prefix, now)
}

func nameOf(prefix string, t time.Time) string { return prefix + t.UTC().Format(timeInName) + suffix }

// timeOf returns the time in the name of a backup. It reports false for any other file.
func timeOf(prefix, name string) (time.Time, bool) {
	t, err := time.Parse(timeInName, strings.TrimSuffix(strings.TrimPrefix(name, prefix), suffix))
	return t, err == nil && name == nameOf(prefix, t)
}

// files returns the names of the cluster's backups, the oldest first. Names after that of the present come before all
// others: they are from before the cluster's time was set back.
func (b *Schedule) files(prefix string, present time.Time) ([]string, error) {
	entries, err := os.ReadDir(b.settings.Directory)
	if err != nil {
		return nil, err
	}
	var names []string
	for _, e := range entries {
		if _, isBackup := timeOf(prefix, e.Name()); isBackup {
			names = append(names, e.Name())
		}
	}
	later, found := slices.BinarySearch(names, nameOf(prefix, present)) // they are sorted
	if found {
		later++
	}
	return slices.Concat(names[later:], names[:later]), nil
}

func (b *Schedule) checkSpace() error {
	var s syscall.Statfs_t
	if err := syscall.Statfs(b.settings.Directory, &s); err != nil {
		return err
	}
	if free := s.Bavail * uint64(s.Bsize); free < minFree {
		return fmt.Errorf("the disk has %d MiB free, and a backup needs at least %d MiB", free>>20, minFree>>20)
	}
	return nil
}

// prune removes the backups that are not kept, after one was written for that time. Nodes that share the directory
// find the same backup due, and each may write it. Only the earliest of these stays, whichever node looks, so that the
// kept ones reach back as far as those of a single node.
func (b *Schedule) prune(prefix string, written time.Time) error {
	// If the cluster's time was set back meanwhile, the new backup still counts as new.
	present := max(b.now(), autoscaling.TimeOf(written))
	names, err := b.files(prefix, present.Std())
	if err != nil {
		return err
	}
	var kept, copies []string
	for _, name := range names {
		t, _ := timeOf(prefix, name)
		if t.Sub(written).Abs() < b.settings.Interval/2 {
			copies = append(copies, name)
		}
	}
	slices.Sort(copies)
	surplus := copies[min(1, len(copies)):]
	for _, name := range names {
		if !slices.Contains(surplus, name) {
			kept = append(kept, name)
		}
	}
	old := kept[:max(0, len(kept)-b.settings.Keep)]
	return b.remove(slices.Concat(surplus, old))
}

// remove removes the backups that no other node has removed yet.
func (b *Schedule) remove(names []string) error {
	var errs []error
	for _, name := range names {
		err := os.Remove(filepath.Join(b.settings.Directory, name))
		if !errors.Is(err, fs.ErrNotExist) {
			errs = append(errs, err)
		}
	}
	return errors.Join(errs...)
}
