package upkeep

import (
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/storage"
	"github.com/asctl/as/internal/core/lifecycle"
	"github.com/asctl/as/internal/fsm"
)

// loneRentalTimeout is how long a provider's only host may be silent if it is rented. No other host can show that the
// network works, and it is paid for meanwhile.
const loneRentalTimeout = 15 * time.Minute

// RebootTimeout is how long a host that is drained for a reboot may at least be silent. It is bounded, because the host
// may not come back, or its owner may forget to end the drain.
const RebootTimeout = 30 * time.Minute

// IsRebooting reports whether the host is silent after a drain for a reboot, and that silence has not been judged yet.
func IsRebooting(h *autoscaling.Host) bool {
	isJudged := h.LostSince != 0 || h.Doubt != "" || h.StoreChanged
	return h.Drain != nil && h.Drain.ForReboot && h.IsSilent() && !isJudged
}

// Silence is what the leader knows about a host that it does not reach, besides the state.
type Silence struct {
	LostAfter  time.Duration
	ReachedBy  string // a node that has reached the engine within LostAfter
	Unanswered string // a node that runs, but cannot say whether it reaches the engine
}

// lossVerdict says what follows from the silence of a host.
type lossVerdict struct {
	Doubt     note.Note // why the host may not be lost; "": it is
	Confirmed bool      // it is lost, and a health check agrees
}

// HostLossDue reports whether LoseHost has something to write: the host has not responded for the time after which it
// counts as lost, or a health check confirms its loss only now.
func HostLossDue(r fsm.Reader, platform assess.Platform, h *autoscaling.Host, now autoscaling.Time, s Silence) bool {
	if h == nil || h.Missing || h.UnreachableSince == 0 || now < h.UnreachableSince.Add(s.LostAfter) {
		return false
	}
	if IsRebooting(h) && now < h.UnreachableSince.Add(RebootTimeout) {
		return false
	}
	if h.LostSince != 0 {
		return h.Unconfirmed && judgeLoss(r, platform, h, now, s).Confirmed
	}
	doubt := judgeLoss(r, platform, h, now, s).Doubt
	return doubt == "" || doubt != h.Doubt
}

// LoseHost records that the host is lost, or why that is doubtful. The passes over the groups then
// replace its instances.
func LoseHost(tx *fsm.Tx, platform assess.Platform, provider, id string, s Silence) {
	was := tx.Host(provider, id)
	if !HostLossDue(tx.Reader, platform, was, tx.Now(), s) {
		return
	}
	h := *was
	h.UpdateTime = tx.Now()
	switch v := judgeLoss(tx.Reader, platform, was, tx.Now(), s); {
	case v.Doubt != "":
		h.Doubt = v.Doubt
	case v.Confirmed:
		h.Lose(tx.Now())
		lifecycle.EmitHost(tx, &h, note.HostGivenUp(h.ID, h.UnreachableSince))
	default:
		h.PresumeLost(tx.Now())
		lifecycle.EmitHost(tx, &h, note.HostPresumedLost(h.ID, h.UnreachableSince))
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

// judgeLoss weighs what speaks for and against the loss of a silent host.
//
// A silent engine is no dead host: its machines may go on, or only the leader's way to it is broken. So any sign of
// life outweighs the silence. Without a health check that confirms the loss, all nodes that run have to agree.
func judgeLoss(r fsm.Reader, platform assess.Platform, h *autoscaling.Host, now autoscaling.Time,
	s Silence) lossVerdict {
	if s.ReachedBy != "" {
		return lossVerdict{Doubt: note.NodeReachesHost(s.ReachedBy)}
	}
	if doubt := doubtNetwork(r, h, now, s.LostAfter); doubt != "" {
		return lossVerdict{Doubt: doubt}
	}
	healthy, unhealthy := countChecked(r, platform, h)
	awaitsData := h.StoreChanged && !h.IsBought() // its engine responds, and its owner may bring the data back
	switch {
	case healthy > 0:
		return lossVerdict{Doubt: note.EngineDown(healthy)}
	case unhealthy > 0:
		return lossVerdict{Confirmed: true}
	case awaitsData:
		return lossVerdict{Doubt: note.NoWitness()}
	case s.Unanswered != "":
		return lossVerdict{Doubt: note.NodeHasNotSaid(s.Unanswered)}
	}
	return lossVerdict{}
}

// doubtNetwork returns why the network is more likely broken than the host, or "": most hosts are silent, or another
// one fell silent at about the same time.
func doubtNetwork(r fsm.Reader, h *autoscaling.Host, now autoscaling.Time, after time.Duration) note.Note {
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
		if other.ID != h.ID && apart < after {
			together = true
		}
	}
	isLoneRental := hosts == 1 && h.IsBought()
	if isLoneRental && now.Sub(h.UnreachableSince) >= loneRentalTimeout {
		return ""
	}
	if 2*silent > hosts || together {
		return note.HostsSilent(silent, hosts)
	}
	return ""
}

// countChecked counts the instances on the host that pass their health checks, and those that fail them.
func countChecked(r fsm.Reader, platform assess.Platform, h *autoscaling.Host) (healthy, unhealthy int) {
	for i := range r.InstancesOnHost(h.Provider, h.ID) {
		switch is, known := checkedHealth(platform, r.Group(i.Group), i); {
		case known && is:
			healthy++
		case known:
			unhealthy++
		}
	}
	return healthy, unhealthy
}

// checkedHealth returns what the checks of balancers and of the service itself find about an
// instance in service, if one checks it.
func checkedHealth(platform assess.Platform, g *autoscaling.Group, i *autoscaling.Instance) (healthy, known bool) {
	if i.State != autoscaling.InService {
		return false, false
	}
	for _, b := range i.Balancers {
		if b.State == autoscaling.AttachmentActive && b.Checked && platform.Pool(b.Provider, b.Pool).HasHealthCheck {
			healthy, known = healthy || b.Healthy, true
		}
	}
	if assess.Probes(g.For(i)) && i.ProbeChecked {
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
	return !storage.FollowsHost(r, s[hostKey{i.Provider, i.Host}], i)
}

// PassesCheck reports whether a pool or the probe finds the instance healthy. That shows its machine running, whatever
// its provider can see. A machine that has ended is no longer checked, so its last result says nothing.
func PassesCheck(r fsm.Reader, platform assess.Platform, i *autoscaling.Instance) bool {
	g := r.Group(i.Group)
	if g == nil || !i.MachineRunning {
		return false
	}
	isHealthy, _ := checkedHealth(platform, g, i)
	return isHealthy
}
