package autoscaling

import (
	"strconv"
	"time"

	"github.com/asctl/as/internal/autoscaling/note"
)

// Host is a machine of a compute provider on which the machines of instances run. The
// provider reports its zone and capacity. Providers without hosts have no such records:
// they choose the places themselves.
type Host struct {
	Provider string    `cbor:"1,keyasint,omitempty"`
	ID       string    `cbor:"2,keyasint,omitempty"`
	Zone     string    `cbor:"3,keyasint,omitempty"` // empty: in every zone
	Capacity Resources `cbor:"4,keyasint,omitempty"`
	// Missing is set while the provider no longer reports the host.
	Missing    bool `cbor:"5,keyasint,omitempty"`
	UpdateTime Time `cbor:"6,keyasint,omitempty" time:"history"`
	// Cordoned keeps new instances away.
	Cordoned bool `cbor:"7,keyasint,omitempty"`
	// Drain is set while the instances of the host are replaced on others.
	Drain *HostDrain `cbor:"8,keyasint,omitempty"`
	// Store is where the host keeps its machines. A listing from another one does not show
	// whether our machines exist. It is empty before the first listing.
	Store string `cbor:"9,keyasint,omitempty"`

	// UnreachableSince is since when the host does not respond; 0: it does. What runs there is
	// unknown. Problem is why it did not respond at first, or how its store has changed since.
	UnreachableSince Time      `cbor:"10,keyasint,omitempty" time:"since"`
	Problem          note.Note `cbor:"11,keyasint,omitempty"`
	// Doubt is why the service does not take the host for lost, although it has not responded
	// for long enough.
	Doubt note.Note `cbor:"12,keyasint,omitempty"`
	// LostSince is since when the host counts as lost: its instances are replaced on others.
	LostSince Time `cbor:"13,keyasint,omitempty" time:"since"`
	// Fenced is set if a caller said that no machine of a lost host runs any more.
	Fenced bool `cbor:"14,keyasint,omitempty"`
	// Unconfirmed is set if the host is lost by its silence alone: neither a health check nor a caller has confirmed
	// it. Groups to which a second instance might do harm wait for that.
	Unconfirmed bool `cbor:"25,keyasint,omitempty"`
	// LostBefore is when the host was lost the last time before it responded again.
	LostBefore Time `cbor:"15,keyasint,omitempty" time:"since"`
	// Settings are what callers set; nil: nothing. A change makes new ones.
	Settings *HostSettings `cbor:"16,keyasint,omitempty"`

	// LaunchFailures are the launches in a row that failed on the host, although their
	// configurations serve elsewhere. LaunchError is the last error.
	LaunchFailures int32     `cbor:"17,keyasint,omitempty"`
	LaunchError    note.Note `cbor:"18,keyasint,omitempty"`
	// RetryTime is when a degraded host gets the next launch.
	RetryTime Time `cbor:"19,keyasint,omitempty" time:"deadline"`
	// OpenSince is when the host was uncordoned or responded again.
	OpenSince Time `cbor:"20,keyasint,omitempty" time:"since"`
	// Unlimited is why instances may use more CPU and memory than they were given; empty: they
	// may not.
	Unlimited note.Note `cbor:"21,keyasint,omitempty"`
	// StoreChanged is set while the host responds from another store than Store, so that it counts as silent: its data
	// are lost, or are not there yet.
	StoreChanged bool `cbor:"22,keyasint,omitempty"`
	// Networks are the ranges from which the host alone assigns addresses, in CIDR notation with spaces between them.
	// SharedAddress is set if its new machines are reached at the host's address instead.
	Networks      string `cbor:"23,keyasint,omitempty"`
	SharedAddress bool   `cbor:"24,keyasint,omitempty"`
	// Architecture is that of its CPU, as images name it, such as amd64; "": unknown.
	Architecture string `cbor:"40,keyasint,omitempty"`
	// ListedAddress is the IP address on which a host of the provider's settings publishes ports; see Address.
	ListedAddress string `cbor:"45,keyasint,omitempty"`
	// OtherAddresses are the further IP addresses of its interfaces, with spaces between them. Private ports admit them.
	OtherAddresses string `cbor:"46,keyasint,omitempty"`
	// MemoryPressure is set if, within the last minute, the readings of its containers exceeded nine tenths of its memory,
	// or the kernel killed a process for the host's memory.
	MemoryPressure bool `cbor:"50,keyasint,omitempty"`
	// Added is zero unless a caller added the host.
	Added AddedHost `cbor:"30,keyasint,omitempty"`
	// Bought is zero unless the host belongs to a host group.
	Bought BoughtHost `cbor:"31,keyasint,omitempty"`
}

// Conditions of hosts.
const (
	HostOvercommitted = "OVERCOMMITTED" // instances take more than they may
	HostDegraded      = "DEGRADED"      // launches fail
	HostUnlimited     = "UNLIMITED"     // instances may use more than they were given
	HostDrainBlocked  = "DRAIN_BLOCKED" // the deadline of the drain has passed, and instances are still there
	// HostNetworkOverlap says that another host assigns the same addresses.
	HostNetworkOverlap = "NETWORK_OVERLAP"
)

