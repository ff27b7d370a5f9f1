package volumes

import "github.com/asctl/as/internal/autoscaling"

// State is what a record says about the volume's data. It follows from the record's fields.
//
//	             placed             checked, mounted
//	Unrecorded ---------> Reserved ------------------> Bound <------> Moving
//	                         |                          ^ |
//	                 release |    +--------------------+| | release
//	                         v    | mounted      settled| v
//	                      Leaving <------------------ Released
//	                                placed elsewhere
type State string

// The states of a record.
const (
	Unrecorded State = "UNRECORDED"
	Reserved   State = "RESERVED" // a launch was placed on the host; the data may be anywhere
	Bound      State = "BOUND"    // the host has the data
	Moving     State = "MOVING"   // the host has the data, which is copied to another
	Released   State = "RELEASED" // the host has the data, and a person has allowed a start without it
	Leaving    State = "LEAVING"  // released, and a launch was placed on a host without the data
)

// StateOf returns the state of a record, which may be nil. h is its host, or nil if that is gone.
func StateOf(home *autoscaling.VolumeHome, h *autoscaling.Host) State {
	if home == nil {
		return Unrecorded
	}
	hasNeverResponded := h != nil && h.Store == ""
	isConfirmed := home.Store != "" || hasNeverResponded
	switch {
	case home.Move != nil:
		return Moving
	case isConfirmed && home.Released:
		return Released
	case isConfirmed:
		return Bound
	case home.Released:
		return Leaving
	}
	return Reserved
}

// HasData reports whether the record's host is known to have the data.
func (s State) HasData() bool { return s == Bound || s == Moving || s == Released }

// IsReleased reports whether a person has allowed a start without the data.
func (s State) IsReleased() bool { return s == Released || s == Leaving }

// Use is how far an instance or a job has come with a volume that its group follows.
type Use struct {
	Host       *autoscaling.Host
	Checked    bool // the engines know of no data elsewhere
	HasMachine bool
	Serves     bool
	Writes     bool
}

// next is the table of the transitions that launches cause. The first row that matches counts.
func (v Volume) next(u Use) State {
	isHere := v.isOn(u.Host)
	// A release lasts until the group has moved, or serves again on a host that it need not leave.
	hasSettled := u.Serves && !u.Host.Cordoned && !u.Host.IsBought()
	// A reader may have created an empty volume, which is the data only after a release.
	startsAnew := v.Mounted && v.State.IsReleased()
	showsData := u.Writes || startsAnew
	hasMounted := u.HasMachine && showsData
	switch {
	case v.State == Released && isHere && !hasSettled:
		return Released
	case v.State.HasData() && isHere:
		return Bound
	case v.State == Leaving && isHere && hasMounted && u.Host.Cordoned:
		return Released
	case hasMounted:
		return Bound
	case v.State.IsReleased():
		return Leaving
	case u.Checked:
		return Bound
	}
	return Reserved
}

// Follows reports whether a use on the host may change the volume's record.
func (v Volume) Follows(h *autoscaling.Host) bool {
	if v.Inherited {
		return v.State == Released && v.isOn(h) && !v.Occupied
	}
	return v.State != Moving && v.Rival == ""
}

// After returns the volume's record after a use that it follows. The caller sets whose it is.
func (v Volume) After(u Use) autoscaling.VolumeHome {
	state := v.next(u)
	home := autoscaling.VolumeHome{Provider: u.Host.Provider, Name: v.Name, Host: u.Host.ID}
	if v.Home != nil {
		home.ID = v.Home.ID
		home.Hostnames = v.Home.Hostnames
	}
	if v.isOn(u.Host) {
		home = *v.Home
	}
	home.Released = state.IsReleased()
	if state.HasData() {
		home.Store = u.Host.Store
	}
	return home
}
