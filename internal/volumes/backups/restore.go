package backups

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/lifecycle"
	"github.com/asctl/as/internal/volumes/moves"
)

// Restorer plans restores from what the repository and the hosts have answered.
type Restorer struct {
	Catalog  Catalog
	Listings Listings
	Choice   Choice
}

// Restore is a volume with the backup that it gets.
type Restore struct {
	Volume
	Backup   Snapshot
	Replaces *autoscaling.Host // that has the present data; nil: none does
}

// targets returns the volumes that a restore can fill: those that groups start with, and the kept ones of which only
// backups are left.
func (p Restorer) targets(r fsm.Reader, namespace string) []Volume {
	targets := volumesBy(r, namespace, nextMounts)
	for _, s := range p.Catalog.In(namespace) {
		g := r.GroupByID(namespace, s.Key.Group)
		isKnown := slices.ContainsFunc(targets, func(v Volume) bool { return v.Key == s.Key })
		if isKnown || g == nil {
			continue
		}
		if version := lifecycle.ConfigurationOf(r, g); MayKeep(g, version, s.Key.Path) {
			targets = append(targets, Volume{Provider: version.Template.Provider, Group: g}.unnamedAt(s.Key.Path))
		}
	}
	return targets
}

// Named returns the restore of a namespace's volume from the backups of a key, followed by those of the kept ones in it.
func (p Restorer) Named(r fsm.Reader, namespace, name string, from autoscaling.BackupKey) ([]Restore, error) {
	targets := p.targets(r, namespace)
	n := slices.IndexFunc(targets, func(v Volume) bool { return v.Name == name })
	if n < 0 {
		key := p.Catalog.KeyOf(r, namespace, name)
		n = slices.IndexFunc(targets, func(v Volume) bool { return v.Key == key })
	}
	if n < 0 {
		return nil, notMounted(namespace, name)
	}
	outer, err := p.restoreOf(r, targets[n], from)
	if err != nil {
		return nil, err
	}
	restores := []Restore{outer}
	for _, v := range targets {
		key := PathKey(from.Namespace, outer.Backup.Group, v.Path)
		if !outer.contains(v) || !p.isCurrent(v, key) {
			continue
		}
		inner, err := p.restoreOf(r, v, key)
		if err != nil {
			return nil, err
		}
		restores = append(restores, inner)
	}
	return restores, nil
}

// isCurrent reports whether the key has backups that the volume should get unasked. A group dumps one volume, so an
// older dump at another path is that of an earlier image.
func (p Restorer) isCurrent(v Volume, key autoscaling.BackupKey) bool {
	newest := p.Catalog.Of(key).Newest()
	if v.Name != "" || newest.Method != autoscaling.BackupDump {
		return newest.Good
	}
	isDumpOfGroup := func(s Snapshot) bool { return s.Method == autoscaling.BackupDump && s.Group == newest.Group }
	return p.Catalog.In(key.Namespace).where(isDumpOfGroup).Newest() == newest
}

func (p Restorer) restoreOf(r fsm.Reader, v Volume, from autoscaling.BackupKey) (Restore, error) {
	backup, err := p.Catalog.Choose(from, p.Choice)
	if err != nil {
		return Restore{}, err
	}
	canLoad := v.Group.Exclusive && len(v.Group.BackupOrDefault().Restore) > 0
	if backup.Method == autoscaling.BackupDump && !canLoad {
		return Restore{}, autoscaling.Errorf(autoscaling.WrongState,
			"the backup of %s is a dump, and group %s has no `backup.restore` command to read it", from, v.Group.ID)
	}
	present := p.Listings.locate(r, v.Key)
	if present.isSilent {
		return Restore{}, autoscaling.Errorf(autoscaling.WrongState, "%s is on host %s, which does not respond: "+
			"if it is switched off, run `asctl host lost %[2]s --fenced` first", v.Key, present.host.ID)
	}
	return Restore{Volume: v, Backup: backup, Replaces: present.host}, nil
}

// WithMissing adds to the restores the missing volumes of a group, and so on for the groups that share one. All of them
// must get one host.
func (p Restorer) WithMissing(r fsm.Reader, g *autoscaling.Group, restores ...Restore) ([]Restore, error) {
	candidates := p.targets(r, g.Namespace)
	for known := -1; known < len(restores); { // ends, because no volume is added twice
		known = len(restores)
		groups := append(groupsOf(r, restores), g)
		for _, v := range candidates {
			isAdded := slices.ContainsFunc(restores, func(other Restore) bool { return other.Key == v.Key })
			if isAdded || !slices.ContainsFunc(groups, v.isFollowedBy) || !p.mayBeMissing(r, v, v.Key) {
				continue
			}
			restore, err := p.restoreOf(r, v, v.Key)
			if err != nil {
				return nil, err
			}
			restores = append(restores, restore)
		}
	}
	return p.withRenamed(r, candidates, restores)
}

