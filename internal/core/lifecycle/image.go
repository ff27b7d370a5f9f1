package lifecycle

import (
	"cmp"
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/fsm"
)

// maxPins bounds the pins of a group, apart from those that it still needs.
const maxPins = 20

// PinImage records what the tag of a version has resolved to. asked is the group's pin when the provider was asked. If
// that has changed, another launch was first, or a refresh wants a newer answer.
func PinImage(tx *fsm.Tx, group autoscaling.UID, v *autoscaling.ConfigurationVersion, asked autoscaling.ImagePin,
	imageDigest string) {
	tx.ChangeGroup(group, func(g *autoscaling.Group) bool {
		if g.PinOf(v.Digest) != asked || tx.ConfigurationVersion(v.Configuration, v.Version) == nil {
			return false
		}
		pin := autoscaling.ImagePin{
			Version: RefOf(tx.Reader, v), Refresh: asked.Refresh, Resolved: true, ImageDigest: imageDigest,
		}
		if asked.Refresh == 0 && imageDigest != "" {
			pin.ImageDigest = cmp.Or(sharedDigest(tx.Reader, g, v), imageDigest)
		}
		setPin(tx.Reader, g, pin)
		return true
	})
}

// setPin gives the caller's own copy of a group the pin as its newest, and forgets the oldest that it can spare.
func setPin(r fsm.Reader, g *autoscaling.Group, pin autoscaling.ImagePin) {
	dropPin(g, pin.Version.Digest)
	if len(g.Images) >= maxPins {
		isSpare := func(p autoscaling.ImagePin) bool {
			isSource := g.Refresh != nil && g.Refresh.Source.Digest == p.Version.Digest
			return !isSource && !runsContent(r, g, p.Version.Digest)
		}
		if n := slices.IndexFunc(g.Images, isSpare); n >= 0 {
			g.Images = slices.Delete(g.Images, n, n+1)
		}
	}
	g.Images = append(g.Images, pin)
}

// dropPin leaves the caller's own copy of a group with its own copy of the other pins.
func dropPin(g *autoscaling.Group, content string) {
	var others []autoscaling.ImagePin
	for _, p := range g.Images {
		if p.Version.Digest != content {
			others = append(others, p)
		}
	}
	g.Images = others
}

// runsContent reports whether the group has an instance of a version with this content.
func runsContent(r fsm.Reader, g *autoscaling.Group, content string) bool {
	for v, n := range r.VersionCounts(g.UID) {
		if n > 0 && v.Digest == content {
			return true
		}
	}
	return false
}

// renewPin has the next launch of the version resolve its tag again, if it has a pin and does not keep its image. g is
// the caller's own copy.
func renewPin(r fsm.Reader, g *autoscaling.Group, v *autoscaling.ConfigurationVersion) {
	if autoscaling.KeepsImage(v.Template.ProviderConfig) {
		keepPin(r, g, v)
		return
	}
	if pin := g.PinOf(v.Digest); pin.Resolved {
		setPin(r, g, autoscaling.ImagePin{Version: RefOf(r, v), Refresh: pin.Refresh})
	}
}

// inheritPin decides about the pin of an earlier version with the same content, at the first launch of a new one. The
// pin stays if the group has not left that content, as when a manifest is reverted after a failed deploy.
func inheritPin(r fsm.Reader, g *autoscaling.Group, v *autoscaling.ConfigurationVersion) {
	pinned := g.PinOf(v.Digest).Version
	isOwn := pinned.Configuration == v.Configuration && pinned.Version == v.Version
	if !isOwn && !isInUse(r, g, v.Digest) {
		renewPin(r, g, v)
	}
}

// movePins has a refresh of all instances resolve its target's tag again, and gives the group the earlier image back
// when that refresh turns back. g is the caller's own copy, and has its new refresh.
func movePins(r fsm.Reader, g *autoscaling.Group, was *autoscaling.RefreshStatus) {
	f := g.Refresh
	if !f.All {
		return
	}
	isNew := was == nil || was.ID != f.ID
	target := r.ConfigurationVersion(f.Target.Configuration, f.Target.Version)
	switch {
	case target == nil || target.Template.Image == "":
	case isNew:
		if f.EarlierImage.Version.Digest != f.Target.Digest { // else it continues the refresh that it supersedes
			f.RenewalTime = f.StartTime
		}
		f.EarlierImage = g.PinOf(f.Target.Digest)
		setPin(r, g, autoscaling.ImagePin{Version: f.Target, Refresh: f.ID})
	case !f.GoesBack() || was.GoesBack():
	case f.EarlierImage == autoscaling.ImagePin{}:
		dropPin(g, f.Target.Digest)
	default:
		setPin(r, g, f.EarlierImage)
	}
}

// DescribeUnpinnedSource returns the warning of a rollback between two versions of one tag without a digest, or "".
func DescribeUnpinnedSource(r fsm.Reader, g *autoscaling.Group) note.Note {
	f := g.Refresh
	source := r.ConfigurationVersion(f.Source.Configuration, f.Source.Version)
	target := r.ConfigurationVersion(f.Target.Configuration, f.Target.Version)
	if target == nil || !g.FollowsTag(source) || source.Template.Image != target.Template.Image {
		return ""
	}
	return note.RollbackFollowsTag(source.Template.Image)
}

// ChangesImageByRollback reports whether a rollback of the group's refresh has another image to return to.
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
		if v != nil && IsStaying(i) && f.Withdraws(i, v.Digest) {
			return true
		}
	}
	return false
}

// FailRollback ends the group's rollback, if it has one, because the image of its source is gone. The instances that
// serve stay.
func FailRollback(tx *fsm.Tx, group autoscaling.UID, problem note.Note) {
	tx.ChangeGroup(group, func(g *autoscaling.Group) bool {
		if !g.Refresh.Is(autoscaling.RefreshRollingBack) {
			return false
		}
		f := *g.Refresh
		f.State = autoscaling.RefreshFailed
		f.Progress = note.RollbackLacksImage(problem)
		f.HoldsBack = true
		SetRefresh(tx, g, f)
		return true
	})
}
