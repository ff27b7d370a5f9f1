package reports

import (
	"cmp"
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/lifecycle"
	"github.com/asctl/as/internal/fsm"
)

// RecordHosts records the hosts that a provider has. Those that it has just listed come with
// their stores and capacities, those that do not respond with the problem. A host that the
// provider no longer reports is kept, and takes no new instances.
func RecordHosts(tx *fsm.Tx, provider string, hosts []autoscaling.Host) {
	for _, h := range ChangedHosts(tx.Reader, provider, hosts, tx.Now()) {
		was := tx.Host(provider, h.ID)
		h.UpdateTime = tx.Now()
		if h.Problem != "" && h.UnreachableSince == 0 {
			h.UnreachableSince = tx.Now()
			lifecycle.EmitHost(tx, &h, note.HostUnreachable(h.ID, h.Problem))
		}
		if was != nil && was.IsSilent() && h.StoreChanged && !was.StoreChanged {
			lifecycle.EmitHost(tx, &h, h.Problem)
		}
		if was != nil && was.IsSilent() && !h.IsSilent() {
			lifecycle.EmitHost(tx, &h, note.HostResponds(h.ID))
		}
		tx.PutHost(&h)
		if was == nil && len(hosts) == 1 {
			placeOnOnlyHost(tx, &h)
		}
	}
}

// placeOnOnlyHost records where the instances are that were launched before the provider had hosts.
// If it was never listed without hosts, it has no machines yet, and lifecycle.AssignHost places the launches,
// unless the host is unreachable: only an instance that has a host is freed when that host is fenced.
func placeOnOnlyHost(tx *fsm.Tx, h *autoscaling.Host) {
	store := tx.ProviderStore(h.Provider)
	all := store != nil && store.Store != "" || h.Problem != ""
	var placed []autoscaling.Instance
	for g := range tx.LiveGroups() {
		for i := range tx.InstancesAndJobs(g.UID) {
			if i.Provider == h.Provider && i.Host == "" && (all || !assess.AwaitsMachine(i)) {
				placed = append(placed, *i)
			}
		}
	}
	for n := range placed {
		placed[n].Host = h.ID
		lifecycle.RecordVolumes(tx, tx.Group(placed[n].Group), &placed[n])
		lifecycle.PutInstance(tx, &placed[n])
	}
}

// ChangedHosts returns the records that the provider's hosts need. While a host has
// instances it keeps its zone: theirs is recorded, and they cannot move.
func ChangedHosts(r fsm.Reader, provider string, hosts []autoscaling.Host, now autoscaling.Time) (changed []autoscaling.Host) {
	for _, h := range hosts {
		if h.IsAdded() {
			h.ListedAddress = ""
		}
		was := r.Host(provider, h.ID)
		if isOutdated(&h, was) {
			continue
		}
		if was == nil {
			if h.Store != "" || h.Problem != "" { // else nothing is known about it yet
				changed = append(changed, h)
			}
			continue
		}
		next := *was
		next.Missing = false
		switch {
		case h.Store != "":
			next.Store, next.Capacity, next.Unlimited = h.Store, h.Capacity, h.Unlimited
			next.Networks, next.SharedAddress = h.Networks, h.SharedAddress
			next.Architecture = cmp.Or(h.Architecture, was.Architecture)
			next.ListedAddress = h.ListedAddress
			next.Respond(now)
			if was.IsBought() {
				next.Capacity = was.Capacity // the one that it was rented for
				next.Capacity.MemoryMiB = min(was.Capacity.MemoryMiB, cmp.Or(h.Capacity.MemoryMiB, was.Capacity.MemoryMiB))
			}
		case h.Problem != "" && was.IsAdded(): // one that was installed anew is first silent, and then has another key
			next.Problem, next.StoreChanged = h.Problem, h.StoreChanged
		case h.Problem != "" && (!was.IsSilent() || h.StoreChanged != was.StoreChanged):
			next.Problem, next.StoreChanged = h.Problem, h.StoreChanged
		}
		if taken, _ := r.HostUse("", provider, h.ID); taken == (autoscaling.Resources{}) && !was.IsAdded() {
			next.Zone = h.Zone
		}
		if next != *was {
			changed = append(changed, next)
		}
	}
	for was := range r.Hosts(provider) {
		if was.IsAdded() && r.TakesHosts(provider) {
			continue // it may be newer than the report
		}
		if !was.Missing && !slices.ContainsFunc(hosts, func(h autoscaling.Host) bool { return h.ID == was.ID }) {
			next := *was
			next.Missing = true
			changed = append(changed, next)
		}
	}
	return changed
}

// isOutdated reports whether a caller has added, replaced or removed the host since the provider reported it.
func isOutdated(reported, recorded *autoscaling.Host) bool {
	if recorded == nil {
		return reported.IsAdded()
	}
	isGone := recorded.Bought.Leaving && recorded.Fenced
	return isGone || reported.Added != recorded.Added
}

// RecordTakesHosts records whether callers add hosts to the provider.
func RecordTakesHosts(tx *fsm.Tx, provider string, takes bool) {
	s := autoscaling.ProviderStore{Provider: provider, Time: tx.Now()}
	if was := tx.ProviderStore(provider); was != nil {
		s = *was
	}
	s.TakesHosts = takes
	tx.PutProviderStore(&s)
}

// RecordOtherAddresses records the further addresses of the host's interfaces.
func RecordOtherAddresses(tx *fsm.Tx, provider, host, addresses string) {
	was := tx.Host(provider, host)
	if was == nil {
		return
	}
	h := *was
	h.OtherAddresses = addresses
	tx.PutHost(&h)
}

// RecordHostBroken keeps launches away from a host that can create no machine.
func RecordHostBroken(tx *fsm.Tx, provider, host string, reason note.Note) {
	was := tx.Host(provider, host)
	if was == nil || was.IsBroken() {
		return
	}
	h := *was
	h.LaunchFailures, h.LaunchError = autoscaling.DegradedAfter, note.HostBroken(h.ID, reason)
	tx.PutHost(&h)
	lifecycle.EmitHost(tx, &h, h.LaunchError)
}

// RecordHostRepaired records that a broken host has passed its provider's check.
func RecordHostRepaired(tx *fsm.Tx, provider, host string) {
	if was := tx.Host(provider, host); was.IsBroken() {
		h := *was
		h.OpenSince = tx.Now()
		lifecycle.RecoverHost(tx, &h)
	}
}
