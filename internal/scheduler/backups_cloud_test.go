package scheduler

import (
	"context"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"sync"
	"time"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/compute/sim/simtest"
)

// savingCloud has the volume "data", whose content is a word, and a repository. Each call takes a second before its
// effect, and one after it.
type savingCloud struct {
	*simtest.Cloud
	providers.VolumeMover // only marks and discards

	mu            sync.Mutex
	volumes       map[string]savedVolume // by host
	before        map[string]savedVolume
	snapshots     []providers.Snapshot
	contents      map[string]string // by snapshot
	isBroken      bool
	hangsCold     bool
	ignoresSignal bool
	refusesPark   bool
	refusesResume bool
	transferErr   error
	hostname      string // in the last specification
	hostnames     []providers.VolumeHostname
	beside        []providers.Volume // further volumes with the same content
}

type savedVolume struct {
	content string
	mark    providers.VolumeMark
}

func (c *savingCloud) locked(f func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	f()
}

func (c *savingCloud) call(ctx context.Context, needsRepository bool, effect func()) (err error) {
	for _, step := range []func(){effect, func() {}} {
		err = errors.Join(err, providers.Pause(ctx, time.Second))
		c.locked(func() {
			if c.isBroken && needsRepository {
				err = providers.Errorf(providers.Failed, "the bucket is broken")
			}
			if err == nil {
				step()
			}
		})
	}
	return err
}

func (c *savingCloud) Ensure(ctx context.Context, f providers.Fence, spec providers.MachineSpec) (providers.Machine, error) {
	var mark providers.VolumeMark
	c.locked(func() {
		if _, exists := c.volumes[spec.Host]; !exists {
			c.volumes[spec.Host] = savedVolume{content: "empty"}
		}
		mark = c.volumes[spec.Host].mark
		c.hostname = spec.Hostname
	})
	if mark != "" {
		return providers.Machine{}, providers.Errorf(providers.Failed, "the volume is %s", mark)
	}
	spec.Config = hostnameKey.ReplaceAll(spec.Config, nil)
	return c.Cloud.Ensure(ctx, f, spec)
}

// hostnameKey is unknown to the simulated provider.
var hostnameKey = regexp.MustCompile(`,"hostname":"[^"]*"|"hostname":"[^"]*",`)

func (*savingCloud) ValidateSpec(providers.MachineSpec) error { return nil }

func (c *savingCloud) EnsureAll(ctx context.Context, f providers.Fence, specs []providers.MachineSpec) (results []providers.Result) {
	for _, spec := range specs {
		m, err := c.Ensure(ctx, f, spec)
		results = append(results, providers.Result{Machine: m, Err: err})
	}
	return results
}

func (c *savingCloud) ListVolumes(_ context.Context, host string, _ providers.VolumeQuery) (found []providers.Volume, _ error) {
	c.locked(func() {
		if v, exists := c.volumes[host]; exists {
			found = []providers.Volume{{Name: "data", Mark: v.mark, Hostnames: c.hostnames}}
			found = append(found, c.beside...)
		}
	})
	return found, nil
}

// writers returns how many machines run with the host's volume.
func (c *savingCloud) writers(ctx context.Context, host string) (n int) {
	mounted, _ := c.Cloud.Cloud.ListVolumes(ctx, host, providers.VolumeQuery{})
	for _, v := range mounted {
		for _, u := range v.Users {
			if m, _ := c.Cloud.Cloud.Inspect(ctx, host, u.MachineID); m.State == providers.MachineRunning {
				n++
			}
		}
	}
	return n
}

func (c *savingCloud) Park(
	ctx context.Context, f providers.Fence, host, instance string, mode providers.ParkMode, timeout time.Duration,
) (m providers.Machine, err error) {
	if c.refusesPark {
		return m, providers.Errorf(providers.Failed, "the disk is full")
	}
	lost := c.call(ctx, false, func() { m, err = c.Cloud.Park(ctx, f, host, instance, mode, timeout) })
	return m, errors.Join(err, lost)
}

func (c *savingCloud) Signal(ctx context.Context, f providers.Fence, host, instance string) error {
	if c.ignoresSignal {
		return nil
	}
	return c.Cloud.Signal(ctx, f, host, instance)
}

