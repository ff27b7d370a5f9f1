package proxmox

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/asctl/as/internal/providers"
)

// errorHalts are the statuses of a guest that an error has halted.
var errorHalts = []string{"io-error", "internal-error", "guest-panicked", "watchdog"}

// isHaltedByError reports whether an error has halted the guest. Proxmox ends its QEMU after a backup.
func (r resource) isHaltedByError() bool {
	return slices.Contains(errorHalts, r.guestStatus())
}

// hasCrashed reports whether the guest has ended, although its QEMU stays. After an io-error it goes on once its storage works.
func (r resource) hasCrashed() bool {
	return r.isHaltedByError() && r.guestStatus() != "io-error"
}

// explainOwnEnd tells a power-off from a crash, neither of which has a task. It is a power-off only if the journal shows that.
func (p *platform) explainOwnEnd(ctx context.Context, v *vm, start time.Time) error {
	s := &v.server
	if seen := p.lastSighting(v.VMID); seen.isHaltedByError() {
		s.Message = "it is off, and was last seen halted (" + seen.Status + ")"
		return nil
	}
	logged, err := p.loggedExit(ctx, *v, start)
	isTemporary := hasClass(err, providers.Throttled, providers.Unauthorized) || ctx.Err() != nil
	switch {
	case says(err, "Sys.Syslog"):
		s.Message = "it is off, and the API token needs the right Sys.Syslog to tell a power-off from a crash"
	case err != nil && isTemporary:
		return err
	case err != nil: // a broken journal must not keep the machine from being replaced
		s.Interrupted = true
		s.Message = fmt.Sprintf("it is off, and the journal of Proxmox node %s cannot be read: %s", v.Node, err)
	case logged == killForMemory:
		s.Message = "Proxmox node " + v.Node + " ran out of memory, and has ended its QEMU"
	case logged == terminationBySignal:
		s.Interrupted = true
		s.Message = "a signal on Proxmox node " + v.Node + " has ended its QEMU"
	case logged == crash:
		s.Message = "its QEMU has crashed or was killed; see the journal of Proxmox node " + v.Node
	case logged == unloggedExit:
		s.Message = "it is off, and the journal of Proxmox node " + v.Node + " shows no power-off: " +
			"it must keep the level info, net0 must stay on its bridge, and net0 on Open vSwitch needs firewall=1"
	default:
		s.PoweredOff = true
		s.Message = "it was powered off"
	}
	return nil
}
