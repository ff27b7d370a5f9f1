package lifecycle

import (
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/autoscaling/placement"
	"github.com/asctl/as/internal/fsm"
)

// Reaches reports whether the group's zones and the version's selector and image allow the host.
func Reaches(r fsm.Reader, g *autoscaling.Group, v *autoscaling.ConfigurationVersion, h *autoscaling.Host) bool {
	return isInZones(r, g, h) && g.MayRunOn(v, h)
}

// ObstacleToMove returns why a launch cannot follow its volume to another host; "": it can. A mere cordon is no obstacle.
func ObstacleToMove(r fsm.Reader, i *autoscaling.Instance, h *autoscaling.Host, now autoscaling.Time) note.Note {
	g, v := r.Group(i.Group), r.ConfigurationVersion(i.Configuration, i.Version)
	if !isInZones(r, g, h) {
		return note.VolumeHostExcluded()
	}
	if AwaitsReboot(g, h) && !i.ID.IsJob() {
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

// MoveToVolume places a launch without a machine on the host that has its volumes, unless there is an obstacle.
func MoveToVolume(tx *fsm.Tx, i *autoscaling.Instance, h *autoscaling.Host) {
	if h == nil || ObstacleToMove(tx.Reader, i, h, tx.Now()) != "" {
		return
	}
	c := *i
	c.Host = h.ID
	if h.Zone != "" {
		c.ChangeSpec(func(s *autoscaling.InstanceSpec) { s.Zone = h.Zone })
	}
	c.StatusReason = ""
	AddTimelineEntry(tx, &c, autoscaling.StepNone, note.MovedToVolume(h.ID))
	RecordVolumes(tx, tx.Group(i.Group), &c)
	PutInstance(tx, &c)
}

// IsSuperseded reports whether the group's next launch would have another version or zone than this one.
func IsSuperseded(r fsm.Reader, i *autoscaling.Instance) bool {
	g := r.Group(i.Group)
	if i.ID.IsJob() || g.Refresh.Runs() {
		return false // a refresh removes the launches that it does not want
	}
	next := ConfigurationOf(r, g)
	isOutdated := next != nil && next.Digest != r.ConfigurationVersion(i.Configuration, i.Version).Digest
	return isOutdated || !WithZones(r, g).HasZone(i.Zone)
}

// WarnOfLaunch puts a warning on the instance's timeline and on its activity, once.
func WarnOfLaunch(tx *fsm.Tx, i *autoscaling.Instance, warning note.Note) {
	if HasTimelineMessage(i, warning) {
		return
	}
	if warning.SameCode(note.VolumeWasRemoved("", "", "")) {
		CountForcedEnd(tx, i, autoscaling.ForcedEnd{Kind: autoscaling.EndVolumeRemoved, Count: 1, Place: i.Host, Message: warning})
	}
	c := *i
	AddTimelineEntry(tx, &c, autoscaling.StepNone, warning)
	PutInstance(tx, &c)
	NoteOnActivity(tx, i.Activity, warning)
}

// RefuseLaunch fails a launch because of its volumes. That does not count against its host, which others need.
func RefuseLaunch(tx *fsm.Tx, i *autoscaling.Instance, why note.Note) {
	FailLaunch(tx, i, note.LaunchRefused(why))
}

// RecheckLaunches ends the pauses of the launches that wait for their volumes, in a namespace or with "" in all.
func RecheckLaunches(tx *fsm.Tx, namespace string) {
	for _, g := range slices.Collect(tx.Groups(namespace)) {
		for _, i := range slices.Collect(tx.InstancesAndJobs(g.UID)) {
			if !AwaitsMachine(i) || !i.StatusReason.SameCode(note.LaunchWaits("")) {
				continue
			}
			c := *i
			c.RetryTime = 0
			c.Attempts = 0
			c.StatusReason = ""
			PutInstance(tx, &c)
		}
	}
}
