package upkeep

import (
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/lifecycle"
)

// HostLossDue reports whether LoseHost has something to write: the host has not responded for the
// time after which it counts as lost.
func HostLossDue(r fsm.Reader, platform lifecycle.Platform, h *autoscaling.Host, now autoscaling.Time, after time.Duration) bool {
	if h == nil || h.Missing || h.UnreachableSince == 0 || h.LostSince != 0 || now < h.UnreachableSince.Add(after) {
		return false
	}
	doubt := doubtLoss(r, platform, h, after)
	return doubt == "" || doubt != h.Doubt
}

// LoseHost records that the host is lost, or why that is doubtful. The passes over the groups then
// replace its instances.
func LoseHost(tx *fsm.Tx, platform lifecycle.Platform, provider, id string, after time.Duration) {
	was := tx.Host(provider, id)
	if !HostLossDue(tx.Reader, platform, was, tx.Now(), after) {
		return
	}
	h := *was
	h.UpdateTime = tx.Now()
	if h.Doubt = doubtLoss(tx.Reader, platform, was, after); h.Doubt == "" {
		h.Lose(tx.Now())
		lifecycle.EmitHost(tx, &h, note.HostGivenUp(h.ID, h.UnreachableSince))
	}
	tx.PutHost(&h)
}

// RecordFenced records that the provider has made sure that no machine runs on a lost host.
func RecordFenced(tx *fsm.Tx, provider, id string) {
	was := tx.Host(provider, id)
	if was == nil || was.LostSince == 0 || was.Fenced {
		return // it responds
	}
	h := *was
	h.Fence(tx.Now())
	h.UpdateTime = tx.Now()
	tx.PutHost(&h)
	lifecycle.EmitHost(tx, &h, note.HostFenced(provider, id))
}

// doubtLoss returns why the silent host may not be lost; "": it is.
//
// If many hosts are silent, the network is more likely broken than the hosts. A silent engine is no
// dead host either: its machines may go on. So the health checks of the instances have to agree.
func doubtLoss(r fsm.Reader, platform lifecycle.Platform, h *autoscaling.Host, after time.Duration) note.Note {
	hosts, silent, together := 0, 0, false
	for other := range r.Hosts(h.Provider) {
		if other.Missing {
			continue
		}
		hosts++
		if !other.IsSilent() {
			continue
		}
		silent++
		apart := other.UnreachableSince.Sub(h.UnreachableSince).Abs()
		together = together || other.ID != h.ID && apart < after
	}
	if 2*silent > hosts || together {
		return note.HostsSilent(silent, hosts)
	}
	healthy, unhealthy := 0, 0
	for i := range r.InstancesOnHost(h.Provider, h.ID) {
		switch is, known := checkedHealth(platform, r.Group(i.Group), i); {
		case known && is:
			healthy++
		case known:
			unhealthy++
		}
	}
	switch {
	case healthy > 0:
		return note.EngineDown(healthy)
	case unhealthy == 0:
		return note.NoWitness()
	}
	return ""
}

// checkedHealth returns what the checks of balancers and of the service itself find about an
// instance in service, if one checks it.
func checkedHealth(platform lifecycle.Platform, g *autoscaling.Group, i *autoscaling.Instance) (healthy, known bool) {
	if i.State != autoscaling.InService {
		return false, false
	}
	for _, b := range i.Balancers {
		if b.State == autoscaling.AttachmentActive && b.Checked && platform.Pool(b.Provider, b.Pool).HasHealthCheck {
			healthy, known = healthy || b.Healthy, true
		}
	}
	if lifecycle.Probes(g.For(i)) && i.ProbeChecked {
		healthy, known = healthy || i.ProbeHealthy, true
	}
	return healthy, known
}

// SilentHosts are the hosts of a group's instances that do not respond; nil: all do.
type SilentHosts map[hostKey]*autoscaling.Host

// SilentHostsOf returns the silent hosts of the group.
func SilentHostsOf(r fsm.Reader, group autoscaling.UID) (found SilentHosts) {
	for h := range r.HostsOfGroup(group) {
		if h.IsSilent() {
			if found == nil {
				found = SilentHosts{}
			}
			found[hostKey{h.Provider, h.ID}] = h
		}
	}
	return found
}

// Due reports whether lifecycle.FollowHost has something to write about the instance.
func (s SilentHosts) Due(r fsm.Reader, i *autoscaling.Instance) bool {
	if s == nil {
		return i.HostLost
	}
	return !lifecycle.FollowsHost(r, s[hostKey{i.Provider, i.Host}], i)
}
