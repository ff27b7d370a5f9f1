// Package hostplan decides which hosts a host group buys and gives back. The leader and the simulator both run it.
package hostplan

import (
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/autoscaling/placement"
)

// Workload is the instances of a group that have one size, or its jobs.
type Workload struct {
	Group      string                // its name; workloads of one group share their anti-affinity
	Size       autoscaling.Resources // of one instance
	NeedMiB    int64                 // of one instance, beyond Size
	Zones      []string              // nil: any
	Selector   map[string]string
	Mismatches []autoscaling.Mismatch // of its image
	OnePerHost bool
	FixedOnly  bool // never on a bought host
	// WhyFixed is why it is FixedOnly; "": its version writes a volume.
	WhyFixed note.Note

	Repairs  int // instances that need a place now, and start wherever their limits fit
	Pending  int // further ones, which have to fit beside the use
	Growth   int // further ones above the floor, which have to leave room for all that groups need and keep
	Expected int // further ones, by the time that a new host could be ready
	// ExpectsGrowth is set if the expected instances are growth, and HasGrown if some of the present ones were.
	ExpectsGrowth, HasGrown bool
}

// NewWorkload returns the workload of a group's instances of that version, in any zone.
func NewWorkload(name string, g *autoscaling.GroupSpec, v *autoscaling.ConfigurationVersion) *Workload {
	return &Workload{
		Group: name, Size: placement.DemandOf(g, &v.Template).Size, Selector: v.Template.HostSelector,
		OnePerHost: g.OnePerHost, FixedOnly: len(v.WritableVolumes())+len(g.SharedVolumes) > 0,
	}
}

// Shape is what decides whether instances may run on a host.
type Shape struct {
	Zone     string // "": every zone
	Labels   map[string]string
	Capacity autoscaling.Resources // allocatable
	Site     autoscaling.Site
}

// HasCapacity reports whether the reserved CPU and memory leave any. Host.Allocatable is 1 otherwise.
func (s Shape) HasCapacity() bool { return s.Capacity.CPUMillis != 1 && s.Capacity.MemoryMiB != 1 }

// Offer is a host that can be bought.
type Offer struct {
	Shape
	Type string
}

// Kind says where a host comes from. Instances go to earlier kinds first.
type Kind uint8

// The kinds.
const (
	Fixed Kind = iota
	Bought
	Coming // bought, and still launching
)

// Host is a host that is not leaving.
type Host struct {
	Shape
	ID     string
	Kind   Kind
	Closed bool                  // it takes no instances, for another reason than Emptying
	Taken  autoscaling.Resources // by limits
	Load   placement.Load        // beyond Taken
	// Movable has an entry for each instance that would have to move.
	Movable []*Workload

	// Keeper is why the host is needed, whatever fits elsewhere. Busy only delays its leaving, as a job does.
	Keeper, Busy note.Note
	PaidUntil    autoscaling.Time
	Verdict      // the previous one
}

// Verdict is what was decided about a bought host. The caller keeps it for the next decision.
type Verdict struct {
	NeedlessSince autoscaling.Time // 0: it is needed
	Emptying      bool             // it is to be drained
	Stays         note.Note        // "": it is empty, and is to be given back now
}

// Input is all that a decision depends on.
type Input struct {
	Now       autoscaling.Time
	Settings  *autoscaling.HostGroup
	Hosts     []Host // in the order of their purchase
	Workloads []*Workload
	// Offers are in the order of preference. With Balanced, zones with fewer bought hosts come first.
	Offers   []Offer
	Balanced bool
	// MayBuy and MayRelease are how many hosts the group may gain and lose.
	MayBuy, MayRelease int
}

// Purchase is a host to buy.
type Purchase struct {
	Offer
	For *Workload // nil: for spare capacity
	Why note.Note
}

// Decision is what to buy, and what becomes of each bought host.
type Decision struct {
	Buy      []Purchase
	Verdicts map[string]Verdict // by id
	Next     autoscaling.Time   // when the passing of time alone changes a verdict; 0: never
}

// Decide places what is pending and expected, buys hosts for the rest, and finds the hosts that are left over. It does
// not change the input. Once its result is carried out, the same demand buys nothing more.
func Decide(in Input) Decision {
	p := newPacking(&in)
	purchases := p.placeDemand()
	verdicts := p.judge()
	return Decision{Buy: purchases, Verdicts: verdicts, Next: p.next}
}

// Obstacle returns why none of the offers is bought for the workload, or "".
func (w *Workload) Obstacle(offers []Offer) note.Note {
	switch {
	case w.WhyFixed != "":
		return w.WhyFixed
	case w.FixedOnly:
		return note.NeedsFixedHost()
	case w.Size.CPUMillis+w.Size.MemoryMiB == 0:
		return note.StatesNoSize()
	case slices.ContainsFunc(offers, func(o Offer) bool { return w.Suits(o.Shape) }):
		return ""
	case slices.ContainsFunc(offers, func(o Offer) bool { return w.fits(o.Shape) }):
		return note.ImageRunsOnNoHostType()
	}
	return note.FitsNoHostType()
}

// Suits reports whether an empty host of the shape can take an instance. Any with capacity suits nil.
func (w *Workload) Suits(s Shape) bool {
	if w == nil {
		return s.HasCapacity()
	}
	return w.fits(s) && !slices.ContainsFunc(w.Mismatches, func(m autoscaling.Mismatch) bool { return m.Excludes(s.Site) })
}

// fits is Suits for an image that runs anywhere.
func (w *Workload) fits(s Shape) bool {
	if !autoscaling.MatchesSelector(w.Selector, s.Labels, s.Site.Architecture) {
		return false
	}
	isInZone := w.Zones == nil || s.Zone == "" || slices.Contains(w.Zones, s.Zone)
	return isInZone && s.Capacity.Hold(w.Size)
}
