package admission

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/autoscaling/placement"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/fsm"
)

// A volume is on one host, and an instance that mounts it must run there. Before the machine starts, AS may find the volume on
// another host than the launch was given. This file says whether the launch can move to that host, and when it stops waiting.

// Reaches reports whether the group's zones and the version's selector and image allow the host.
func Reaches(r fsm.Reader, g *autoscaling.Group, v *autoscaling.ConfigurationVersion, h *autoscaling.Host) bool {
	return isInZones(r, g, h) && g.MayRunOn(v, h)
}

// ObstacleToMove returns why the launch of i cannot follow its volume to h; "": it can. A cordon, which closes a host to new
// instances, is no obstacle: where an instance may stay with its volume, its successor may start.
func ObstacleToMove(r fsm.Reader, i *autoscaling.Instance, h *autoscaling.Host, now autoscaling.Time) note.Note {
	g, v := r.Group(i.Group), r.ConfigurationVersion(i.Configuration, i.Version)
	if !isInZones(r, g, h) {
		return note.VolumeHostExcluded()
	}
	if assess.AwaitsReboot(g, h) && !i.ID.IsJob() {
		return note.HostIsCordoned(h.ID)
	}
	taken, _ := limitsOn(r, g, h)
	fits := h.Allocatable().Hold(taken.Plus(placement.DemandOf(&g.GroupSpec, &v.Template).Size, 1))
	if fits && Reaches(r, g, v, h) && !h.IsSilent() && !h.Missing {
		return ""
	}
	uncordoned := *h
	uncordoned.Cordoned = false
	return obstacleOnHost(r, &uncordoned, g, v, now)
}

// IsSuperseded reports whether the group has changed its version, or dropped the zone, since the launch of i was recorded. Such a
// launch gives up its wait, which may have no timeout, so that a launch with the new settings can take its place.
func IsSuperseded(r fsm.Reader, i *autoscaling.Instance) bool {
	g := r.Group(i.Group)
	if i.ID.IsJob() || g.Refresh.Runs() {
		return false // a refresh removes the launches that it does not want
	}
	next := assess.ConfigurationOf(r, g)
	isOutdated := next != nil && next.Digest != r.ConfigurationVersion(i.Configuration, i.Version).Digest
	return isOutdated || !assess.WithZones(r, g).HasZone(i.Zone)
}