// DegradedAfter is the number of failed launches from which on a host gets one launch at a time.
const DegradedAfter = 3

// IsDegraded reports whether launches on the host fail.
func (h *Host) IsDegraded() bool { return h.LaunchFailures >= DegradedAfter }

// IsBroken reports whether the host is degraded by a fault that its provider has found, such as a full disk. It gets no
// launch until the provider's check passes. The host may be nil.
func (h *Host) IsBroken() bool {
	return h != nil && h.IsDegraded() && h.LaunchError.SameCode(note.HostBroken("", ""))
}

// Rests reports whether failures keep launches away from the host.
func (h *Host) Rests(now Time) bool { return now < h.RetryTime || h.IsBroken() }

// HostDrain is a request to replace the instances of a host on others.
type HostDrain struct {
	StartTime Time `cbor:"1,keyasint,omitempty" time:"since"`
	// Force lets instances leave from the deadline on that otherwise stay; see Forces.
	Force bool `cbor:"2,keyasint,omitempty"`
	// Deadline is when the host is to be empty; 0: at no particular time.
	Deadline Time   `cbor:"3,keyasint,omitempty" time:"deadline"`
	Reason   string `cbor:"4,keyasint,omitempty"`
	// Parallel is how many instances may leave the host at a time; 0: as many as their groups allow.
	Parallel int32 `cbor:"5,keyasint,omitempty"`
	// Blocked is set when the deadline has passed and a volume holds a group there, or instances stay without Force.
	Blocked bool `cbor:"6,keyasint,omitempty"`
	// Remove has the host deleted once it is empty.
	Remove bool `cbor:"7,keyasint,omitempty"`
	// ForReboot says that the host comes back with its data, so what cannot move may stay.
	ForReboot bool `cbor:"8,keyasint,omitempty"`
}

// Forces reports whether no instance may stay: not protected ones, nor those on standby or of groups that are paused or
// replace nothing.
func (d *HostDrain) Forces(now Time) bool { return d.Force && now >= d.Deadline }

// Etag returns the entity tag of the host. Every change sets another time.
func (h *Host) Etag() string { return strconv.FormatInt(int64(h.UpdateTime), 36) }

// IsOpen reports whether instances may be placed on the host.
func (h *Host) IsOpen() bool { return !h.Missing && !h.Cordoned && !h.IsSilent() }

// IsSilent reports whether nothing can be found out about the host's machines.
func (h *Host) IsSilent() bool { return h.UnreachableSince != 0 || h.LostSince != 0 }

// lostAgain is within which time a host that is lost twice stays cordoned when it returns.
const lostAgain = time.Hour

// Respond changes the record of a host that responds.
func (h *Host) Respond(now Time) {
	if h.IsSilent() {
		h.OpenSince = now
	}
	if h.LostSince != 0 && !h.Unconfirmed { // an ordinary reboot may take longer than host-lost-after
		h.Cordoned = h.Cordoned || h.LostBefore != 0 && h.LostSince.Sub(h.LostBefore) < lostAgain
		h.LostBefore = h.LostSince
	}
	h.UnreachableSince, h.Problem, h.Doubt, h.LostSince, h.Fenced, h.StoreChanged = 0, "", "", 0, false, false
	h.Unconfirmed = false
}

// IsIn reports whether instances of the zone may be placed on the host.
func (h *Host) IsIn(zone string) bool { return h.Zone == "" || h.Zone == zone }

// Resources are the capacity of a host, in which 0 means no limit, or what instances take
// of it.
type Resources struct {
	CPUMillis int64 `cbor:"1,keyasint,omitempty"`
	MemoryMiB int64 `cbor:"2,keyasint,omitempty"`
	Instances int64 `cbor:"3,keyasint,omitempty"`
}

// Plus returns the sum of r and n times other.
func (r Resources) Plus(other Resources, n int64) Resources {
	return Resources{r.CPUMillis + n*other.CPUMillis, r.MemoryMiB + n*other.MemoryMiB, r.Instances + n*other.Instances}
}

// Hold reports whether the capacity r has room for what is taken.
func (r Resources) Hold(taken Resources) bool {
	return isWithin(taken.CPUMillis, r.CPUMillis) && isWithin(taken.MemoryMiB, r.MemoryMiB) &&
		isWithin(taken.Instances, r.Instances)
}

func isWithin(taken, limit int64) bool { return limit == 0 || taken <= limit }

// Taken returns what the instance takes of its host, from the decision to launch it until
// its machine is confirmed gone. It is zero without a host.
func (i *Instance) Taken() Resources {
	if i.Host == "" || i.State.Final() {
		return Resources{}
	}
	return Resources{CPUMillis: int64(i.CPUMillis), MemoryMiB: int64(i.MemoryMiB), Instances: 1}
}
