package volumes

import (
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
)

// Volume is one that a group follows, with what the state knows about it.
type Volume struct {
	Name  string
	State State
	Home  *autoscaling.VolumeHome // nil if Unrecorded
	Host  *autoscaling.Host       // the record's; nil: it is gone

	Shared    bool      // the group lists it in shared_volumes
	Mounted   bool      // the version mounts it
	Inherited bool      // the version does not name it, and gets it if its image declares the path
	Rival     note.Note // why another group keeps this one from it
	// Occupied is set for a released volume while a group that shares it runs on its host.
	Occupied bool
	// HasReaders is set for the launch of a writer that does not list the volume, while groups that do are on its host.
	HasReaders bool
	// Lent is set for a job that may use a moving volume on its old host, since the move waits for that job.
	Lent bool
}

func (v Volume) isOn(h *autoscaling.Host) bool { return v.Home != nil && h != nil && v.Home.IsOn(h) }

// binds reports whether launches have to go to the record's host. The release of a shared volume has no effect while
// any of its groups runs there, or they would write two copies.
func (v Volume) binds() bool { return v.State == Bound || v.State == Moving || v.Occupied }

// Request is the question where a version of a group may run.
type Request struct {
	Volumes []Volume
	// Dropped is set only for the source of a refresh, and GoesBack if the group returns to that.
	Dropped  []Dropped
	GoesBack bool
	// FixedOnly rules out rented hosts, which take their volumes with them.
	FixedOnly bool
	// CanStayOn reports whether the host can take the version once the group's instance is gone.
	CanStayOn func(*autoscaling.Host) bool
	// Preferred returns the host for a group that no volume leads to one, or nil; and the volume of another group that
	// is the reason, if any.
	Preferred func() (*autoscaling.Host, string)
	// Launch is set if the question is about an instance or a job that has been placed.
	Launch *Launch
}

// Kind is a kind of decision.
type Kind uint8

// The kinds of decisions.
const (
	Anywhere Kind = iota
	OnHost
	Wait   // until a person or a host changes something
	Refuse // this launch cannot reach the data, but the next one may
)

// Decision says where a group runs. The zero value allows any host.
type Decision struct {
	Kind   Kind
	Host   *autoscaling.Host // for OnHost
	Volume string            // that decides; "": none does
	Why    note.Note         // for Wait and Refuse
	Err    error             // in place of Why, if an engine has failed
	// Holding has the records that keep the group on their hosts through a drain or a loss, whatever the kind.
	Holding   []*autoscaling.VolumeHome
	fixedOnly bool
}

// Decide returns where the volumes let the group, or one of its launches, run.
func Decide(req Request) Decision {
	req.Volumes = withForcedDrain(req.Volumes)
	var d Decision
	switch {
	case req.Launch == nil:
		d = req.place()
	case req.Launch.Listings == nil:
		d = req.followRecords()
	default:
		d = req.followData()
	}
	d.fixedOnly = req.FixedOnly
	for _, v := range req.Volumes {
		if v.binds() {
			d.Holding = append(d.Holding, v.Home)
		}
	}
	return d
}

// withForcedDrain returns the volumes with those of a host released while its drain is forced, if all are kept ones.
func withForcedDrain(volumes []Volume) []Volume {
	if slices.ContainsFunc(volumes, func(v Volume) bool { return !v.Inherited || !v.Home.Kept }) {
		return volumes
	}
	volumes = slices.Clone(volumes)
	for n, v := range volumes {
		isForced := v.Host != nil && v.Host.Drain != nil && v.Host.Drain.Force
		if isForced && v.State == Bound {
			volumes[n].State = Released
		}
	}
	return volumes
}

// Allows reports whether a launch may go to the host. A cordon does not keep a group from its volume: where an
// instance may stay, its successor may start.
func (d Decision) Allows(h *autoscaling.Host) bool {
	switch {
	case d.fixedOnly && h.IsBought():
		return false
	case d.Kind == OnHost:
		return h.ID == d.Host.ID && !h.Missing && !h.IsSilent()
	}
	return d.Kind == Anywhere && h.IsOpen()
}

// HoldingOn returns a record that keeps the group on the host, or nil.
func (d Decision) HoldingOn(provider, host string) *autoscaling.VolumeHome {
	for _, home := range d.Holding {
		if home.Provider == provider && home.Host == host {
			return home
		}
	}
	return nil
}

// place decides about the group's next launch.
func (req Request) place() Decision {
	for _, v := range req.Volumes {
		if why := v.obstacle(); why != "" {
			return v.wait(why)
		}
	}
	bound := commonHost(req.Volumes)
	dropped := req.droppedHost()
	switch {
	case dropped.Kind == Wait:
		return dropped
	case bound.Kind != Anywhere:
		return bound
	case dropped.Kind == OnHost:
		return dropped
	}
	for _, v := range req.Volumes {
		isRuledOut := req.FixedOnly && v.Host.IsBought()
		if v.State.HasData() && v.isOn(v.Host) && !isRuledOut && req.CanStayOn(v.Host) {
			return v.on(v.Host)
		}
	}
	if req.Preferred != nil {
		if h, volume := req.Preferred(); h != nil {
			return Decision{Kind: OnHost, Host: h, Volume: volume}
		}
	}
	return Decision{}
}

// obstacle returns why the group cannot have the volume on any host, or "".
func (v Volume) obstacle() note.Note {
	if v.Rival == "" && v.State == Moving && !v.Lent {
		return v.Home.DescribeMove()
	}
	return v.Rival
}

// commonHost returns the host to which the volumes bind their group, or why there is none.
func commonHost(volumes []Volume) (d Decision) {
	var first Volume
	for _, v := range volumes {
		switch {
		case !v.binds():
		case !v.isOn(v.Host):
			return v.wait(note.VolumeStays(v.Name, v.Home.Host, note.VolumeHostChanged()))
		case d.Kind == Anywhere:
			first = v
			d = v.on(v.Host)
		case v.Host.ID == d.Host.ID:
		case v.Inherited && first.Inherited && v.Home.Mount == first.Home.Mount:
			return v.wait(note.VolumesAtOnePath(first.Name, first.Host.ID, v.Name, v.Host.ID, v.Home.Mount.Path))
		default:
			return first.wait(note.VolumeStays(first.Name, first.Home.Host, note.VolumeHostExcluded()))
		}
	}
	return d
}

func (v Volume) on(h *autoscaling.Host) Decision {
	return Decision{Kind: OnHost, Host: h, Volume: v.Name}
}

func (v Volume) wait(why note.Note) Decision { return Decision{Kind: Wait, Volume: v.Name, Why: why} }