// withRenamed adds the missing kept volumes in the restored ones that have backups only under their group's former name.
func (p Restorer) withRenamed(r fsm.Reader, targets []Volume, restores []Restore) ([]Restore, error) {
	for _, outer := range restores {
		for _, from := range p.formerKeys(r, outer) {
			v := Volume{Provider: outer.Provider, Group: outer.Group}.unnamedAt(from.Path)
			if n := slices.IndexFunc(targets, func(target Volume) bool { return target.Key == v.Key }); n >= 0 {
				v = targets[n]
			}
			isAdded := slices.ContainsFunc(restores, func(other Restore) bool { return other.Key == v.Key })
			hasOwnBackup := len(p.Catalog.Of(v.Key)) > 0
			if isAdded || hasOwnBackup || !p.mayBeMissing(r, v, from) {
				continue
			}
			inner, err := p.restoreOf(r, v, from)
			if err != nil {
				return nil, err
			}
			restores = append(restores, inner)
		}
	}
	return restores, nil
}

// formerKeys returns those of the kept volumes in the outer one, if its group had another name at its backup. A shared
// volume tells nothing about that, since any of its groups may have saved it.
func (p Restorer) formerKeys(r fsm.Reader, outer Restore) (keys []autoscaling.BackupKey) {
	g := outer.Group
	isRenamed := outer.Backup.Key == outer.Key && outer.Backup.Group != g.ID && !g.Shares(outer.Name)
	if !isRenamed {
		return nil
	}
	for _, s := range p.Catalog.In(g.Namespace) {
		isInside := s.Key.Group == outer.Backup.Group && strings.HasPrefix(s.Key.Path, outer.Path+"/")
		if isInside && !slices.Contains(keys, s.Key) && MayKeep(g, lifecycle.ConfigurationOf(r, g), s.Key.Path) {
			keys = append(keys, s.Key)
		}
	}
	return keys
}

// mayBeMissing reports whether the volume is to get a backup of the key unasked.
func (p Restorer) mayBeMissing(r fsm.Reader, v Volume, from autoscaling.BackupKey) bool {
	isReleased := r.BackupRecord(v.Key).Released || r.BackupRecord(from).Released
	if isReleased || !p.isCurrent(v, from) {
		return false
	}
	isUnderWay := v.Home != nil && v.Home.Move != nil
	present := p.Listings.locate(r, v.Key)
	isAvailable := present.host != nil && !present.isSilent
	return !isAvailable && !isUnderWay
}

func (v Volume) isFollowedBy(g *autoscaling.Group) bool {
	return g.UID == v.Group.UID || g.Shares(v.Name)
}

func groupsOf(r fsm.Reader, restores []Restore) (groups []*autoscaling.Group) {
	if len(restores) == 0 {
		return nil
	}
	for g := range r.Groups(restores[0].Key.Namespace) {
		if slices.ContainsFunc(restores, func(restore Restore) bool { return restore.isFollowedBy(g) }) {
			groups = append(groups, g)
		}
	}
	return groups
}

// Propose returns the move that carries out the restores, on one of the hosts. It gives each volume a name and a record,
// so the caller must undo the transaction unless it begins the move.
func (p Restorer) Propose(tx *fsm.Tx, restores []Restore, hosts []*autoscaling.Host) (*moves.Move, error) {
	m := &moves.Move{Provider: restores[0].Provider}
	for n := range restores {
		restore := &restores[n]
		restore.Name = cmp.Or(restore.Name, newKeptName(tx, restore.Group))
		tx.PutVolumeHome(restore.record(tx.Reader))
		m.Homes = append(m.Homes, tx.VolumeHome(m.Provider, restore.Name))
		m.Sources = append(m.Sources, restore.source())
		m.SizeBytes += restore.Backup.SizeBytes
	}
	return m, m.ChooseTarget(tx.Reader, hosts)
}

// newKeptName returns a name like those that the provider gives.
func newKeptName(tx *fsm.Tx, g *autoscaling.Group) string {
	random := sha256.Sum256([]byte(tx.NewUID()))
	return fmt.Sprintf("kept-%s-%x", g.ID, random[:8])
}

// record returns the volume's record before the restore. A new one has no host yet.
func (restore Restore) record(r fsm.Reader) *autoscaling.VolumeHome {
	if lifecycle.VolumeState(r, restore.Home).HasData() {
		return new(*restore.Home)
	}
	g := restore.Group
	home := new(*cmp.Or(restore.Home, &autoscaling.VolumeHome{Provider: restore.Provider, Name: restore.Name}))
	home.Doubt = lifecycle.DoubtOfNewVolume(r, restore.Provider)
	if restore.Key.Path != "" {
		home.Kept = home.Kept || restore.Home == nil
		home.Mount = autoscaling.VolumeMount{Namespace: g.Namespace, Group: g.ID, Path: restore.Path}
		return home
	}
	home.Group = g.UID
	if g.Shares(home.Name) {
		home.Namespace = g.Namespace
	}
	if h := restore.Replaces; h != nil {
		home.Host = h.ID
		home.Store = h.Store
	}
	return home
}

func (restore Restore) source() autoscaling.VolumeSource {
	source := autoscaling.VolumeSource{
		Volume: restore.Name, Key: restore.Key, Snapshot: restore.Backup.ID,
		IsDump: restore.Backup.Method == autoscaling.BackupDump,
	}
	writesAlone := restore.Group.Exclusive && restore.writes
	if writesAlone || restore.Key.Path != "" {
		source.Writer = restore.Group.UID
		source.Path = restore.Path
	}
	return source
}

// BeingRestored returns the ids of the snapshots that restores read.
func BeingRestored(r fsm.Reader) (ids []string) {
	for _, m := range moves.All(r) {
		for _, source := range m.Sources {
			ids = append(ids, source.Snapshot)
		}
	}
	return ids
}
