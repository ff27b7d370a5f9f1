package autoscaling

import "slices"

// MemoryNeed is the memory that an instance of a version without a limit is expected to use: the highest measured use of
// one of its instances, plus a margin.
type MemoryNeed struct {
	MiB int32 `cbor:"1,keyasint,omitempty"`
	// Time is when MiB last changed.
	Time Time `cbor:"2,keyasint,omitempty" time:"since"`
	// Provider has measured it. It says nothing about the machines of another one.
	Provider string `cbor:"3,keyasint,omitempty"`
	// Digest is that of the version, and DeployTime is when an instance of it was first measured.
	Digest     string `cbor:"4,keyasint,omitempty"`
	DeployTime Time   `cbor:"5,keyasint,omitempty" time:"since"`
	// FirstDayMiB is what MiB was after that version's first day. Until then it equals MiB.
	FirstDayMiB int32 `cbor:"6,keyasint,omitempty"`
}

// StarvedStart is what a version counts with after the kernel has killed one of its instances at its start.
type StarvedStart struct {
	Digest string `cbor:"1,keyasint,omitempty"`
	MiB    int32  `cbor:"2,keyasint,omitempty"`
}

// MemoryNeeds returns the measured needs: that of the version that the group launches, and then those of others.
func (g *Group) MemoryNeeds() []MemoryNeed {
	if g.MemoryNeed == nil {
		return nil
	}
	return append([]MemoryNeed{*g.MemoryNeed}, g.EarlierNeeds...)
}

// MemoryNeedFor returns the measured need of the version with the digest. One that has none of its own inherits that of the
// version that the group launches. It is nil if the group has none at all.
func (g *Group) MemoryNeedFor(digest string) *MemoryNeed {
	if at := indexOfNeed(g.EarlierNeeds, digest); at >= 0 {
		return &g.EarlierNeeds[at]
	}
	return g.MemoryNeed
}

func indexOfNeed(needs []MemoryNeed, digest string) int {
	return slices.IndexFunc(needs, func(n MemoryNeed) bool { return n.Digest == digest })
}

// leastGrowthMiB is below any leak that matters. The few MiB of a small program double by chance.
const leastGrowthMiB = 16

// Grows reports whether the need has doubled since the first day of its version.
func (n *MemoryNeed) Grows() bool { return n.MiB-n.FirstDayMiB >= max(n.FirstDayMiB, leastGrowthMiB) }

func (n *MemoryNeed) isInFirstDay(now Time) bool { return now < n.DeployTime.Add(deployPeriod) }

func checkMemoryReservation(g *GroupSpec) error {
	if g.HostGroup != nil && g.MemoryReservationMiB != 0 {
		return FieldErrorf("memory_reservation_mib", "must not be set in a host group: set it in the groups that run on its hosts")
	}
	return checkRange("memory_reservation_mib", g.MemoryReservationMiB, 0, 1<<30)
}
