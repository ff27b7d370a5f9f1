package lifecycle

import (
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/admission"
	"github.com/asctl/as/internal/fsm"
)

// MoveToVolume places a launch without a machine on the host that has its volumes, unless there is an obstacle.
func MoveToVolume(tx *fsm.Tx, i *autoscaling.Instance, h *autoscaling.Host) {
	if h == nil || admission.ObstacleToMove(tx.Reader, i, h, tx.Now()) != "" {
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

// WarnOfLaunch puts a warning on the instance's timeline and on its activity, once.
func WarnOfLaunch(tx *fsm.Tx, i *autoscaling.Instance, warning note.Note) {
	if assess.HasTimelineMessage(i, warning) {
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
			if !assess.AwaitsMachine(i) || !i.StatusReason.SameCode(note.LaunchWaits("")) {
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
