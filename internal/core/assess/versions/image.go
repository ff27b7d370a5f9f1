package versions

import (
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/fsm"
)

// An image tag such as app:latest can move. A pin records the image digest that the tag resolved to, so that all launches of a
// version get the same image, and a rollback gets the old one. A refresh of all instances resolves the tag again, and keeps the
// old pin as its EarlierImage. Pins are kept by "content": the digest of a configuration version, not of an image.
//
// A task is here a group without instances, which only runs a job during deploys (preDeploy), such as a migration.

// maxPins bounds the pins of a group, apart from those that it still needs.
const maxPins = 20

// SetPin adds the pin as the group's newest. At maxPins it drops the oldest pin that neither an instance nor the source of the
// refresh uses. g must be the caller's own copy.
func SetPin(r fsm.Reader, g *autoscaling.Group, pin autoscaling.ImagePin) {
	DropPin(g, pin.Version.Digest)
	if len(g.Images) >= maxPins {
		isSpare := func(p autoscaling.ImagePin) bool {
			isSource := g.Refresh != nil && g.Refresh.Source.Digest == p.Version.Digest
			return !isSource && !RunsContent(r, g, p.Version.Digest)
		}
		if n := slices.IndexFunc(g.Images, isSpare); n >= 0 {
			g.Images = slices.Delete(g.Images, n, n+1)
		}
	}
	g.Images = append(g.Images, pin)
}

// DropPin removes the pin of the content. g must be the caller's own copy; it gets a new slice, since the old one is shared.
func DropPin(g *autoscaling.Group, content string) {
	var others []autoscaling.ImagePin
	for _, p := range g.Images {
		if p.Version.Digest != content {
			others = append(others, p)
		}
	}
	g.Images = others
}

// RunsContent reports whether the group has an instance of a version with this content.
func RunsContent(r fsm.Reader, g *autoscaling.Group, content string) bool {
	for v, n := range r.VersionCounts(g.UID) {
		if n > 0 && v.Digest == content {
			return true
		}
	}
	return false
}

// DescribeUnpinnedSource returns a warning if a rollback cannot bring the old image back, or "". That is so if the refresh's
// source and target name the same tag, and the source's pin has no image digest.
func DescribeUnpinnedSource(r fsm.Reader, g *autoscaling.Group) note.Note {
	f := g.Refresh
	source := r.ConfigurationVersion(f.Source.Configuration, f.Source.Version)
	target := r.ConfigurationVersion(f.Target.Configuration, f.Target.Version)
	if target == nil || !g.FollowsTag(source) || source.Template.Image != target.Template.Image {
		return ""
	}
	return note.RollbackFollowsTag(source.Template.Image)
}

// ChangesImageByRollback reports whether a rollback of the group's refresh has another image to return to: the pin differs from
// EarlierImage, or an instance still runs the image that the refresh brought.
func ChangesImageByRollback(r fsm.Reader, g *autoscaling.Group) bool {
	f := g.Refresh
	earlier := f.EarlierImage
	if earlier.ImageDigest == "" {
		return false
	}
	if g.PinOf(earlier.Version.Digest).ImageDigest != earlier.ImageDigest {
		return true
	}
	for i := range r.Instances(g.UID) {
		v := r.ConfigurationVersion(i.Configuration, i.Version)
		if v != nil && assess.IsStaying(i) && f.Withdraws(i, v.Digest) {
			return true
		}
	}
	return false
}

// HasRunTask reports whether the group is a task that has run with the version's content, and so does not run again for
// another image under its tag.
func HasRunTask(g *autoscaling.Group, v *autoscaling.ConfigurationVersion) bool {
	return g.IsTask() && !g.NeedsPreDeploy(v.Digest)
}

// ImageOfTask returns the image with which a task has run the version's content, or nil.
func ImageOfTask(g *autoscaling.Group, v *autoscaling.ConfigurationVersion) *autoscaling.JobImage {
	if image := g.PreDeploys.Image; image != nil && image.Content == v.Digest && HasRunTask(g, v) {
		return image
	}
	return nil
}

// WithImageOfTask returns a copy of the group whose pin has the image that its task has really run with, to check whether the
// tag has moved since. The stored pin may be newer: a refresh of all instances renews it without running the task again.
func WithImageOfTask(r fsm.Reader, g *autoscaling.Group, v *autoscaling.ConfigurationVersion) *autoscaling.Group {
	c := *g
	pin := g.PinOf(v.Digest)
	if image := ImageOfTask(g, v); image != nil && pin.Refresh != 0 {
		pin.ImageDigest = image.Digest
		SetPin(r, &c, pin)
	}
	return &c
}
