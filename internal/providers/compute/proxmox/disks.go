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

	"github.com/asctl/as/internal/providers"
)

var diskKey = regexp.MustCompile(`^(ide|sata|scsi|virtio|efidisk|tpmstate|unused)\d+$`)

// deleteDisks returns an error while a stopped machine keeps a disk. The deletion of the machine would succeed without
// that of its disks, which the token could then neither see nor delete. Proxmox only detaches the disks of other machines.
func (p *platform) deleteDisks(ctx context.Context, v vm) error {
	if v.Lock == "suspended" { // it can be deleted only as a whole
		return nil
	}
	var current vmConfig // v lacks the disks whose deletion has failed, since that is pending
	if err := p.api.get(ctx, v.path()+"/config?current=1", &current); err != nil {
		return err
	}
	disks := slices.DeleteFunc(slices.Sorted(maps.Keys(current)), func(key string) bool {
		return !diskKey.MatchString(key) || current.property(key, "media") == "cdrom"
	})
	if len(disks) == 0 {
		return nil
	}
	values := url.Values{"delete": {strings.Join(disks, ",")}, "force": {"1"}, "digest": {string(v.config["digest"])}}
	err := p.api.run(ctx, form(http.MethodPost, v.path()+"/config", values))
	goesWithMachine := hasClass(err, providers.Unauthorized) || says(err, "(snapshot?)")
	if err == nil || goesWithMachine {
		return nil
	}
	return fmt.Errorf("VM %d waits for the deletion of its disks (`qm destroy %[1]d` gives them up): %w", v.VMID, err)
}
