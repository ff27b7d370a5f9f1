package ownership

import (
	"maps"
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/fsm"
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
	if len(p.Volumes) > 0 {
		p.eachMount(r, []*autoscaling.Group{g}, func(m Mount) { mounts = append(mounts, m) })
	}
	return mounts
}

// eachMount visits the mounts of each version once for each host, however many of the groups have it.
func (p Policy) eachMount(r fsm.Reader, groups []*autoscaling.Group, visit func(Mount)) {
	type placed struct {
		version *autoscaling.ConfigurationVersion
		host    string
	}
	decoded, seen := map[*autoscaling.ConfigurationVersion]map[string]bool{}, map[placed]bool{}
	hasVolumes := func(v *autoscaling.ConfigurationVersion) bool {
		if v == nil || len(v.Template.ProviderConfig) == 0 || p.Volumes[v.Template.Provider] == nil {
			return false
		}
		if _, done := decoded[v]; !done {
			decoded[v] = p.Volumes[v.Template.Provider](v.Template.ProviderConfig)
		}
		return len(decoded[v]) > 0
	}
	place := func(v *autoscaling.ConfigurationVersion, hosts ...string) {
		for _, host := range hosts {
			if seen[placed{v, host}] {
				continue
			}
			seen[placed{v, host}] = true
			for _, id := range slices.Sorted(maps.Keys(decoded[v])) {
				visit(Mount{Volume{Name{v.Template.Provider, id}, host}, decoded[v][id]})
			}
		}
	}
	for _, g := range groups {
		p.eachListed(r, g, visit)
		for _, v := range launchVersions(r, g) {
			if hasVolumes(v) {
				place(v, launchHosts(r, g, &v.Template)...)
			}
		}
		for i := range r.InstancesAndJobs(g.UID) {
			if v := r.ConfigurationVersion(i.Configuration, i.Version); hasVolumes(v) {
				place(v, i.Host)
			}
		}
	}
}

// eachListed visits the group's shared volumes as if it read them. Listing one decides where other groups can run, so
// it needs the same rights.
func (p Policy) eachListed(r fsm.Reader, g *autoscaling.Group, visit func(Mount)) {
	if len(g.SharedVolumes) == 0 {
		return
	}
	v, _ := assess.NamedVersion(r, g)
	if v == nil || p.Volumes[v.Template.Provider] == nil {
		return
	}
	for _, host := range launchHosts(r, g, &v.Template) {
		for _, id := range g.SharedVolumes {
			visit(Mount{Volume: Volume{Name{v.Template.Provider, id}, host}})
		}
	}
}

// launchVersions returns the versions that the group may launch. Missing ones are nil.
func launchVersions(r fsm.Reader, g *autoscaling.Group) []*autoscaling.ConfigurationVersion {
	named, _ := assess.NamedVersion(r, g)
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
	hasHome := slices.ContainsFunc(hosts, func(h *autoscaling.Host) bool { return !h.Missing && !h.IsAdded() && inZones(h) })
	spreads := onlyDefault && !hasHome // see assess.WithZones
	for _, h := range hosts {
		widens := onlyDefault && h.IsAdded()
		reached := spreads || widens || inZones(h)
		if reached && h.HasLabels(t.HostSelector) {
			ids = append(ids, h.ID)
		}
	}
	return ids
}

// GuardVolumes notes what groups mount before a change. The result takes the caller's own copies of the same groups
// after it. It refuses what the caller may not add, and updates their VolumeRights.
func (p Policy) GuardVolumes(tx *fsm.Tx, before ...*autoscaling.Group) func(after ...*autoscaling.Group) error {
	check := p.refuseForeignMounts(tx, before)
	record := p.followRights(tx, before)
	return func(after ...*autoscaling.Group) error {
		if err := check(after...); err != nil {
			return err
		}
		record(after)
		return nil
	}
}

// refuseForeignMounts refuses a mount that is new, or newly writable, if a group that the caller may not edit has or
// owns the volume. It knows only the hosts of the moment, so each launch asks MayMount, too.
func (p Policy) refuseForeignMounts(tx *fsm.Tx, before []*autoscaling.Group) func(after ...*autoscaling.Group) error {
	if len(p.Volumes) == 0 || editsAll(tx) {
		return func(...*autoscaling.Group) error { return nil }
	}
	ownBefore, foreignBefore := p.mountsByRights(tx, before)
	return func(after ...*autoscaling.Group) error {
		own, foreign := p.mountsByRights(tx, after)
		added, taken := map[Volume]bool{}, map[string]bool{}
		for m := range own {
			if ownBefore[m] {
				continue
			}
			added[m.Volume] = true
			isBorrowed := foreignBefore[Mount{Volume: m.Volume}] // with the configuration, by a foreign group
			if isBorrowed || bindsToForeignData(tx, after, m) {
				taken[m.String()] = true
			}
		}
		for m := range foreign {
			if !foreignBefore[m] {
				added[m.Volume] = true
			}
		}
		if len(added) == 0 {
			return nil
		}
		for _, name := range p.contested(tx, foreignGroups(tx, before), added) {
			taken[name.String()] = true
		}
		if len(taken) == 0 {
			return nil
		}
		return denied(tx, "mount volume %s, which a group outside the scope of its grants uses; "+
			"choose another name, or ask an editor of both groups", slices.Sorted(maps.Keys(taken))[0])
	}
}

// mountsByRights returns the mounts of the groups that the caller edits, and of the others. Writing includes reading.
func (p Policy) mountsByRights(tx *fsm.Tx, groups []*autoscaling.Group) (own, foreign map[Mount]bool) {
	mounts := func(edited bool) map[Mount]bool {
		all := map[Mount]bool{}
		differs := func(g *autoscaling.Group) bool { return tx.Rights.Edits(g) != edited }
		p.eachMount(tx.Reader, slices.DeleteFunc(slices.Clone(groups), differs), func(m Mount) {
			all[m], all[Mount{Volume: m.Volume}] = true, true
		})
		return all
	}
	return mounts(true), mounts(false)
}

// foreignGroups returns the groups that the caller may not edit, without some.
func foreignGroups(tx *fsm.Tx, without []*autoscaling.Group) (groups []*autoscaling.Group) {
	skipped := map[autoscaling.UID]bool{}
	for _, g := range without {
		skipped[g.UID] = true
	}
	for g := range tx.Groups("") {
		if !skipped[g.UID] && !tx.Rights.Edits(g) {
			groups = append(groups, g)
		}
	}
	return groups
}
