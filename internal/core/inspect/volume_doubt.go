package inspect

import (
	"maps"
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/volumes"
	"github.com/asctl/as/internal/core/assess/admission"
	"github.com/asctl/as/internal/core/assess/storage"
	"github.com/asctl/as/internal/core/plan"
	"github.com/asctl/as/internal/providers"
)

// doubtNewVolumes returns the fact that the launch creates volumes which a silent host may have, or nil.
func (l *launchCheck) doubtNewVolumes() plan.Fact {
	if !l.KeepsVolumes || !l.group.FollowsVolumes() {
		return nil
	}
	doubt := storage.DoubtOfNewVolume(l.Reader, l.i.Provider)
	for _, was := range storage.NamedHomes(l.Reader, l.group, l.version) {
		isNew := admission.VolumeState(l.Reader, was) == volumes.Bound && l.here[was.Name] == nil
		if isNew && doubt != nil && was.Doubt == nil {
			next := new(*was)
			next.Doubt = doubt
			return recordChange{was, next}.write
		}
	}
	return nil
}

// remainingDoubt returns the record's doubt without the hosts that are gone or have no namesake of the volume.
func (s *survey) remainingDoubt(home *autoscaling.VolumeHome) *autoscaling.VolumeDoubt {
	if home.Doubt == nil {
		return nil
	}
	var doubt autoscaling.VolumeDoubt
	for _, host := range home.Doubt.Hosts {
		isUnknown := s.Host(s.provider, host) != nil && s.listings[host] == nil
		name := s.namesake(home, host)
		if isUnknown || name != "" {
			doubt.Hosts = append(doubt.Hosts, host)
		}
		if name != "" {
			doubt.Copies = append(doubt.Copies, s.measure(home.Doubt, host, name))
		}
	}
	if len(doubt.Hosts) == 0 {
		return nil
	}
	if len(doubt.Copies) > 0 {
		doubt.Copies = slices.Insert(doubt.Copies, 0, s.measure(home.Doubt, home.Host, home.Name))
	}
	return &doubt
}

// namesake returns the host's volume that the group would have got in place of the new one, or "".
func (s *survey) namesake(home *autoscaling.VolumeHome, host string) string {
	own := s.VolumeOwner(s.provider, home.Name, home.Host)
	other := s.VolumeOwner(s.provider, home.Name, host)
	isForeign := own != nil && other != nil && own.Namespace != other.Namespace
	if isForeign || host == home.Host {
		return ""
	}
	for _, name := range slices.Sorted(maps.Keys(s.listings[host])) {
		v := s.listings[host][name]
		hasSamePath := home.Kept && v.LastMount != nil && mountOf(v) == home.Mount
		isSame := name == home.Name || hasSamePath
		if isSame && v.Mark == "" {
			return name
		}
	}
	return ""
}

// measure returns the size and the age of a volume. It asks once, because a host then reads all of its volumes.
func (s *survey) measure(known *autoscaling.VolumeDoubt, host, name string) autoscaling.VolumeCopy {
	for _, c := range known.Copies {
		if c.Host == host && c.Name == name && c.SizeBytes >= 0 {
			return c
		}
	}
	c := autoscaling.VolumeCopy{Host: host, Name: name, SizeBytes: -1}
	if s.listings[host][name] == nil {
		return c
	}
	if created := s.listings[host][name].CreateTime; !created.IsZero() {
		c.CreateTime = autoscaling.TimeOf(created)
	}
	listed, err := s.engines.Volumes(host, providers.VolumeQuery{Names: []string{name}, Sizes: true})
	if err == nil && len(listed) > 0 && listed[0].SizeBytes != nil {
		c.SizeBytes = *listed[0].SizeBytes
	}
	return c
}
