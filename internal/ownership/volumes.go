package ownership

import (
	"maps"
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/lifecycle"
)

// Volume is a named volume. Each host has its own.
type Volume struct {
	Name
	Host string // "": the provider has not reported its hosts yet
}

// Mount is a group's use of a volume.
type Mount struct {
	Volume
	Writable bool
}

// Mounts returns what the group's instances mount, and what its launches may mount.
func (p Policy) Mounts(r fsm.Reader, g *autoscaling.Group) (mounts []Mount) {
	if len(p.Volumes) == 0 {
		return nil
	}
	add := func(v *autoscaling.ConfigurationVersion, hosts func() []string) {
		if v == nil || p.Volumes[v.Template.Provider] == nil {
			return
		}
		writable := p.Volumes[v.Template.Provider](v.Template.ProviderConfig)
		for _, id := range slices.Sorted(maps.Keys(writable)) {
			for _, host := range hosts() {
				mounts = append(mounts, Mount{Volume{Name{v.Template.Provider, id}, host}, writable[id]})
			}
		}
	}
	for _, v := range launchVersions(r, g) {
		add(v, func() []string { return launchHosts(r, g, &v.Template) })
	}
	type placed struct {
		configuration autoscaling.UID
		version       int32
		host          string
	}
	seen := map[placed]bool{}
	for i := range r.Instances(g.UID) {
		if key := (placed{i.Configuration, i.Version, i.Host}); !seen[key] {
			seen[key] = true
			add(r.ConfigurationVersion(i.Configuration, i.Version), func() []string { return []string{i.Host} })
		}
	}
	return mounts
}

// launchVersions returns the versions that the group may launch. Missing ones are nil.
func launchVersions(r fsm.Reader, g *autoscaling.Group) []*autoscaling.ConfigurationVersion {
	named, _ := lifecycle.NamedVersion(r, g)
	versions := []*autoscaling.ConfigurationVersion{named}
	if f := g.Refresh; f.Governs() {
		for _, ref := range []autoscaling.VersionRef{f.Source, f.Goal()} {
			versions = append(versions, r.ConfigurationVersion(ref.Configuration, ref.Version))
		}
	}
	for v := range r.VersionCounts(g.UID) { // each may become the source of a refresh
		if v != named {
			versions = append(versions, v)
		}
	}
	return versions
}

// launchHosts returns the hosts that the group's zones and the template's selector allow, whatever their state.
func launchHosts(r fsm.Reader, g *autoscaling.Group, t *autoscaling.Template) (ids []string) {
	hosts := slices.Collect(r.Hosts(t.Provider))
	if len(hosts) == 0 {
		return []string{""}
	}
	inZones := func(h *autoscaling.Host) bool { return h.Zone == "" || g.HasZone(h.Zone) }
	onlyDefault := len(g.Zones) == 1 && g.HasZone(autoscaling.DefaultZone)
	hasHome := slices.ContainsFunc(hosts, func(h *autoscaling.Host) bool { return !h.Missing && inZones(h) })
	spreads := onlyDefault && !hasHome // see lifecycle.WithZones
	for _, h := range hosts {
		reached := spreads || inZones(h)
		if reached && h.HasLabels(t.HostSelector) {
			ids = append(ids, h.ID)
		}
	}
	return ids
}

// GuardVolumes notes what groups mount before a change. The result takes the same groups after it. It refuses a mount
// that is new, or newly writable, if a group that the caller may not edit has the volume.
func (p Policy) GuardVolumes(tx *fsm.Tx, before ...*autoscaling.Group) func(after ...*autoscaling.Group) error {
	if len(p.Volumes) == 0 || editsAll(tx) {
		return func(...*autoscaling.Group) error { return nil }
	}
	had, changed := map[Mount]bool{}, map[autoscaling.UID]bool{}
	for _, g := range before {
		changed[g.UID] = true
		for _, m := range p.Mounts(tx.Reader, g) {
			had[m], had[Mount{Volume: m.Volume}] = true, true
		}
	}
	return func(after ...*autoscaling.Group) error {
		added := map[Volume]bool{}
		for _, g := range after {
			for _, m := range p.Mounts(tx.Reader, g) {
				if !had[m] {
					added[m.Volume] = true
				}
			}
		}
		return p.checkVolumes(tx, added, changed)
	}
}

func (p Policy) checkVolumes(tx *fsm.Tx, added map[Volume]bool, changed map[autoscaling.UID]bool) error {
	if len(added) == 0 {
		return nil
	}
	for other := range tx.Groups("") {
		if changed[other.UID] || tx.Rights.Edits(other) {
			continue
		}
		for _, m := range p.Mounts(tx.Reader, other) {
			if added[m.Volume] {
				return denied(tx, "mount volume %s, which a group outside the scope of its grants uses; "+
					"choose another name, or ask an editor of both groups", m.Name)
			}
		}
	}
	return nil
}
