package ownership

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/versions"
	"github.com/asctl/as/internal/fsm"
)

// use is what a group mounts or may mount, at one moment.
type use struct {
	group  *autoscaling.Group
	party  party
	mounts map[Name]map[string]access // by volume and host
	// choices describe the volumes and hosts that its editors have chosen for its next launches.
	choices []string
}

func (u *use) add(m Mount) {
	if u.mounts == nil {
		u.mounts = map[Name]map[string]access{}
	}
	if u.mounts[m.Name] == nil {
		u.mounts[m.Name] = map[string]access{}
	}
	u.mounts[m.Name][m.Host] = max(u.mounts[m.Name][m.Host], accessOf(m.Writable))
}

func (u *use) names() []Name {
	return slices.SortedFunc(maps.Keys(u.mounts), func(a, b Name) int {
		return cmp.Or(cmp.Compare(a.Provider, b.Provider), cmp.Compare(a.ID, b.ID))
	})
}

// meets returns the most that u does with the volume on a host where the other group has it, too.
func (u *use) meets(volume Name, other *use) (most access) {
	for host, a := range u.mounts[volume] {
		if other.mounts[volume][host] != noAccess {
			most = max(most, a)
		}
	}
	return most
}

func (u *use) choosesAnew(was *use) bool {
	return slices.ContainsFunc(u.choices, func(c string) bool { return !slices.Contains(was.choices, c) })
}

// uses finds the uses of many groups, and decodes each version once.
type uses struct {
	policy Policy
	r      fsm.Reader
}

func (p Policy) newUses(r fsm.Reader) uses {
	cached := Policy{Volumes: map[string]func([]byte) map[string]bool{}}
	for provider, decode := range p.Volumes {
		decoded := map[string]map[string]bool{}
		cached.Volumes[provider] = func(config []byte) map[string]bool {
			if _, done := decoded[string(config)]; !done {
				decoded[string(config)] = decode(config)
			}
			return decoded[string(config)]
		}
	}
	return uses{cached, r}
}

func (x uses) of(g *autoscaling.Group) *use {
	u := &use{group: g, party: partyOf(g)}
	if !x.policy.namesVolumes(x.r, g) {
		return u // without reading its instances
	}
	x.policy.eachMount(x.r, []*autoscaling.Group{g}, u.add)
	named, _ := assess.NamedVersion(x.r, g)
	for _, v := range []*autoscaling.ConfigurationVersion{named, assess.ConfigurationOf(x.r, versions.AtRefreshGoal(g))} {
		if volumes := x.policy.VolumesOf(v); len(volumes) > 0 {
			u.choices = append(u.choices, fmt.Sprint(v.Template.Provider, volumes, v.Template.HostSelector, g.Zones))
		}
	}
	if named != nil && len(g.SharedVolumes) > 0 {
		u.choices = append(u.choices, fmt.Sprint(named.Template.Provider, g.SharedVolumes, named.Template.HostSelector, g.Zones))
	}
	return u
}

// partners returns the uses of the changed groups, and of those with which one of them needs a share at that scope: groups
// with volumes, and the owners of volumes that are left behind. changed stands in for the same groups of the state. The
// other groups are copies.
func (x uses) partners(changed []*autoscaling.Group, scope autoscaling.EditScope) []*use {
	var all []*use
	byName := map[[2]string]*use{}
	find := func(g *autoscaling.Group) *use {
		key := [2]string{g.Namespace, g.ID}
		if byName[key] == nil {
			byName[key] = x.of(g)
			all = append(all, byName[key])
		}
		return byName[key]
	}
	var parties []party
	for _, g := range changed {
		find(g)
		parties = append(parties, partyOf(g).narrowedTo(scope))
	}
	isPartner := func(g *autoscaling.Group) bool {
		return byName[[2]string{g.Namespace, g.ID}] != nil || slices.ContainsFunc(parties, partyOf(g).needsShare)
	}
	for g := range x.r.Groups("") {
		if isPartner(g) && x.policy.namesVolumes(x.r, g) {
			find(new(*g))
		}
	}
	for o := range x.r.VolumeOwners() {
		if g := groupOf(x.r, o); isPartner(g) {
			find(new(*g)).add(Mount{Volume: Volume{Name{o.Provider, o.Name}, o.Host}})
		}
	}
	return all
}

// namesVolumes reports whether a version that the group may launch has volumes, even if no host suits it now.
func (p Policy) namesVolumes(r fsm.Reader, g *autoscaling.Group) bool {
	hasVolumes := func(v *autoscaling.ConfigurationVersion) bool { return len(p.VolumesOf(v)) > 0 }
	return len(g.SharedVolumes) > 0 || slices.ContainsFunc(launchVersions(r, g), hasVolumes)
}

// VolumesOf returns the volumes of a version, which may be nil, and whether each is writable.
func (p Policy) VolumesOf(v *autoscaling.ConfigurationVersion) map[string]bool {
	if v == nil || len(v.Template.ProviderConfig) == 0 || p.Volumes[v.Template.Provider] == nil {
		return nil
	}
	return p.Volumes[v.Template.Provider](v.Template.ProviderConfig)
}
