package plan

import (
	"maps"
	"slices"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/text"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
)

// Inventory compares the listings of a compute provider's hosts with the state. It remembers the
// last comparison and looks only at groups whose instances or machines have changed since, and at
// those that did not agree.
type Inventory struct {
	Provider string
	// Lag is for how long a machine that exists may be missing from listings.
	Lag time.Duration
	// Doubts makes Compare report no machine as lost; see Suspects.
	Doubts bool
	// Missing has the beginning of the first listing in which an instance's machine was missing.
	Missing map[autoscaling.InstanceID]time.Duration

	hosts  map[string]*hostMachines
	places map[autoscaling.InstanceID]place
	state  fsm.View // the machines were compared with it
	// agreeing has the groups whose instances need nothing from the listings, with the number of
	// their machines in them.
	agreeing map[autoscaling.UID]int
	unknown  []providers.Machine // the strangers among the machines
	suspects []Suspect
}

// hostMachines are the machines of a host as it listed them last.
type hostMachines struct {
	id       string
	machines []providers.Machine
}

// place is where a machine is listed.
type place struct {
	host *hostMachines
	n    int
}

func (p place) machine() *providers.Machine {
	if p.host == nil || p.n >= len(p.host.machines) {
		return nil
	}
	return &p.host.machines[p.n]
}

// Listing has the machines of a compute provider's hosts.
type Listing struct {
	// Hosts are those that were listed since the last comparison. What is known of the machines
	// of the others stays as it is.
	Hosts []HostListing
	// Whole is whether Hosts has all hosts of the provider.
	Whole bool
	Now   fsm.View // the newest state
}

// HostListing has the machines of one host. A provider without hosts has one without an id.
type HostListing struct {
	Host     string
	Machines []providers.Machine
	// Before is the state from before the listing began: only machines of instances in it can
	// count as missing.
	Before fsm.View
	// Began is when the listing began, on any monotonic clock.
	Began time.Duration
}

// Covering returns the listing that would have the machine of an instance on the host, or nil if
// the host was not listed. The machine of an instance without a host may be on any. Without
// hosts, the provider lists the machines of former ones, too.
func (l *Listing) Covering(host string) *HostListing {
	var oldest *HostListing
	for n := range l.Hosts {
		h := &l.Hosts[n]
		if h.Host == host || h.Host == "" {
			return h
		}
		if oldest == nil || h.Began < oldest.Began {
			oldest = h
		}
	}
	if host == "" && l.Whole {
		return oldest
	}
	return nil
}

// Compare returns the facts that follow from differences between the listing and the
// state: machines that were made, started, adopted, ended or lost. Strangers are
// machines that belong to no live instance.
func (v *Inventory) Compare(l Listing) (facts []Fact, strangers []providers.Machine) {
	v.suspects = nil
	changed := v.take(&l) || l.Now != v.state
	listed, live := 0, 0
	for g := range l.Now.LiveGroups() {
		live++
		machines, agrees := v.agreeing[g.UID]
		if !agrees || !l.Now.SameInstances(v.state.Reader, g.UID) {
			var found []Fact
			machines, agrees, found = v.compareGroup(&l, g.UID)
			facts = append(facts, found...)
			if agrees {
				v.agreeing[g.UID] = machines
			} else {
				delete(v.agreeing, g.UID)
			}
		}
		listed += machines
	}
	v.state = l.Now
	v.forget(live)
	if changed {
		v.unknown = nil
		if listed < v.Len() {
			v.unknown = v.strangers()
		}
	}
	return facts, v.unknown
}

// take replaces the last listings of the hosts and reports whether any differs.
func (v *Inventory) take(l *Listing) (changed bool) {
	if v.places == nil {
		v.hosts, v.places, v.agreeing = map[string]*hostMachines{}, map[autoscaling.InstanceID]place{}, map[autoscaling.UID]int{}
	}
	if v.Missing == nil {
		v.Missing = map[autoscaling.InstanceID]time.Duration{}
	}
	for n := range l.Hosts {
		if v.takeHost(&l.Hosts[n], l.Now) {
			changed = true
		}
	}
	if len(v.places) != v.Len() {
		v.takeAll(l.Now)
	}
	return changed
}

