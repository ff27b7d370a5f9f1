package inspect

import (
	"maps"
	"slices"
	"strings"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess/storage"
	"github.com/asctl/as/internal/core/plan"
	"github.com/asctl/as/internal/providers"
)

// ChecksStart reports whether a machine needs another check between its creation and its start. Only then do its kept
// volumes exist, and they are recorded before anything is written to them.
func (c *LaunchCheck) ChecksStart(m plan.Machine) bool {
	return c.KeepsVolumes && c.Reader.Group(m.Instance.Group).Exclusive
}

// survey returns the fact that brings the records of the group's volumes up to date, or nil if they are.
func (l *launchCheck) survey() plan.Fact {
	own := l.Reader.Host(l.i.Provider, l.i.Host)
	if !l.KeepsVolumes || !l.group.FollowsVolumes() || own == nil {
		return nil
	}
	s := survey{Reader: l.Reader, provider: l.i.Provider, engines: l.engines, launch: l.i}
	s.records = storage.VolumeHomes(l.Reader, l.group, l.version)
	earlier := storage.NamedHomes(l.Reader, l.group, lastServedVersion(l.Reader, l.group))
	for _, home := range slices.AppendSeq(earlier, l.Reader.VolumesMountedBy(l.group.Namespace, l.group.ID)) {
		if !slices.Contains(s.records, home) {
			s.records = append(s.records, home)
		}
	}
	hosts := []*autoscaling.Host{own}
	lacksOne := slices.ContainsFunc(l.names, func(name string) bool { return l.follows(name) && l.here[name] == nil })
	mayBeElsewhere := l.group.Exclusive || lacksOne
	if l.m.Action == plan.Ensure && mayBeElsewhere {
		hosts = slices.Collect(l.Reader.Hosts(l.i.Provider))
	}
	fact, err := s.run(hosts)
	if err != nil {
		return l.retry(err)
	}
	if fact != nil {
		return fact
	}
	return l.addInheritedMounts(s.listings[own.ID])
}

// earlierVolumes returns the records of the volumes that an exclusive group had last, and that the launch does not name.
func (l *launchCheck) earlierVolumes() (homes []*autoscaling.VolumeHome) {
	if !l.group.Exclusive {
		return nil
	}
	for home := range l.Reader.VolumesMountedBy(l.group.Namespace, l.group.ID) {
		isNamed, _ := l.version.Mounts(home.Name)
		if !isNamed && !home.Left && home.Provider == l.i.Provider {
			homes = append(homes, home)
		}
	}
	return homes
}

// addInheritedMounts lets the checks of owners and writers see the named volumes that the machine has inherited, also
// if another group has taken one since. It waits for one whose record is of another host: nothing would bind the group.
func (l *launchCheck) addInheritedMounts(listing map[string]*providers.Volume) plan.Fact {
	for _, name := range slices.Sorted(maps.Keys(listing)) {
		v := listing[name]
		if v.Kept != nil || !isUser(l.i, v) || slices.Contains(l.names, name) {
			continue
		}
		switch home := l.Reader.VolumeHome(l.i.Provider, name); {
		case home == nil || home.Host == l.i.Host:
		case storage.IsVolumeTaken(l.Reader, l.group, home):
			return l.wait(storage.DescribeRival(l.Reader, l.group, home))
		default:
			return l.wait(note.VolumeOnSeveralHosts(home.Host+", "+l.i.Host, name))
		}
		l.names = append(l.names, name)
		l.writable[name] = true
		l.here[name] = v
	}
	return nil
}

// recordWarnings returns a warning for each volume that a machine starts without, and for each that is in doubt.
func (l *launchCheck) recordWarnings() (warnings []note.Note) {
	if !l.group.FollowsVolumes() {
		return nil
	}
	last := storage.LastServed(l.Reader, l.group)
	for _, home := range l.earlierVolumes() {
		wasRemoved := home.Host == l.i.Host && l.here[home.Name] == nil
		switch {
		case l.m.Action != plan.Start || isUser(l.i, l.here[home.Name]):
		case !wasRemoved:
			warnings = append(warnings, note.VolumeLeftBehind(home.Name, home.Mount.Path, home.Host))
		case last != nil:
			warnings = append(warnings, note.VolumeWasRemoved(home.Name, home.Host, last.ID))
		}
	}
	for _, home := range storage.VolumeHomes(l.Reader, l.group, l.version) {
		isNew := last == nil || last.Host != home.Host || l.here[home.Name] == nil
		if isNew && home.Doubt != nil {
			warnings = append(warnings, note.VolumeCreatedBlind(home.Name, strings.Join(home.Doubt.Hosts, " or ")))
		}
	}
	return warnings
}
