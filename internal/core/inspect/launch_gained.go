package inspect

import (
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/versions"
	"github.com/asctl/as/internal/core/lifecycle"
	"github.com/asctl/as/internal/core/plan"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
)

// A refresh of all instances changes the image without a change of the configuration, so nobody has decided what becomes
// of a path that only the new image declares as VOLUME. A group that is not exclusive would lose it with each instance.
// A deploy of another image gets only a warning: the apply of a Compose file may have accepted that loss.

// mayGainVolume reports whether the effect creates a machine of such a refresh. A group that scales is taken to have no
// data, unless it keeps its image, as the services of a Compose file do.
func (c *LaunchCheck) mayGainVolume(m plan.Machine) bool {
	g := c.group
	isTarget := g.Refresh.Advances() && c.version != nil && c.version.Digest == g.Refresh.Target.Digest
	if !isTarget || g.Exclusive || !c.KeepsVolumes || m.Action != plan.Ensure || m.Instance.ID.IsJob() {
		return false
	}
	if g.MustResolveImage(c.version) { // the launch is checked again once its tag is resolved
		return false
	}
	keepsImage := autoscaling.KeepsImage(c.version.Template.ProviderConfig)
	if g.Refresh.All {
		return keepsImage || g.Settings().Max == 1
	}
	source := c.Reader.ConfigurationVersion(g.Refresh.Source.Configuration, g.Refresh.Source.Version)
	return keepsImage && source.Template.Image != c.version.Template.Image
}

// refuseGainedVolume fails the launch if its image declares a path that the version says nothing about, and at which an
// instance from before the refresh has no volume. Without such an instance, the launch only gets a warning.
func (l *launchCheck) refuseGainedVolume() plan.Fact {
	if !l.mayGainVolume(l.m) {
		return nil
	}
	declared, err := l.engines.ImageVolumes(l.i, l.version)
	switch {
	case err != nil && !l.group.Refresh.All: // the call deals with it
		return nil
	case plan.FailsLaunch(err):
		return l.m.LaunchFailure(err)
	case err != nil:
		return l.retry(err)
	}
	open := slices.DeleteFunc(declared, func(path string) bool { return !l.version.Inherits(path) })
	if len(open) == 0 {
		return nil
	}
	old := l.instanceBeforeRefresh()
	if old == nil || !l.group.Refresh.All {
		l.unkept = note.VolumeUnkeptWarning(note.VolumeUnkept(open[0]))
		return nil
	}
	listed, err := l.engines.Volumes(old.Host, providers.VolumeQuery{Ephemeral: true})
	if err != nil {
		return l.retry(err)
	}
	for _, path := range open {
		if !hasUnnamedVolume(old, path, listed) {
			return l.whileDue(func(tx *fsm.Tx, i *autoscaling.Instance) { lifecycle.RefuseLaunch(tx, i, note.VolumeUnkept(path)) })
		}
	}
	return nil
}

// instanceBeforeRefresh returns one that runs the launch's content on a host that responds, or nil.
func (l *launchCheck) instanceBeforeRefresh() *autoscaling.Instance {
	content := versions.MatchVersion(l.Reader, l.version.Digest)
	for i := range l.Reader.Instances(l.group.UID) {
		h := l.Reader.Host(i.Provider, i.Host)
		canBeAsked := i.MachineRunning && assess.IsStaying(i) && h != nil && !h.IsSilent()
		if canBeAsked && i.CreateTime < l.group.Refresh.StartTime && content.Matches(i) {
			return i
		}
	}
	return nil
}

func hasUnnamedVolume(i *autoscaling.Instance, path string, listed []providers.Volume) bool {
	return slices.ContainsFunc(listed, func(v providers.Volume) bool {
		isKeptThere := v.Kept != nil && v.Kept.Path == path
		isThere := isKeptThere || v.EphemeralPath == path
		return isThere && isUser(i, &v)
	})
}