// DropHost forgets the last listing of a host that was removed.
func (v *Inventory) DropHost(id string, now fsm.View) {
	delete(v.hosts, id)
	v.takeAll(now)
	if len(v.unknown) > 0 {
		v.unknown = v.strangers()
	}
}

// takeHost replaces the last listing of a host and reports whether they differ. Groups whose
// machines differ no longer agree.
func (v *Inventory) takeHost(l *HostListing, now fsm.View) bool {
	host := v.hosts[l.Host]
	if host == nil {
		host = &hostMachines{id: l.Host}
		v.hosts[l.Host] = host
	}
	old := host.machines
	if sameSlice(old, l.Machines) {
		return false
	}
	host.machines = l.Machines
	var changed []int
	for n := range l.Machines {
		if m := &l.Machines[n]; n >= len(old) || !sameMachine(&old[n], m) {
			changed = append(changed, n)
			id := instanceOf(m)
			was, ok := v.places[id]
			if !ok || was.host != host || was.n >= len(old) || !sameMachine(&old[was.n], m) { // else it only moved
				v.disagree(now, id)
			}
			v.put(now, id, place{host, n})
		}
	}
	for n := len(l.Machines); n < len(old); n++ {
		changed = append(changed, n)
	}
	for _, n := range changed {
		if n >= len(old) {
			continue
		}
		id := instanceOf(&old[n])
		if at := v.places[id]; at.host == host && (at.machine() == nil || instanceOf(at.machine()) != id) {
			delete(v.places, id)
			v.disagree(now, id)
		}
	}
	return len(changed) > 0
}

// takeAll finds the places anew and has all groups compared again. Two machines may have one
// instance. If one of them goes, the place of the other is not known.
func (v *Inventory) takeAll(now fsm.View) {
	clear(v.places)
	for _, id := range slices.Sorted(maps.Keys(v.hosts)) {
		host := v.hosts[id]
		for n := range host.machines {
			v.put(now, instanceOf(&host.machines[n]), place{host, n})
		}
	}
	clear(v.agreeing)
}

// put records where the instance's machine is. Of machines on several hosts, that on the host of the instance counts.
func (v *Inventory) put(now fsm.View, id autoscaling.InstanceID, p place) {
	if was, ok := v.places[id]; ok && was.host != p.host {
		if i := now.FindInstance(id); i != nil && i.Host == was.host.id {
			return
		}
	}
	v.places[id] = p
}

// disagree has the instance's group compared again.
func (v *Inventory) disagree(now fsm.View, id autoscaling.InstanceID) {
	if len(v.agreeing) == 0 {
		return
	}
	if i := now.FindInstance(id); i != nil {
		delete(v.agreeing, i.Group)
	}
}

// compareGroup compares the instances of a group with the listing. They agree if the listing
// leads to no fact about any of them, however old the state before it is. A machine that ran
// and is listed as never started counts as missing: its host has forgotten the start.
func (v *Inventory) compareGroup(l *Listing, group autoscaling.UID) (machines int, agrees bool, facts []Fact) {
	agrees = true
	for i := range l.Now.InstancesAndJobs(group) {
		if i.Provider != v.Provider {
			continue
		}
		m := v.places[i.ID].machine()
		if m != nil {
			machines++
		}
		if isMachineOf(l.Now.Reader, i, m) {
			delete(v.Missing, i.ID)
			if f := newKills(l.Now.Reader, i, m); f != nil {
				facts = append(facts, f)
			}
			if f := seen(l.Now.Reader, i, m); f != nil && (l.predatesResume(i, m) || l.predatesReturn(i)) {
				agrees = false // until a later listing
			} else if f != nil {
				facts = append(facts, f)
			} else if f, sure := l.startedByOthers(i, m); sure {
				facts = append(facts, f)
			} else if f != nil {
				agrees = false
			}
			continue
		}
		if !expected(i) {
			delete(v.Missing, i.ID)
			continue
		}
		agrees = false // until it is listed or lost
		host := l.Covering(i.Host)
		if host == nil {
			continue // it says nothing
		}
		was := host.Before.Instance(group, i.ID)
		if was != nil && expected(was) && !isMachineOf(l.Now.Reader, was, m) && v.lost(i, host.Began) {
			facts = append(facts, gone(i, true, ""))
		}
	}
	return machines, agrees && len(facts) == 0, facts
}

