package explain

import (
	"fmt"

	"github.com/asctl/as/internal/autoscaling"
)

// publicHost adds a host that publishes the ports of containers on a public address.
func (f *finder) publicHost(h *autoscaling.Host) {
	if !h.IsPublic() {
		return
	}
	origin := "that is its address in the provider's settings"
	switch {
	case h.IsBought():
		origin = "it was rented with hostGroup.allowPublicAddress"
	case h.IsAdded():
		origin = "it was added with --allow-public-address"
	}
	name := h.Provider + "/" + h.ID
	f.add(Finding{
		Kind: KindPublicAddress, Severity: Warning, Resource: autoscaling.HostResource(h.Provider, h.ID),
		Problem: fmt.Sprintf("host %s publishes the ports of containers on the public address %s", name, h.Address()),
		Cause:   origin + ", and published ports bypass ufw",
		Next:    "anyone can reach the containers, unless a firewall in front of the host prevents it",
		Command: asctl("default", "host", "describe", name),
	})
}
