package proxmox

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/asctl/as/internal/autoscaling/phrase"
	"github.com/asctl/as/internal/providers"
)

var diskKey = regexp.MustCompile(`^(ide|sata|scsi|virtio|efidisk|tpmstate|unused)\d+$`)

// disks returns the keys of the volumes that are deleted with the machine.
func (c vmConfig) disks() []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(c)), func(key string) bool {
		return !diskKey.MatchString(key) || c.property(key, "media") == "cdrom"
	})
}

// deleteDisks returns an error while a stopped machine keeps a disk. The deletion of the machine would succeed without
// that of its disks, which the token could then neither see nor delete. Proxmox only detaches the disks of other machines.
func (p *platform) deleteDisks(ctx context.Context, s *overview, v vm) error {
	if v.Lock == "suspended" { // it can be deleted only as a whole
		return s.checkDisksAvailable(v.resource, v.config)
	}
	var current vmConfig // v lacks the disks whose deletion has failed, since that is pending
	if err := p.api.get(ctx, v.path()+"/config?current=1", &current); err != nil {
		return err
	}
	disks := current.disks()
	if len(disks) == 0 {
		return nil
	}
	values := url.Values{"delete": {strings.Join(disks, ",")}, "force": {"1"}, "digest": {string(v.config["digest"])}}
	err := p.api.run(ctx, form(http.MethodPost, v.path()+"/config", values))
	goesWithMachine := hasClass(err, providers.Unauthorized) || says(err, "(snapshot?)")
	switch {
	case err == nil:
		return nil
	case goesWithMachine:
		return s.checkDisksAvailable(v.resource, current)
	}
	return fmt.Errorf("VM %d waits for the deletion of its disks (`qm destroy %[1]d` gives them up): %w", v.VMID, err)
}

// checkDisksAvailable returns an error while the deletion of a whole machine would leave a disk in an offline storage.
func (s *overview) checkDisksAvailable(r resource, config vmConfig) error {
	for _, key := range config.disks() {
		if storage := s.storage(r.Node, config.storageOf(key)); storage.Storage != "" && !storage.isAvailable() {
			return tryLater(outagePause, "VM %d waits for storage %s (`qm destroy %[1]d` gives its disks up)", r.VMID, storage.Storage)
		}
	}
	return nil
}

// leftDiskTime is for how long a disk that has outlived its machine is reported. The token cannot see when it goes.
const leftDiskTime = 24 * time.Hour

var leftDisk = regexp.MustCompile(`Could not remove disk '([^']+)'`)

// destroy deletes a machine, and reports the disks that stay. Only the log of its task has those.
func (p *platform) destroy(ctx context.Context, v vm) error {
	var id string
	if err := p.api.call(ctx, request{method: http.MethodDelete, path: v.path() + "?purge=1"}, &id); err != nil {
		return err
	}
	defer p.sweepSoon()
	if err := p.api.await(ctx, id); err != nil {
		return err
	}
	return p.readDestruction(ctx, v.Node, id, time.Now())
}

// destruction is a finished task that has deleted a machine.
type destruction struct {
	end      time.Time
	problems []string
}

// readDestruction reads each task's log once.
func (p *platform) readDestruction(ctx context.Context, node, id string, end time.Time) error {
	p.mu.Lock()
	_, isRead := p.destroyed[id]
	p.mu.Unlock()
	if isRead {
		return nil
	}
	lines, err := p.api.taskLog(ctx, id)
	if err != nil {
		return err
	}
	d := destruction{end: end}
	for _, line := range lines {
		if found := leftDisk.FindStringSubmatch(line); found != nil {
			d.problems = append(d.problems, fmt.Sprintf(phrase.DiskIsLeft, node, found[1]))
		}
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	maps.DeleteFunc(p.destroyed, func(_ string, d destruction) bool { return time.Since(d.end) > leftDiskTime })
	p.destroyed[id] = d
	return nil
}

// findLeftDisks reads each node's last deletions, for those that have outlasted their call or their leader.
// It reports whether it has seen the end of all.
func (p *platform) findLeftDisks(ctx context.Context) bool {
	_, user, err := p.api.credentials()
	if err != nil {
		return false
	}
	p.mu.Lock()
	nodes := p.latest.online()
	p.mu.Unlock()
	filter := url.Values{"source": {"all"}, "typefilter": {"qmdestroy"}, "userfilter": {user}, "limit": {"10"}}
	running, errs := askNodes(ctx, nodes, func(ctx context.Context, node string) (bool, error) {
		tasks, err := p.api.tasks(ctx, node, filter)
		for _, t := range tasks {
			if !t.runs() && t.isWithin(leftDiskTime) {
				err = cmp.Or(err, p.readDestruction(ctx, node, t.UPID, time.Unix(t.EndTime, 0)))
			}
		}
		return slices.ContainsFunc(tasks, task.runs), err
	})
	return len(errs) == 0 && !slices.Contains(slices.Collect(maps.Values(running)), true)
}

// leftDisks returns the problems of recent deletions. The caller holds the mutex.
func (p *platform) leftDisks() (problems []string) {
	for _, d := range p.destroyed {
		if time.Since(d.end) <= leftDiskTime {
			problems = append(problems, d.problems...)
		}
	}
	slices.Sort(problems)
	return slices.Compact(problems)
}
