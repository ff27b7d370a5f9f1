package inspect

import (
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/volumes"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/admission"
	"github.com/asctl/as/internal/core/assess/storage"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
)

// revised returns the record as the listings have it, or nil if it is of no use any more.
func (s *survey) revised(was *autoscaling.VolumeHome) *autoscaling.VolumeHome {
	home := new(*was)
	switch state := admission.VolumeState(s.Reader, was); {
	case state == volumes.Bound, state == volumes.Released:
	case state == volumes.Reserved && s.isOnlyInherited(was): // no launch looks for its data, which was last seen there
		home.Store = s.Host(s.provider, home.Host).Store
	default:
		return was
	}
	s.relocate(home)
	h := s.Host(s.provider, home.Host)
	isListed := s.listings[home.Host] != nil && home.IsOn(h)
	v := s.listings[home.Host][home.Name]
	wasRemoved := isListed && v == nil
	isSilent := h != nil && h.IsSilent()
	wentWithHost := h == nil && home.Kept && home.Released
	isNamed := storage.IsVolumeNamed(s.Reader, was)
	isNeeded := isNamed || storage.HeirOf(s.Reader, was) != nil
	switch {
	case wasRemoved && !isNeeded, wentWithHost && !isNeeded:
		return nil
	case wasRemoved && !isNamed: // the record stays for the warning of the next launch
		home.Released = true
	case wasRemoved:
		home.Mount = autoscaling.VolumeMount{}
	case isSilent && home.Mount.Group == "":
		home.Mount = s.servedMount(home)
	case !isListed, v.Mark != "":
	case v.LastMount == nil: // its path has another volume
		home.Left = home.Mount.Group != ""
	default:
		s.describeMount(home, v)
	}
	switch g := s.GroupByID(home.Mount.Namespace, home.Mount.Group); {
	case g == nil:
	case !home.Left:
		home.Left = s.servesWithout(g, home)
	case isListed && s.isMountedBy(g, v) && v.LastMount != nil:
		home.Left = false
		home.Released = h.IsBought()
	case isListed && v != nil && v.LastMount != nil && s.servedMount(home) == home.Mount: // between two surveys
		home.Left = false
	}
	if home.Released && isListed && s.hasSettledWithOuter(home, v) {
		home.Released = false
	}
	isElsewhere := s.launch != nil && s.launch.Host != home.Host
	if isElsewhere && admission.IsForcedOut(s.Reader, was) { // the drain may end before the launch does
		home.Released = true
	}
	if s.launch == nil { // a launch does not wait for sizes
		home.Doubt = s.remainingDoubt(home)
	}
	return home
}

// hasSettledWithOuter reports whether a kept volume is in use within a shared one that is not released. No launch may end
// its own release, since it passes from one sharer to the next.
func (s *survey) hasSettledWithOuter(home *autoscaling.VolumeHome, v *providers.Volume) bool {
	g := s.GroupByID(home.Mount.Namespace, home.Mount.Group)
	h := s.Host(s.provider, home.Host)
	if g == nil || !g.Shares(home.Below) || h.Cordoned || h.IsBought() || s.launch != nil {
		return false
	}
	outer := s.VolumeHome(s.provider, home.Below)
	return admission.VolumeState(s.Reader, outer) == volumes.Bound && outer.IsOn(h) && s.isMountedBy(g, v)
}

// servedMount returns where the last instance of an exclusive group has written a named volume, or nothing. A survey
// may have missed that instance.
func (s *survey) servedMount(home *autoscaling.VolumeHome) (none autoscaling.VolumeMount) {
	g := s.Group(home.Group)
	if g == nil || !g.Exclusive {
		return none
	}
	last := storage.LastServed(s.Reader, g)
	v := lastServedVersion(s.Reader, g)
	if v == nil || last.Host != home.Host {
		return none
	}
	if _, writes := v.Mounts(home.Name); writes {
		return autoscaling.VolumeMount{Namespace: g.Namespace, Group: g.ID, Path: v.MountPath(home.Name)}
	}
	return none
}

// lastServedVersion may return nil.
func lastServedVersion(r fsm.Reader, g *autoscaling.Group) *autoscaling.ConfigurationVersion {
	if last := storage.LastServed(r, g); last != nil {
		return r.ConfigurationVersion(last.Configuration, last.Version)
	}
	return nil
}

func (s *survey) isOnlyInherited(home *autoscaling.VolumeHome) bool {
	hasHost := s.Host(s.provider, home.Host) != nil
	return hasHost && storage.HeirOf(s.Reader, home) != nil && !storage.IsVolumeNamed(s.Reader, home)
}

// relocate gives the record the one host that has the volume, if that cannot be an outdated copy. That is so if a move
// has replaced the recorded one, if a person has removed one that was in doubt, if the name is unique, or if its heir
// has got it there after a release.
func (s *survey) relocate(home *autoscaling.VolumeHome) {
	holder := s.onlyHolder(home.Name)
	if holder == nil || home.IsOn(holder) {
		return
	}
	h := s.Host(s.provider, home.Host)
	v := s.listings[home.Host][home.Name]
	wasRemoved := s.listings[home.Host] != nil && v == nil
	isGone := wasRemoved || h == nil || !home.IsOn(h)
	isNamesake := func(c autoscaling.VolumeCopy) bool { return c.Host == holder.ID }
	wasChosen := wasRemoved && home.Doubt != nil && slices.ContainsFunc(home.Doubt.Copies, isNamesake)
	wasReplaced := v != nil && v.Mark == providers.VolumeReplaced
	isFoundAgain := isGone && home.Kept
	heir := storage.HeirOf(s.Reader, s.VolumeHome(s.provider, home.Name))
	isInUse := home.Released && heir != nil && s.isMountedBy(heir, s.listings[holder.ID][home.Name])
	if wasChosen || wasReplaced || isFoundAgain || isInUse {
		home.Released = home.Released && !isInUse
		home.Host = holder.ID
		home.Store = holder.Store
		home.Doubt = nil
	}
}

// isMountedBy reports whether an instance or a job that the group keeps has the volume, which may be nil.
func (s *survey) isMountedBy(g *autoscaling.Group, v *providers.Volume) bool {
	for i := range s.InstancesAndJobs(g.UID) {
		if assess.IsStaying(i) && isUser(i, v) {
			return true
		}
	}
	return false
}

func isUser(i *autoscaling.Instance, v *providers.Volume) bool {
	return v != nil && slices.ContainsFunc(v.Users, func(u providers.VolumeUser) bool { return u.Instance == string(i.ID) })
}

// servesWithout reports whether the group has settled without the volume. A deploy may still roll back. The
// machine is looked for last: a volume also lacks its user if that has been removed.
func (s *survey) servesWithout(g *autoscaling.Group, home *autoscaling.VolumeHome) bool {
	if home.Kept && !g.Exclusive { // it gets the volume back by becoming exclusive again
		return false
	}
	i := SettledInstance(s.Reader, g)
	if i == nil || s.listings[i.Host] == nil || isUser(i, s.listings[i.Host][home.Name]) {
		return false
	}
	machines, _ := s.engines.Machines(i.Host) // the next survey tries again
	return slices.ContainsFunc(machines, func(m providers.Machine) bool { return m.Instance == string(i.ID) })
}

// SettledInstance returns an instance that the group has in service while no deploy runs, or nil.
func SettledInstance(r fsm.Reader, g *autoscaling.Group) *autoscaling.Instance {
	if g.Refresh.Runs() {
		return nil
	}
	for i := range r.Instances(g.UID) {
		if i.State == autoscaling.InService {
			return i
		}
	}
	return nil
}
