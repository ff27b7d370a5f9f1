package docker

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"io"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/sys/heap"
)

const (
	// dumpPath is the file in a snapshot of a stream.
	dumpPath = "/dump"
	// checkedShare is how much of the data Maintain reads.
	checkedShare = "5%"
	listAttempts = 3
	forgetBatch  = 1000
)

var _ providers.BackupRunner = (*Provider)(nil)

// repository implements providers.Repository.
type repository struct {
	provider *Provider
	host     string
	settings providers.RepositorySettings
	fence    providers.Fence
	mask     *providers.Mask
	// hasResponded shows that the location is right, so that a failure may pass.
	hasResponded atomic.Bool
}

// Repository implements providers.BackupRunner.
func (p *Provider) Repository(
	settings providers.RepositorySettings, fence providers.Fence, host string,
) providers.Repository {
	return p.repository(settings, fence, host)
}

func (p *Provider) repository(settings providers.RepositorySettings, fence providers.Fence, host string) *repository {
	return &repository{provider: p, host: host, settings: settings, fence: fence, mask: maskOfSettings(settings)}
}

// KeepLog implements providers.BackupRunner.
func (p *Provider) KeepLog(ctx context.Context, host, job, output string) {
	if e := p.engine(host); e != nil {
		var r recording
		_, _ = io.WriteString(&r, output) // memory does not fail
		e.storeOutput(ctx, job, &providers.Mask{}, r.withCutNotice())
	}
}

// outageTimeout returns how long a run waits for the repository, beyond the few attempts that each request gets.
func (r *repository) outageTimeout() time.Duration {
	if !r.hasResponded.Load() {
		return 0
	}
	return r.settings.OutageTimeout
}

// withoutWaiting returns the repository for a call that must end soon after an outage starts.
func (r *repository) withoutWaiting() *repository {
	settings := r.settings
	settings.OutageTimeout = 0
	return r.provider.repository(settings, r.fence, r.host)
}

// with is inContainer for the calls that need no volume.
func (r *repository) with(ctx context.Context, work func(context.Context, *resticContainer) error) error {
	return r.inContainer(ctx, r.lockName(), nil, work)
}

func (r *repository) Create(ctx context.Context) error {
	return r.with(ctx, func(ctx context.Context, c *resticContainer) error {
		_, err := c.run(ctx, resticRun{args: []string{"init", "--json"}})
		return err
	})
}

// CheckWritable accepts an exclusive lock in place of its own: a prune may hold one for hours.
func (r *repository) CheckWritable(ctx context.Context) error {
	return r.with(ctx, func(ctx context.Context, c *resticContainer) error {
		_, err := c.run(ctx, resticRun{args: []string{"list", "keys", "--json", "--retry-lock", "2s"}})
		if errors.As(err, &lockedError{}) {
			return nil
		}
		return err
	})
}

// resticSnapshot is an entry of "restic snapshots".
type resticSnapshot struct {
	ID          string
	Time        time.Time
	Tags, Paths []string
	Summary     resticReport
}

func (r *repository) List(ctx context.Context) (snapshots []providers.Snapshot, _ error) {
	err := r.withCache(ctx, func(ctx context.Context, c *resticContainer) error {
		found, err := c.allSnapshots(ctx)
		for _, s := range found {
			size := s.Summary.BytesProcessed
			snapshots = append(snapshots, providers.Snapshot{ID: s.ID, Time: s.Time.UTC(), Tags: s.Tags, SizeBytes: size})
		}
		return err
	})
	slices.SortStableFunc(snapshots, func(a, b providers.Snapshot) int { return cmp.Or(a.Time.Compare(b.Time), cmp.Compare(a.ID, b.ID)) })
	return snapshots, err
}

// allSnapshots reads the list again if restic has skipped a snapshot, which a concurrent Tag may have replaced. It
// leaves out one whose own file is damaged, so that the others can be restored. Maintain reports that one.
func (c *resticContainer) allSnapshots(ctx context.Context) ([]resticSnapshot, error) {
	isDamaged := func(message string) bool { return damagedData.MatchString(message) && !noSnapshot.MatchString(message) }
	for attempt := 1; ; attempt++ {
		found, ignored, err := c.snapshots(ctx)
		ignored = slices.DeleteFunc(ignored, isDamaged)
		if err != nil || len(ignored) == 0 {
			return found, err
		}
		if attempt == listAttempts {
			return nil, providers.Errorf(providers.Failed, "%w", c.explain(ignored...))
		}
	}
}

func (c *resticContainer) snapshots(
	ctx context.Context, ids ...string,
) (found []resticSnapshot, ignored []string, _ error) {
	var output bytes.Buffer
	args := append([]string{"snapshots", "--json", "--no-lock", "--"}, ids...)
	if !c.hasCache {
		args = slices.Insert(args, 1, "--no-cache")
	}
	result, err := c.run(ctx, resticRun{args: args, output: &output})
	if err != nil {
		return nil, nil, err
	}
	if err := json.Unmarshal(output.Bytes(), &found); err != nil {
		return nil, nil, providers.Errorf(providers.Failed, "host %s: read restic's list: %w", c.host, err)
	}
	return found, result.ignored, nil
}

func (r *repository) Tag(ctx context.Context, id string, tags []string) error {
	flags, err := tagFlags("--add", tags)
	if err != nil {
		return err
	}
	return r.withCache(ctx, func(ctx context.Context, c *resticContainer) error {
		args := slices.Concat([]string{"tag", "--json"}, flags, []string{"--", id})
		result, err := c.runLocking(ctx, resticRun{args: args})
		if err == nil && len(result.ignored) > 0 {
			return r.explain(result.ignored...)
		}
		return err
	})
}

func tagFlags(flag string, tags []string) (flags []string, _ error) {
	for _, tag := range tags {
		if strings.Contains(tag, ",") {
			return nil, invalid("restic would split the tag %q at its comma", tag)
		}
		flags = append(flags, flag+"="+tag)
	}
	return flags, nil
}

func (r *repository) Forget(ctx context.Context, ids []string) error {
	if len(ids) == 0 {
		return nil
	}
	return r.withCache(ctx, func(ctx context.Context, c *resticContainer) error {
		for batch := range slices.Chunk(ids, forgetBatch) {
			result, err := c.runLocking(ctx, resticRun{args: append([]string{"forget", "--json", "--"}, batch...)})
			if err != nil {
				return err
			}
			if left := slices.DeleteFunc(result.ignored, noSnapshot.MatchString); len(left) > 0 {
				return r.explain(left...)
			}
		}
		return nil
	})
}

func (r *repository) Maintain(ctx context.Context) error {
	return r.inContainer(ctx, r.pruneLockName(), nil, func(ctx context.Context, c *resticContainer) error {
		if _, err := c.runLocking(ctx, resticRun{args: []string{"prune"}}); err != nil {
			return err
		}
		_, err := c.runLocking(ctx, resticRun{args: []string{"check", "--read-data-subset", checkedShare}})
		return err
	})
}

func (r *repository) Read(ctx context.Context, id string, to io.Writer) error {
	return r.with(ctx, func(ctx context.Context, c *resticContainer) error { return c.readDump(ctx, id, to) })
}

func (c *resticContainer) readDump(ctx context.Context, id string, to io.Writer) error {
	defer heap.StartStream()()
	_, err := c.run(ctx, resticRun{args: []string{"dump", "--json", "--no-lock", "--", id, dumpPath}, output: to})
	return err
}
