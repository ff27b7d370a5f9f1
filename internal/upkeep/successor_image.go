package upkeep

import (
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/lifecycle"
)

// ImagePoll is the time between two checks whether an image has arrived.
const ImagePoll = 250 * time.Millisecond

// ImageStatus is how far a host is with an image.
type ImageStatus struct {
	Present bool
	Refused bool      // a launch would fail
	Problem note.Note // of the last attempt
}

// Images has the instance's host fetch the image of a version, and returns the status without waiting.
type Images func(i *autoscaling.Instance, v *autoscaling.ConfigurationVersion) ImageStatus

// successor returns the status of the image that follows the instance. Only an exclusive group asks, because it is down
// from the stop of its instance until the next one serves. f may be nil.
func (f Images) successor(r fsm.Reader, g *autoscaling.Group, i *autoscaling.Instance) ImageStatus {
	if f == nil || !g.Exclusive {
		return ImageStatus{Present: true}
	}
	v, h := lifecycle.ConfigurationOf(r, g), r.Host(i.Provider, i.Host)
	if v == nil || h == nil || h.IsSilent() || v.Template.Provider != i.Provider {
		return ImageStatus{Present: true}
	}
	if !lifecycle.Reaches(r, g, v, h) { // the successor runs elsewhere, and this host may never get its image
		return ImageStatus{Present: true}
	}
	return f(i, v)
}

// HoldsUpkeep reports whether the service must not yet replace the instance of an exclusive group by another version.
// A drain is not held up: its successor runs on another host.
func (f Images) HoldsUpkeep(r fsm.Reader, g *autoscaling.Group) bool {
	if !g.Exclusive {
		return false
	}
	v := lifecycle.ConfigurationOf(r, g)
	for i := range r.Instances(g.UID) {
		h := r.Host(i.Provider, i.Host)
		if v == nil || h == nil || h.Drain != nil || i.State != autoscaling.InService {
			continue
		}
		if v.Digest != r.ConfigurationVersion(i.Configuration, i.Version).Digest {
			return !f.successor(r, g, i).Present
		}
	}
	return false
}

// awaitImage reports whether the wave waits for an image. If a deploy's image cannot be had, step ends the deploy.
func (d *refreshDecision) awaitImage(victim *autoscaling.Instance) (step *RefreshStep, waits bool) {
	status := d.Images.successor(d.r, lifecycle.AtRefreshGoal(d.g), victim)
	switch {
	case status.Present:
		return nil, false
	case status.Refused && d.f.Advances():
		return d.fail(note.ImageRefused(status.Problem)), true
	}
	d.imageWait = note.ImageAwaited(victim.Host, status.Problem)
	d.wakeAt(d.now.Add(ImagePoll))
	return nil, true
}
