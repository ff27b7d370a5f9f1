package fsm

import (
	"iter"
	"slices"
	"strings"

	"github.com/asctl/as/internal/autoscaling"
)

var hosts = flat(
	func(st *state) *table[string, *autoscaling.Host] { return &st.hosts },
	func(h *autoscaling.Host) key { return key{a: h.Provider, b: h.ID} },
)

// hostShare is what the live instances of a group take of one host, never nothing.
type hostShare struct {
	provider, host string
	taken          autoscaling.Resources
	leaving        int64 // instances
}

func shareOf(i *autoscaling.Instance) hostShare {
	if i == nil || i.Taken() == (autoscaling.Resources{}) {
		return hostShare{}
	}
	share := hostShare{provider: i.Provider, host: i.Host, taken: i.Taken()}
	if i.State.LeavingForGood() {
		share.leaving = 1
	}
	return share
}

// countOnHosts keeps what the instances take of their hosts when next replaces the record
// was; either may be nil. Nearly every change of an instance leaves that as it is.
func (st *state) countOnHosts(s *shard, was, next *autoscaling.Instance) {
	before, after := shareOf(was), shareOf(next)
	if before == after {
		return
	}
	for _, change := range []struct {
		share hostShare
		by    int64
	}{{before, -1}, {after, 1}} {
		if change.share.host != "" {
			s.useHost(change.share, change.by)
			st.useHost(change.share, change.by)
		}
	}
}

func (s *shard) useHost(h hostShare, by int64) {
	at, found := slices.BinarySearchFunc(s.hosts, h, compareHosts)
	if !found {
		s.hosts = slices.Insert(s.hosts, at, hostShare{provider: h.provider, host: h.host})
	}
	s.hosts[at].leaving += by * h.leaving
	if s.hosts[at].taken = s.hosts[at].taken.Plus(h.taken, by); s.hosts[at].taken == (autoscaling.Resources{}) {
		s.hosts = slices.Delete(s.hosts, at, at+1)
	}
}

func compareHosts(a, b hostShare) int {
	if c := strings.Compare(a.provider, b.provider); c != 0 {
		return c
	}
	return strings.Compare(a.host, b.host)
}

func (st *state) useHost(h hostShare, by int64) {
	id := name(h.provider, h.host)
	if h.leaving > 0 {
		if n, _ := st.hostExits.get(id); n+by*h.leaving == 0 {
			st.hostExits.delete(st.mutable, id)
		} else {
			edit(&st.hostExits, st.mutable).set(id, n+by*h.leaving)
		}
	}
	taken, _ := st.hostUse.get(id)
	if taken = taken.Plus(h.taken, by); taken == (autoscaling.Resources{}) {
		st.hostUse.delete(st.mutable, id)
		return
	}
	edit(&st.hostUse, st.mutable).set(id, taken)
}

// Host returns a host, or nil.
func (r Reader) Host(provider, id string) *autoscaling.Host {
	h, _ := r.st.hosts.get(name(provider, id))
	return h
}

// Hosts returns the hosts of a provider by id, or all of them by provider and id if the
// provider is empty.
func (r Reader) Hosts(provider string) iter.Seq[*autoscaling.Host] {
	return values(withPrefix(&r.st.hosts, r.st.mutable, prefix(provider)))
}

// TakesHosts reports whether callers add hosts to the provider, so that it has no capacity without any.
func (r Reader) TakesHosts(provider string) bool {
	s := r.ProviderStore(provider)
	return s != nil && s.TakesHosts
}

// MeasuresMemory reports whether the groups of the provider get a measured need.
func (r Reader) MeasuresMemory(provider string) bool {
	s := r.ProviderStore(provider)
	return s != nil && s.MeasuresMemory
}

// HostUse returns what live instances take of a host: all of them with the jobs, and those of the group.
func (r Reader) HostUse(group autoscaling.UID, provider, id string) (all, own autoscaling.Resources) {
	all, _ = r.st.hostUse.get(name(provider, id))
	shares := r.shard(group).hosts
	if at, found := slices.BinarySearchFunc(shares, hostShare{provider: provider, host: id}, compareHosts); found {
		own = shares[at].taken
		for _, j := range r.shard(group).jobsOnHost(r.st.mutable, provider, id) {
			own = own.Plus(j.Taken(), -1)
		}
	}
	return all, own
}

// StayingOnHost returns how many live instances of a host are not being terminated.
func (r Reader) StayingOnHost(provider, id string) int64 {
	all, _ := r.st.hostUse.get(name(provider, id))
	leaving, _ := r.st.hostExits.get(name(provider, id))
	return all.Instances - leaving
}

// HostsOfGroup returns the hosts with live instances of the group, by provider and id.
func (r Reader) HostsOfGroup(group autoscaling.UID) iter.Seq[*autoscaling.Host] {
	return func(yield func(*autoscaling.Host) bool) {
		for _, share := range r.shard(group).hosts {
			if h := r.Host(share.provider, share.host); h != nil && !yield(h) {
				return
			}
		}
	}
}

// InstancesOnHost returns the live instances on a host, by group and id.
func (r Reader) InstancesOnHost(provider, id string) iter.Seq[*autoscaling.Instance] {
	return func(yield func(*autoscaling.Instance) bool) {
		for g := range r.LiveGroups() {
			if _, own := r.HostUse(g.UID, provider, id); own == (autoscaling.Resources{}) {
				continue
			}
			for i := range r.Instances(g.UID) {
				if i.Host == id && i.Provider == provider && !yield(i) {
					return
				}
			}
		}
	}
}

func (tx *Tx) PutHost(h *autoscaling.Host) { tx.put(kindHost, h) }

// DeleteHost deletes a host with its use of memory.
func (tx *Tx) DeleteHost(provider, id string) {
	tx.deleteHostMemory(provider, id)
	tx.delete(kindHost, key{a: provider, b: id})
}

// HostGroup returns the group whose instances are hosts of the provider, or nil.
func (r Reader) HostGroup(provider string) *autoscaling.Group {
	if c := r.Cluster(); c != nil && len(c.HostGroups) > 0 {
		if g := r.Group(autoscaling.UID(c.HostGroups[provider])); g != nil && g.State != autoscaling.GroupDeleted {
			return g
		}
	}
	return nil
}
