package volumes

import (
	"slices"
	"strings"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
)

// Launch is an instance or a job that is about to get or to start its machine.
type Launch struct {
	Instance   *autoscaling.Instance
	Host       *autoscaling.Host
	HasMachine bool
	// ObstacleOn returns why it cannot go to another host; "": it can.
	ObstacleOn func(*autoscaling.Host) note.Note
	// Private has the volumes that it writes and that its group does not follow.
	Private  []string
	Listings Listings // nil: only the records count
}

// Listings is what the engines report. They are asked only as far as the decision needs it.
type Listings interface {
	// IsHere reports whether the launch's host has the volume.
	IsHere(volume string) bool
	// Holders returns the hosts that have the group's volume, or may, and those of them that its settings allow.
	Holders(volume string) (all, allowed []*autoscaling.Host, err error)
	// Displaced returns a host with the group's own volume, if the one here is what another namespace has left behind.
	Displaced(volume string) *autoscaling.Host
}

// leads reports whether launches go to the record's host. Any other record goes to the host of its group's launch.
func (v Volume) leads() bool { return v.Shared || v.Inherited || v.HasReaders }

// LeadsAway reports whether a launch on the host has to leave it for the volume, and so must change no record.
func (v Volume) LeadsAway(h *autoscaling.Host) bool { return v.leads() && v.binds() && !v.isOn(h) }

// followRecords takes the launch to a host that has been recorded since it was placed.
func (req Request) followRecords() Decision {
	var leading []Volume
	for _, v := range req.Volumes {
		isUrgent := v.State == Moving || v.LeadsAway(req.Launch.Host)
		if isUrgent && v.obstacle() != "" {
			return v.wait(v.obstacle())
		}
		if v.leads() {
			leading = append(leading, v)
		}
	}
	return req.Launch.reach(commonHost(leading))
}

// followData keeps a group from starting on an empty volume while its data is elsewhere. It takes the launch to the one
// host that has the data, or lets it wait.
func (req Request) followData() (d Decision) {
	for _, v := range req.Volumes {
		switch found := req.findData(v); {
		case found.Kind == Anywhere:
		case found.Kind != OnHost:
			return found
		case d.Kind == OnHost && d.Host.ID != found.Host.ID:
			return v.wait(note.VolumeStays(v.Name, found.Host.ID, note.VolumeHostExcluded()))
		default:
			d = found
		}
	}
	if d.Kind == Anywhere {
		d = req.findPrivateData()
	}
	return req.Launch.reach(d)
}

// findData returns where one volume needs the launch.
func (req Request) findData(v Volume) Decision {
	own := req.Launch.Host
	listings := req.Launch.Listings
	isBoundHere := func(v Volume) bool { return v.State == Bound && v.isOn(own) }
	switch {
	case v.State == Unrecorded:
	case v.obstacle() != "":
		return v.wait(v.obstacle())
	case v.Lent && v.Mounted && !listings.IsHere(v.Name):
		return v.wait(v.Home.DescribeMove())
	case v.Lent:
		return v.on(v.Host)
	case v.Occupied && v.isOn(own):
		return v.on(own)
	case v.State.IsReleased(), v.Inherited && !isBoundHere(v):
		return Decision{}
	case v.Inherited && !listings.IsHere(v.Name): // one that was removed counts as released, so a move has marked it
		return v.wait(note.VolumeStays(v.Name, own.ID, note.VolumeIsOutdated()))
	case isBoundHere(v) && !v.Mounted:
		return v.on(own)
	case slices.ContainsFunc(req.Volumes, isBoundHere) && listings.IsHere(v.Name):
		if other := listings.Displaced(v.Name); other != nil {
			return v.wait(note.VolumeOnSeveralHosts(nameHosts([]*autoscaling.Host{other, own}), v.Name))
		}
		return v.on(own)
	}
	holders, allowed, err := listings.Holders(v.Name)
	switch {
	case err != nil:
		return Decision{Kind: Wait, Err: err}
	case len(holders) == 0 && isBoundHere(v) && v.Shared: // other groups follow its record
		return v.on(own)
	case len(holders) == 0:
		return Decision{}
	case isBoundHere(v): // the others may be outdated copies
		return v.wait(note.VolumeMissing(v.Name, own.ID, nameHosts(holders)))
	case len(holders) == 1:
		return v.on(holders[0])
	case len(allowed) == 1:
		return v.on(allowed[0])
	}
	return v.wait(note.VolumeOnSeveralHosts(nameHosts(holders), v.Name))
}

// findPrivateData is for a launch that is about to choose the host of new shared volumes. It must not tie its group to
// a host without the data of its other volumes.
func (req Request) findPrivateData() Decision {
	if slices.ContainsFunc(req.Volumes, func(v Volume) bool { return v.State != Reserved }) {
		return Decision{}
	}
	for _, name := range req.Launch.Private {
		holders, allowed, err := req.Launch.Listings.Holders(name)
		if err != nil {
			return Decision{Kind: Wait, Err: err}
		}
		if len(holders) == 1 && len(allowed) == 1 {
			return Decision{Kind: OnHost, Host: holders[0], Volume: name}
		}
	}
	return Decision{}
}

// reach returns the decision, or why the launch cannot go to its host.
func (l *Launch) reach(d Decision) Decision {
	if d.Kind != OnHost || d.Host.ID == l.Host.ID {
		return d
	}
	if l.HasMachine {
		return Decision{Kind: Refuse, Volume: d.Volume, Why: note.VolumeStays(d.Volume, d.Host.ID)}
	}
	if slices.ContainsFunc(l.Instance.Tried(), func(p autoscaling.Placement) bool { return p.Host == d.Host.ID }) {
		whyItLeft := l.Instance.StatusReason
		return Decision{Kind: Refuse, Volume: d.Volume, Why: note.VolumeStays(d.Volume, d.Host.ID, whyItLeft)}
	}
	if obstacle := l.ObstacleOn(d.Host); obstacle != "" {
		return Decision{Kind: Wait, Volume: d.Volume, Why: note.VolumeStays(d.Volume, d.Host.ID, obstacle)}
	}
	return d
}

// maxHostsNamed bounds the hosts in a message.
const maxHostsNamed = 10

func nameHosts(hosts []*autoscaling.Host) string {
	var ids []string
	for _, h := range hosts[:min(len(hosts), maxHostsNamed)] {
		ids = append(ids, h.ID)
	}
	if len(hosts) > maxHostsNamed {
		ids = append(ids, "and others")
	}
	return strings.Join(ids, ", ")
}
