package proxmox

import (
	"context"
	"slices"
)

// A shutdown is the only signal that a guest gets. It has to arrive, and the guest must be able to take its time.

// vendorData lifts the limit of 30 minutes that systemd has on a shutdown, after which it cuts every task. The limits of
// the units and of AS remain. cloud-init runs it before the user data's script or runcmd, but after its bootcmd.
const vendorData = `#!/bin/sh
[ -d /run/systemd/system ] || exit 0
mkdir -p /etc/systemd/system/poweroff.target.d
printf '[Unit]\nJobTimeoutSec=infinity\n' >/etc/systemd/system/poweroff.target.d/00-as.conf
systemctl daemon-reload
`

// releasesWithoutFallback may send the shutdown of a machine with the option agent to its agent alone, even if none runs.
var releasesWithoutFallback = []string{"8.2", "8.3"}

// mayMissShutdown reports whether the machine's option agent can keep a shutdown from its guest.
func (p *platform) mayMissShutdown(ctx context.Context, v vm) (bool, error) {
	if v.config["agent"] == "" {
		return false, nil
	}
	var node struct{ Release string }
	err := p.api.get(ctx, "/nodes/"+v.Node+"/version", &node)
	return slices.Contains(releasesWithoutFallback, node.Release), err
}
