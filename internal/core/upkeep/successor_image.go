package upkeep

import (
	"slices"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/admission"
	"github.com/asctl/as/internal/core/assess/versions"
	"github.com/asctl/as/internal/fsm"
)

// ImagePoll is the time between two checks whether an image has arrived.
const ImagePoll = 250 * time.Millisecond

// ImageStatus is how far a host is with an image.
type ImageStatus struct {
	Present bool
	Refused bool      // a launch would fail
	Problem note.Note // of the last attempt
}

// Images has the instance's host fetch the image of a version, and returns the status without waiting. A host that could
// not start it is recorded as broken before the image counts as present.
type Images func(i *autoscaling.Instance, v *autoscaling.ConfigurationVersion) ImageStatus

// successor returns the status of the image that follows the instance. It is for a group that is down from the stop of
// that instance until the next one serves. f may be nil.
func (f Images) successor(r fsm.Reader, g *autoscaling.Group, i *autoscaling.Instance) ImageStatus {
	if f == nil {
		return ImageStatus{Present: true}
	}
	v, h := assess.ConfigurationOf(r, g), r.Host(i.Provider, i.Host)
	if v == nil || h == nil || h.IsSilent() || v.Template.Provider != i.Provider {
		return ImageStatus{Present: true}
	}
	if !admission.Reaches(r, g, v, h) { // the successor runs elsewhere, and this host may never get its image
		return ImageStatus{Present: true}
	}
	return f(i, v)
}

// Awaited returns the image as the obstacle to the maintenance, which may be nil, if that would replace the instance
// of an exclusive group by another version too early. A drain is not held up: its successor runs on another host.
func (f Images) Awaited(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time,
	due *Maintenance) *assess.Obstacle {
	if !g.Exclusive || due == nil || len(due.removeFirst) == 0 {
		return nil
	}
	i := due.removeFirst[0]
	v := assess.ConfigurationOf(r, g)
	h := r.Host(i.Provider, i.Host)
	if v == nil || h == nil || h.Drain != nil || v.Digest == r.ConfigurationVersion(i.Configuration, i.Version).Digest {
		return nil
	}
	status := f.successor(r, g, i)
	if status.Present {
		return nil
	}
	return imageWait(i, status, now.Add(time.Second))
}

func imageWait(i *autoscaling.Instance, status ImageStatus, wake autoscaling.Time) *assess.Obstacle {
	why := note.ImageAwaited(i.Host, status.Problem)
	return &assess.Obstacle{Kind: assess.ByImage, Why: why, Wake: wake, Instance: i.ID}
}

// ImageWaitDue reports whether RecordImageWait has something to write.
func ImageWaitDue(r fsm.Reader, g *autoscaling.Group, awaited *assess.Obstacle) bool {
	if !g.Exclusive {
		return false
	}
	for i := range r.Instances(g.UID) {
		if i.State == autoscaling.InService && recordedImageWait(i).Note() != awaited.Note() {
			return true
		}
	}
	return false
}

// RecordImageWait makes what Awaited has returned the status of the instance. Only the leader asks the hosts for
// images, and any node may have to explain the wait.
func RecordImageWait(tx *fsm.Tx, group autoscaling.UID, awaited *assess.Obstacle) {
	for _, i := range slices.Collect(tx.Instances(group)) {
		isAnother := awaited != nil && awaited.Instance != i.ID
		if i.State != autoscaling.InService || isAnother || recordedImageWait(i).Note() == awaited.Note() {
			continue
		}
		tx.ChangeInstance(group, i.ID, func(i *autoscaling.Instance) bool {
			i.StatusReason = awaited.Note()
			return true
		})
	}
}

func recordedImageWait(i *autoscaling.Instance) *assess.Obstacle {
	if i.StatusReason == "" || !i.StatusReason.SameCode(note.ImageAwaited("")) {
		return nil
	}
	return &assess.Obstacle{Kind: assess.ByImage, Why: i.StatusReason, Instance: i.ID}
}

// awaitImage reports whether the wave waits for an image, as it does if it stops all instances first. If the image of an
// exclusive group cannot be had, step ends the deploy.
func (d *refreshDecision) awaitImage(wave *Maintenance) (step *RefreshStep, waits bool) {
	stopsAll := len(wave.removeFirst) > 0 && len(wave.removeFirst) >= int(d.r.Counts(d.g.UID).ByState[autoscaling.InService])
	if !d.g.Exclusive && !stopsAll {
		return nil, false
	}
	victim := wave.victims()[0]
	status := d.Images.successor(d.r, versions.AtRefreshGoal(d.g), victim)
	switch {
	case status.Present, status.Refused && !d.g.Exclusive: // another host may have it
		return nil, false
	case status.Refused && d.f.Advances():
		return d.fail(note.ImageRefused(status.Problem)), true
	}
	d.obstacle = imageWait(victim, status, d.now.Add(ImagePoll))
	d.wakeAt(d.obstacle.Wake)
	return nil, true
}
