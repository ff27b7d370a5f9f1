package storage

import (
	"cmp"
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/fsm"
)

// Some programs file their data under the host name, so the records of an exclusive group's volumes have one. The first
// machine gets none, and the records take the one that its engine has generated. That also covers a machine whose
// records have none yet, as after an upgrade.

// generatedHostnameLength is how much of a container's id its engine takes for the host name.
const generatedHostnameLength = 12

// HostnameHomes returns the records that have the host name of the version's machines. Shared volumes come last.
func HostnameHomes(r fsm.Reader, g *autoscaling.Group, v *autoscaling.ConfigurationVersion) []*autoscaling.VolumeHome {
	if !g.Exclusive || v == nil {
		return nil
	}
	named := slices.DeleteFunc(NamedHomes(r, g, v), func(home *autoscaling.VolumeHome) bool {
		_, writes := v.Mounts(home.Name)
		return !writes
	})
	var own, shared []*autoscaling.VolumeHome
	for _, home := range append(named, InheritedHomes(r, g, v)...) {
		if sharedAs(g, home) != "" {
			shared = append(shared, home)
		} else {
			own = append(own, home)
		}
	}
	return append(own, shared...)
}

// writtenHomes is HostnameHomes for one instance. A volume that has come with a later version is not among them, although
// a rollback would inherit it.
func writtenHomes(r fsm.Reader, g *autoscaling.Group, i *autoscaling.Instance) []*autoscaling.VolumeHome {
	v := r.ConfigurationVersion(i.Configuration, i.Version)
	return slices.DeleteFunc(HostnameHomes(r, g, v), func(home *autoscaling.VolumeHome) bool {
		namesIt := func(version *autoscaling.ConfigurationVersion) bool {
			return slices.Contains(g.FollowedVolumes(version), home.Name)
		}
		return i.Served && !namesIt(v) && slices.ContainsFunc(VersionsInUse(r, g), namesIt)
	})
}

// HomesWithoutHostname returns the records that should have the host name of the version's machines, if none has one.
func HomesWithoutHostname(r fsm.Reader, g *autoscaling.Group, v *autoscaling.ConfigurationVersion) []*autoscaling.VolumeHome {
	homes := HostnameHomes(r, g, v)
	if recordedHostname(r, g, homes) != "" {
		return nil
	}
	return homes
}

// recordedHostname chooses among the records' names. The volumes that the group has served with come before those
// that it gets now.
func recordedHostname(r fsm.Reader, g *autoscaling.Group, homes []*autoscaling.VolumeHome) (name string) {
	if len(homes) == 0 {
		return ""
	}
	var before []*autoscaling.VolumeHome
	if last := LastServed(r, g); last != nil {
		before = VolumeHomes(r, g, r.ConfigurationVersion(last.Configuration, last.Version))
	}
	for _, home := range homes {
		recorded := hostnameIn(r, g, home, home.Hostnames)
		if recorded != "" && slices.Contains(before, home) {
			return recorded
		}
		name = cmp.Or(name, recorded)
	}
	return name
}

// Hostname returns the host name that the volumes give a new instance of the version, or "".
func Hostname(r fsm.Reader, g *autoscaling.Group, v *autoscaling.ConfigurationVersion) string {
	return avoidServiceNames(r, g, recordedHostname(r, g, HostnameHomes(r, g, v)))
}

// avoidServiceNames adds a suffix to the service name of another group, or the engine's DNS would send its clients here.
func avoidServiceNames(r fsm.Reader, g *autoscaling.Group, name string) string {
	if name == "" {
		return ""
	}
	for other := range r.NamedGroups(g.Namespace) {
		if other.UID != g.UID && other.HasServiceName(name) {
			return name + "-0"
		}
	}
	return name
}

// RenamedHomes returns the records that get the host name of the instance, which may be nil. A record that has a name
// loses it only when an instance enters service: to that of another volume, or from one configured name to the next.
// A generated name outlasts a configured one, since a rollback needs it.
func RenamedHomes(r fsm.Reader, g *autoscaling.Group, i *autoscaling.Instance) (changed []*autoscaling.VolumeHome) {
	if g == nil || !g.Exclusive || i == nil || i.ID.IsJob() {
		return nil
	}
	v := r.ConfigurationVersion(i.Configuration, i.Version)
	homes := writtenHomes(r, g, i)
	if len(homes) == 0 || assess.AwaitsMove(r, g) {
		return nil
	}
	name := cmp.Or(recordedHostname(r, g, homes), v.Hostname(), generatedHostname(r, g, i, homes))
	entersService := i.State == autoscaling.InService && !i.Served
	if entersService && name == lastConfiguredHostname(r, g) {
		name = cmp.Or(v.Hostname(), name)
	}
	for _, home := range homes {
		recorded := hostnameIn(r, g, home, home.Hostnames)
		mayChange := recorded == "" || recorded == name || entersService
		if mayChange && home.Hostnames.Of(g.ID) != name && mayClaimHostname(r, g, i, home, name) {
			changed = append(changed, WithHostname(r, g, home, name))
		}
	}
	return changed
}

// mayClaimHostname reports whether the instance may record the name as its group's, which takes it from any other group.
// Only a launch takes a name over, and only on a volume that no rival has. Otherwise two groups would take it from each
// other without end, and a launch, which waits for the record, would never go on.
func mayClaimHostname(r fsm.Reader, g *autoscaling.Group, i *autoscaling.Instance, home *autoscaling.VolumeHome, name string) bool {
	if i.Served && slices.Contains(home.Hostnames.Names(), name) {
		return false
	}
	return !IsVolumeTaken(r, g, home)
}

// lastConfiguredHostname returns the host name in the version that has served last, or "".
func lastConfiguredHostname(r fsm.Reader, g *autoscaling.Group) string {
	if last := LastServed(r, g); last != nil {
		if v := r.ConfigurationVersion(last.Configuration, last.Version); v != nil {
			return v.Hostname()
		}
	}
	return ""
}

// generatedHostname returns that of the instance's machine, or else of the one that has served last with one of the
// volumes; or "". Other volumes may have a name that only their engine knows.
func generatedHostname(r fsm.Reader, g *autoscaling.Group, i *autoscaling.Instance, homes []*autoscaling.VolumeHome) string {
	id := i.MachineID
	if last := LastServed(r, g); id == "" && last != nil {
		before := writtenHomes(r, g, last)
		if slices.ContainsFunc(homes, func(home *autoscaling.VolumeHome) bool { return slices.Contains(before, home) }) {
			id = last.MachineID
		}
	}
	return id[:min(len(id), generatedHostnameLength)]
}

// OwnHostname returns the name that the engine has generated for the instance's machine, whose id may not be recorded yet.
// It is "" if the machine was given a name.
func OwnHostname(r fsm.Reader, g *autoscaling.Group, i *autoscaling.Instance, machineID string) string {
	v := r.ConfigurationVersion(i.Configuration, i.Version)
	if !g.Exclusive || v == nil || cmp.Or(v.Hostname(), Hostname(r, g, v)) != "" {
		return ""
	}
	return machineID[:min(len(machineID), generatedHostnameLength)]
}

// HostnameDue reports whether RecordHostname has something to write.
func HostnameDue(r fsm.Reader, g *autoscaling.Group) bool {
	return g.Exclusive && len(RenamedHomes(r, g, LastServed(r, g))) > 0
}
