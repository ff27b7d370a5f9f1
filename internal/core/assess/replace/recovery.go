package replace

import (
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/storage"
	"github.com/asctl/as/internal/core/disruption"
	"github.com/asctl/as/internal/fsm"
)

// A lost host may have had instances of hundreds of groups. If all of them were made again at once, the remaining hosts
// would be overloaded, and groups that still serve would delay those that do not.

const (
	// maxRecoveries is how many replacements start on a host at a time while instances of lost hosts are replaced.
	maxRecoveries = 2
	// headStart is how long after the loss of a host groups that serve wait for those that do not. It is
	// bounded, because some of these may never find room.
	headStart = 2 * time.Minute
)

// Recovery is how far the replacement of instances of a provider's lost hosts is.
type Recovery struct {
	starting map[string]int64 // replacements, by host
	// Yields is set if the group that asks still serves, and another one does not.
	Yields bool
}

// RecoveryOf looks at all groups for one that has instances on lost hosts.
func RecoveryOf(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time) Recovery {
	found, provider := Recovery{starting: map[string]int64{}}, assess.ProviderOf(r, g)
	asks := !isStranded(r, g, provider, now)
	for other := range r.LiveGroups() {
		c := r.Counts(other.UID)
		if c.Replacing > 0 {
			for i := range r.ReplacingInstances(other.UID) {
				if i.Provider == provider {
					found.starting[i.Host]++
				}
			}
		}
		found.Yields = found.Yields || asks && isStranded(r, other, provider, now)
	}
	return found
}

// isStranded reports whether a host of the provider was lost lately, none of the group's instances serves any more, and
// not all of them are being replaced.
func isStranded(r fsm.Reader, g *autoscaling.Group, provider string, now autoscaling.Time) bool {
	lost, lately := int32(0), false
	for i := range r.Instances(g.UID) {
		if i.State != autoscaling.InService {
			continue
		}
		h := r.Host(i.Provider, i.Host)
		if !i.HostLost && !storage.IsGivenUp(r, h, i) { // the group's next pass records the loss
			return false
		}
		lost++
		lately = lately || h != nil && i.Provider == provider && now < h.LostSince.Add(headStart)
	}
	if !lately || lost <= r.Counts(g.UID).Replacing {
		return false
	}
	p, _ := NewReplacementPlanner(r, g, now, disruption.Health)
	return p != nil && p.HasRoomOnHosts()
}

// Room returns how many more replacements may start on the host.
func (p Recovery) Room(host string) int64 { return maxRecoveries - p.starting[host] }
