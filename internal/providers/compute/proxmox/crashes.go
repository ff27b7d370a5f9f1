package proxmox

import (
	"context"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/asctl/as/internal/providers"
)

// hasCrashed reports whether an overview shows the guest as halted by an error. Proxmox ends its QEMU after a backup.
func (r resource) hasCrashed() bool {
	return slices.Contains([]string{"io-error", "internal-error", "guest-panicked"}, r.Status)
}

// explainOwnEnd tells a power-off from a crash, neither of which has a task. A crash that leaves no trace counts as a power-off.
func (p *platform) explainOwnEnd(ctx context.Context, v *vm) error {
	s := &v.server
	if seen := p.lastSighting(v.VMID); seen.hasCrashed() {
		s.Message = "it is off, and was last seen halted (" + seen.Status + ")"
		return nil
	}
	wasKilled, err := p.wasKilledForMemory(ctx, *v)
	isTemporary := hasClass(err, providers.Throttled, providers.Unauthorized) || ctx.Err() != nil
	switch {
	case says(err, "Sys.Syslog"):
		s.Message = "it is off, and the API token needs the right Sys.Syslog to tell a power-off from a crash"
	case err != nil && isTemporary:
		return err
	case err != nil: // a broken journal must not keep the machine from being replaced
		s.Interrupted = true
		s.Message = fmt.Sprintf("it is off, and the journal of Proxmox node %s cannot be read: %s", v.Node, err)
	case wasKilled:
		s.Message = "Proxmox node " + v.Node + " ran out of memory, and has ended its QEMU"
	default:
		s.PoweredOff = true
		s.Message = "it was powered off"
	}
	return nil
}

// wasKilledForMemory reads what systemd has logged about the scope of the machine's QEMU since its last start.
func (p *platform) wasKilledForMemory(ctx context.Context, v vm) (wasKilled bool, err error) {
	ctx, cancel := context.WithTimeout(ctx, nodeTimeout/2)
	defer cancel()
	since := v.mark.Created.Add(p.api.clock.lead()).AddDate(0, 0, -1) // the node reads it in its own time zone
	filter := url.Values{"service": {fmt.Sprint(v.VMID, ".scope")}, "since": {since.Format(time.DateOnly)}, "limit": {"5000"}}
	var lines []struct{ T string }
	err = p.api.get(ctx, "/nodes/"+v.Node+"/syslog?"+filter.Encode(), &lines)
	for _, line := range lines {
		switch {
		case strings.Contains(line.T, "systemd[1]: Started "):
			wasKilled = false
		case strings.Contains(line.T, "result 'oom-kill'"), strings.Contains(line.T, "OOM killer"):
			wasKilled = true
		}
	}
	return wasKilled, err
}