// lost reports whether an expected machine was missing in two listings that began at
// least Lag apart. With Doubts, it becomes a suspect instead.
func (v *Inventory) lost(i *autoscaling.Instance, began time.Duration) bool {
	id := i.ID
	since, again := v.Missing[id]
	if !again {
		v.Missing[id] = began
		return false
	}
	if began-since < v.Lag {
		return false
	}
	if v.Doubts {
		v.suspects = append(v.suspects, Suspect{i, began - since})
		return false
	}
	delete(v.Missing, id)
	return true
}

// forget drops what is remembered of groups and instances that are gone; live is the number of
// live groups.
func (v *Inventory) forget(live int) {
	if len(v.agreeing) > live {
		maps.DeleteFunc(v.agreeing, func(group autoscaling.UID, _ int) bool { return v.state.Counts(group).InstancesAndJobs() == 0 })
	}
	maps.DeleteFunc(v.Missing, func(id autoscaling.InstanceID, _ time.Duration) bool { return !isLive(v.state, id) })
}

func (v *Inventory) strangers() (found []providers.Machine) {
	for _, id := range slices.Sorted(maps.Keys(v.hosts)) {
		host := v.hosts[id]
		for n := range host.machines {
			if m := &host.machines[n]; !isLive(v.state, instanceOf(m)) {
				found = append(found, m.Clean())
			}
		}
	}
	return found
}

// Len returns the number of machines in the last listings of all hosts.
func (v *Inventory) Len() (n int) {
	for _, host := range v.hosts {
		n += len(host.machines)
	}
	return n
}

// Has reports whether the last listings have a machine of the instance.
func (v *Inventory) Has(id autoscaling.InstanceID) bool {
	_, ok := v.places[id]
	return ok
}

func isLive(v fsm.View, id autoscaling.InstanceID) bool {
	i := v.FindInstance(id)
	return i != nil && !i.State.Final()
}

func instanceOf(m *providers.Machine) autoscaling.InstanceID {
	return autoscaling.InstanceID(text.Line(m.Instance))
}

// sameSlice reports whether both are the same part of an array that never changes.
func sameSlice(a, b []providers.Machine) bool {
	return len(a) == len(b) && (len(a) == 0 || &a[0] == &b[0])
}

func sameMachine(a, b *providers.Machine) bool {
	return a.Instance == b.Instance && a.State == b.State && a.ID == b.ID && a.Cluster == b.Cluster &&
		a.Incarnation == b.Incarnation && a.Zone == b.Zone && a.Message == b.Message && a.MinUptime == b.MinUptime &&
		a.CreateTime.Equal(b.CreateTime) && slices.Equal(a.Addresses, b.Addresses) &&
		slices.Equal(a.Endpoints, b.Endpoints) && a.SharedAddress == b.SharedAddress && a.Check == b.Check &&
		a.MemoryKills.Last() == b.MemoryKills.Last() && a.InDoubt == b.InDoubt
}

// isMachineOf reports whether a listed machine, which may be nil, can be the one that the instance has had.
func isMachineOf(r fsm.Reader, i *autoscaling.Instance, m *providers.Machine) bool {
	if m == nil {
		return false
	}
	return m.State != providers.MachineCreated || !hasRun(r, i)
}
