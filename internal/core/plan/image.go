package plan

import (
	"errors"
	"slices"
	"strconv"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/lifecycle"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
)

// PinnedSpec is VersionSpec with the image that the group has pinned for the version, if it has.
func PinnedSpec(g *autoscaling.Group, v *autoscaling.ConfigurationVersion) providers.MachineSpec {
	s, pin := VersionSpec(v), g.PinOf(v.Digest)
	s.ImageDigest = pin.ImageDigest
	if pin.Refresh != 0 {
		s.RenewImage = true
		s.Version += "#" + string(g.UID) + "/" + strconv.Itoa(int(pin.Refresh)) // hosts pull the image once more
	}
	return s
}

// launchSpec is PinnedSpec for an instance or a job.
func launchSpec(g *autoscaling.Group, v *autoscaling.ConfigurationVersion, i *autoscaling.Instance) providers.MachineSpec {
	s, f := PinnedSpec(g, v), g.Refresh
	if f == nil {
		return s
	}
	s.ExactImage = f.State == autoscaling.RefreshRollingBack && f.Source.Digest == v.Digest
	hasPin := g.PinOf(v.Digest) != autoscaling.ImagePin{}
	if !hasPin && f.All && f.Target.Digest == v.Digest && i.CreateTime >= f.StartTime { // the version pins no image
		s.Version += "#" + refreshName(g)
	}
	return s
}

// MustResolveImage reports whether the tag of the instance's image has to be resolved before its machine is created.
func (m Machine) MustResolveImage(r fsm.Reader) bool {
	v := r.ConfigurationVersion(m.Instance.Configuration, m.Instance.Version)
	return r.Group(m.Instance.Group).MustResolveImage(v)
}

// ImageResolved returns the fact that the tag has resolved to the image. r is the state in which it had to be. Of
// several launches that ask concurrently, the first to be written decides for all.
func (m Machine) ImageResolved(r fsm.Reader, image providers.ResolvedImage) Fact {
	i := m.Instance
	v := r.ConfigurationVersion(i.Configuration, i.Version)
	asked := r.Group(i.Group).PinOf(v.Digest)
	return func(tx *fsm.Tx) { lifecycle.PinImage(tx, i.Group, v, asked, image.Digest) }
}

// ImageStale returns the warning that the launch goes on with a copy that its host could not renew.
func (m Machine) ImageStale(problem string) Fact {
	i := m.Instance
	return func(tx *fsm.Tx) {
		if live := lifecycle.LiveInstance(tx, i.Group, i.ID); live != nil {
			lifecycle.WarnOfLaunch(tx, live, note.ImageNotRenewed(i.Host, note.Text(problem)))
		}
	}
}

// RollbackFailed returns the fact that the group's rollback cannot have its image, or nil if the error does not say so.
func RollbackFailed(group autoscaling.UID, err error) Fact {
	if !errors.Is(err, providers.ErrImageGone) {
		return nil
	}
	return func(tx *fsm.Tx) { lifecycle.FailRollback(tx, group, note.Text(err.Error())) }
}

// maxHostsAsked bounds the hosts through which a tag is looked up, since a registry may count wrong passwords.
const maxHostsAsked = 2

// HostsToAsk returns responding hosts through which to look up the version's tag, those with instances of the group
// first: they are known to have reached the registry.
func HostsToAsk(r fsm.Reader, g *autoscaling.Group, v *autoscaling.ConfigurationVersion) (hosts []string) {
	add := func(h *autoscaling.Host) {
		responds := h != nil && !h.Missing && !h.IsSilent()
		if responds && len(hosts) < maxHostsAsked && !slices.Contains(hosts, h.ID) {
			hosts = append(hosts, h.ID)
		}
	}
	for i := range r.Instances(g.UID) {
		add(r.Host(v.Template.Provider, i.Host))
	}
	for h := range r.Hosts(v.Template.Provider) {
		add(h)
	}
	return hosts
}