func (c *savingCloud) Resume(ctx context.Context, f providers.Fence, host, instance string) (m providers.Machine, err error) {
	if c.refusesResume {
		return m, providers.Errorf(providers.Failed, "its network is gone")
	}
	lost := c.call(ctx, false, func() { m, err = c.Cloud.Resume(ctx, f, host, instance) })
	return m, errors.Join(err, lost)
}

func (c *savingCloud) CheckTransfer(context.Context, providers.VolumeTransfer) (err error) {
	c.locked(func() { err = c.transferErr })
	return err
}

func (c *savingCloud) MarkVolume(ctx context.Context, _ providers.Fence, host, _ string, m providers.VolumeMark) error {
	return c.call(ctx, false, func() { c.volumes[host] = savedVolume{c.volumes[host].content, m} })
}

func (c *savingCloud) DiscardCopy(ctx context.Context, _ providers.Fence, host, _ string) error {
	return c.call(ctx, false, func() {
		if c.volumes[host].mark == providers.VolumeIncomplete {
			delete(c.volumes, host)
		}
	})
}

func (*savingCloud) KeepLog(context.Context, string, string, string) {}

func (c *savingCloud) RestoreVolumes(ctx context.Context, _ providers.Fence, _ providers.RepositorySettings, r providers.VolumeRestore) error {
	err := c.call(ctx, false, func() {
		if old, exists := c.volumes[r.Host]; exists && old.mark != providers.VolumeIncomplete {
			c.before[r.Host] = old
		}
		c.volumes[r.Host] = savedVolume{"part", providers.VolumeIncomplete}
	})
	if err != nil {
		return err
	}
	return c.call(ctx, true, func() { c.volumes[r.Host] = savedVolume{c.contents[r.Volumes[0].Snapshot], providers.VolumeIncomplete} })
}

func (c *savingCloud) UndoRestore(ctx context.Context, _ providers.Fence, r providers.VolumeRestore) error {
	return c.call(ctx, false, func() {
		if old, exists := c.before[r.Host]; exists {
			c.volumes[r.Host] = old
		}
	})
}

func (c *savingCloud) Repository(_ providers.RepositorySettings, _ providers.Fence, host string) providers.Repository {
	return savingRepository{cloud: c, host: host}
}

// backups returns the content of the volume's backups, and the number of its other snapshots.
func (c *savingCloud) backups() (good []string, others int) {
	c.locked(func() {
		for _, s := range c.snapshots {
			switch {
			case slices.Contains(s.Tags, "state"):
			case slices.Contains(s.Tags, "good"):
				good = append(good, c.contents[s.ID])
			default:
				others++
			}
		}
	})
	return good, others
}

type savingRepository struct {
	providers.Repository // only what the leader calls
	cloud                *savingCloud
	host                 string
}

func (r savingRepository) List(ctx context.Context) (all []providers.Snapshot, err error) {
	err = r.cloud.call(ctx, true, func() { all = slices.Clone(r.cloud.snapshots) })
	return all, err
}

// Save gets torn data while a machine runs.
func (r savingRepository) Save(ctx context.Context, request providers.SaveRequest) (s providers.Snapshot, err error) {
	c := r.cloud
	if request.Cold && c.hangsCold {
		<-ctx.Done()
	}
	err = c.call(ctx, true, func() {
		content := c.volumes[r.host].content
		s = providers.Snapshot{ID: fmt.Sprint(len(c.contents)), Time: request.Time, Tags: request.Tags, SizeBytes: int64(len(content)) << 20}
		c.snapshots = append(c.snapshots, s)
		c.contents[s.ID] = content
	})
	if c.writers(ctx, r.host) > 0 && err == nil {
		c.locked(func() { c.contents[s.ID] = "torn" })
	}
	if request.Stream != nil {
		err = errors.Join(err, request.Stream(io.Discard))
	}
	return s, err
}

func (r savingRepository) Tag(ctx context.Context, id string, tags []string) error {
	return r.cloud.call(ctx, true, func() {
		s := &r.cloud.snapshots[slices.IndexFunc(r.cloud.snapshots, func(s providers.Snapshot) bool { return s.ID == id })]
		s.Tags = slices.Concat(s.Tags, tags)
	})
}

func (r savingRepository) Forget(ctx context.Context, ids []string) error {
	return r.cloud.call(ctx, true, func() {
		r.cloud.snapshots = slices.DeleteFunc(r.cloud.snapshots, func(s providers.Snapshot) bool { return slices.Contains(ids, s.ID) })
	})
}
