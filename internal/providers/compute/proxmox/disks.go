package proxmox

import (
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
	if err := p.api.await(ctx, id); err != nil {
		return err
	}
	var lines []struct{ T string }
	err := p.api.get(ctx, taskPath(id)+"/log?limit=1000", &lines)
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, line := range lines {
		if found := leftDisk.FindStringSubmatch(line.T); found != nil {
			p.leftDisks[fmt.Sprintf(phrase.DiskIsLeft, v.Node, found[1])] = time.Now()
		}
	}
	return err
}
