package autoscaling

import (
	"encoding/json"
	"slices"
)

// ImagePin is the image that a group launches for the versions with one content, whatever their tag names later.
type ImagePin struct {
	// Version is the one for which the tag is resolved. The pin holds for all versions with its Digest.
	Version VersionRef `cbor:"1,keyasint,omitempty"`
	// Refresh is the refresh of all instances that had the tag resolved again; 0: none.
	Refresh int32 `cbor:"2,keyasint,omitempty"`
	// Resolved is set before the first machine is created. ImageDigest stays empty if there is nothing to pin, as for an
	// image that was loaded on its host.
	Resolved    bool   `cbor:"3,keyasint,omitempty"`
	ImageDigest string `cbor:"4,keyasint,omitempty"`
}

// PinOf returns the pin of the versions with this content, or the zero value.
func (g *Group) PinOf(content string) ImagePin {
	if n := slices.IndexFunc(g.Images, func(p ImagePin) bool { return p.Version.Digest == content }); n >= 0 {
		return g.Images[n]
	}
	return ImagePin{}
}

// ImageDigest returns the digest that the group has recorded for the version, which may be nil; "": none.
func (g *Group) ImageDigest(v *ConfigurationVersion) string {
	if v == nil {
		return ""
	}
	return g.PinOf(v.Digest).ImageDigest
}

// FollowsTag reports whether each launch of the version, which may be nil, gets what its tag names on the host by then.
func (g *Group) FollowsTag(v *ConfigurationVersion) bool {
	if v == nil || IsPushedImage(v.Template.Image) {
		return false
	}
	pin := g.PinOf(v.Digest)
	return pin.Resolved && pin.ImageDigest == ""
}

// MustResolveImage reports whether the version's tag has to be resolved before the group creates a machine of it.
func (g *Group) MustResolveImage(v *ConfigurationVersion) bool {
	if pin := g.PinOf(v.Digest); pin != (ImagePin{}) {
		return !pin.Resolved
	}
	return v.PinsImage
}

// KeepsImage reports whether a template's ProviderConfig has keepImage: only another tag, or a refresh of all instances,
// changes the image.
func KeepsImage(providerConfig []byte) bool {
	var config struct {
		KeepImage bool `json:"keepImage"`
	}
	return json.Unmarshal(providerConfig, &config) == nil && config.KeepImage
}

// GoesBack reports whether the refresh has turned away from its target. f may be nil.
func (f *RefreshStatus) GoesBack() bool {
	return f != nil && !f.Advances() && f.State != RefreshSuccessful
}

// Withdraws reports whether the instance, whose version has this content, runs the image of a refresh of all instances
// that has not succeeded. Earlier launches do not count, whatever they run. Nor do later ones: a host whose tag was
// moved would get them again and again. f may be nil.
func (f *RefreshStatus) Withdraws(i *Instance, content string) bool {
	if !f.GoesBack() || f.EarlierImage.ImageDigest == "" || f.EarlierImage.Version.Digest != content {
		return false
	}
	turn := f.RollbackTime
	if turn == Never {
		turn = f.EndTime
	}
	isOfRefresh := f.RenewalTime <= i.CreateTime && i.CreateTime <= turn
	return isOfRefresh && i.MachineID != "" && i.ImageDigest != f.EarlierImage.ImageDigest
}
