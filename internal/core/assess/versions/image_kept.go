package versions

import (
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/fsm"
)

// KeepPin gives a version with keepImage the image that the group has for the same tag, unless the version has a pin of
// its own. It reports whether it has changed g, which is the caller's own copy.
func KeepPin(r fsm.Reader, g *autoscaling.Group, v *autoscaling.ConfigurationVersion) bool {
	pinned := g.PinOf(v.Digest).Version
	if pinned.Configuration == v.Configuration && pinned.Version == v.Version {
		return false
	}
	pin, found := currentPin(r, g, v)
	if !found {
		return false
	}
	pin.Version = assess.RefOf(r, v)
	if pin.Resolved { // otherwise the version gets the new image that a refresh has asked for
		pin.Refresh = 0
	}
	pin.Resolved = pin.ImageDigest != ""
	SetPin(r, g, pin)
	return true
}

// ExpectedDigest returns the digest that the group's launches of the version will have; "": what its tag names then.
// Neither needs to be in the state.
func ExpectedDigest(r fsm.Reader, g *autoscaling.Group, v *autoscaling.ConfigurationVersion) string {
	pin := g.PinOf(v.Digest)
	isOwn := v.Version != 0 && pin.Version.Configuration == v.Configuration && pin.Version.Version == v.Version
	isSettled := isOwn && pin.Resolved
	if isSettled || !autoscaling.KeepsImage(v.Template.ProviderConfig) {
		return pin.ImageDigest
	}
	if !isOwn {
		pin, _ = currentPin(r, g, v)
	}
	awaitsRenewal := pin.Refresh != 0 && !pin.Resolved
	if pin.ImageDigest != "" || awaitsRenewal {
		return pin.ImageDigest
	}
	return SharedDigest(r, g, v)
}

// WithKeptImage returns the group with the pin that the first launch of a version with keepImage is going to give it.
func WithKeptImage(r fsm.Reader, g *autoscaling.Group, v *autoscaling.ConfigurationVersion) *autoscaling.Group {
	c := *g
	if autoscaling.KeepsImage(v.Template.ProviderConfig) && !g.PinOf(v.Digest).Resolved {
		KeepPin(r, &c, v)
	}
	return &c
}

// SharedDigest returns the digest that another group of the namespace has for the version's tag, if both have
// keepImage; "": none. So a migration and its application run one image, whichever hosts they start on.
func SharedDigest(r fsm.Reader, g *autoscaling.Group, v *autoscaling.ConfigurationVersion) string {
	if !autoscaling.KeepsImage(v.Template.ProviderConfig) {
		return ""
	}
	for other := range r.Groups(g.Namespace) {
		if other.UID == g.UID || other.State == autoscaling.GroupDeleted {
			continue
		}
		launched := assess.ConfigurationOf(r, other)
		if launched == nil || !autoscaling.KeepsImage(launched.Template.ProviderConfig) {
			continue
		}
		if pin, _ := currentPin(r, other, v); pin.ImageDigest != "" {
			return pin.ImageDigest
		}
	}
	return ""
}

// currentPin returns the group's newest pin for the version's tag. Pins of what it runs come first, since a rollback
// leaves a newer one behind, and of these the one for the version's own content.
func currentPin(
	r fsm.Reader, g *autoscaling.Group, v *autoscaling.ConfigurationVersion,
) (newest autoscaling.ImagePin, found bool) {
	own := g.PinOf(v.Digest)
	if own != (autoscaling.ImagePin{}) && IsInUse(r, g, v.Digest) {
		return own, true
	}
	for _, pin := range slices.Backward(g.Images) {
		if imageOf(r, pin.Version) != v.Template.Image {
			continue
		}
		if IsInUse(r, g, pin.Version.Digest) {
			return pin, true
		}
		if !found {
			newest = pin
			found = true
		}
	}
	return newest, found
}

// IsInUse reports whether the group runs versions with this content, or its refresh may return to them.
func IsInUse(r fsm.Reader, g *autoscaling.Group, content string) bool {
	mayReturn := g.Refresh.Advances() || g.Refresh.GoesBack()
	isSource := mayReturn && g.Refresh.Source.Digest == content
	return isSource || RunsContent(r, g, content)
}

// imageOf returns the image of the versions with the reference's content, or "" if all are deleted.
func imageOf(r fsm.Reader, ref autoscaling.VersionRef) string {
	for v := range r.ConfigurationVersions(ref.Configuration) {
		if v.Digest == ref.Digest {
			return v.Template.Image
		}
	}
	return ""
}
