package backups

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/dumps"
	"github.com/asctl/as/internal/autoscaling/volumes"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/fsm"
)

// Restorer plans restores from what the repository and the hosts have answered.
type Restorer struct {
	Catalog  Catalog
	Listings Listings
	Choice   Choice
	Load     LoadOptions
}

// Restore is a volume with the backup that it gets.
type Restore struct {
	Need
	Backup   Snapshot
	Replaces *autoscaling.Host // that has the present data; nil: none does
	// BeforeEmptied is the backup before Backup if a person has to choose between them, because Backup is nearly empty.
	BeforeEmptied *volumes.Backup

	isCopy bool     // of another volume
	reader []string // of a dump
	// untouched are the kept volumes in it that exist, and get no backup.
	untouched []Volume
}

// targets returns the volumes that a restore can fill: those that groups start with, and the kept ones of which only
// backups are left.
func (x Index) targets() (targets []Need) {
	m := newMountReader(x.r)
	next := func(g *autoscaling.Group) []Volume { return x.mounts(m, g, assess.ConfigurationOf(x.r, g)) }
	for _, v := range volumesBy(x.r, x.namespace, next) {
		if v.Name != "" || v.writes { // only a writer's machine can place a new kept volume in another
			targets = append(targets, x.needOf(v))
		}
	}
	return targets
}

// History returns the backups of the namespace's volume that has the name, or had it in a backup.
func (c Catalog) History(r fsm.Reader, namespace, name string) Catalog {
	x := c.index(r, namespace)
	for _, target := range x.targets() {
		if target.Name == name {
			return c.among(x.find(target.Volume))
		}
	}
	named := c.In(namespace).where(func(s Snapshot) bool { return s.Volume == name })
	return c.among(slices.DeleteFunc(x.records, func(b autoscaling.BackupRecord) bool { return len(named.Of(b.Key)) == 0 }))
}

// Named returns the restore of a volume from the backups of another or its own, followed by those of the kept ones in it.
func (p Restorer) Named(r fsm.Reader, to, from autoscaling.BackupKey) ([]Restore, error) {
	x := p.Catalog.index(r, to.Namespace)
	targets := x.targets()
	n := slices.IndexFunc(targets, func(v Need) bool { return v.Name == to.Volume })
	if n < 0 {
		history := p.Catalog.History(r, to.Namespace, to.Volume)
		n = slices.IndexFunc(targets, func(v Need) bool { return len(history.among(x.find(v.Volume))) > 0 })
	}
	if n < 0 {
		return nil, notMounted(to.Namespace, to.Volume)
	}
	outer := Restore{Need: targets[n], isCopy: to != from}
	if err := p.complete(r, &outer, p.Catalog.History(r, from.Namespace, from.Volume), from); err != nil {
		return nil, err
	}
	restores := []Restore{outer}
	for _, v := range targets {
		if !outer.contains(v.Volume) || v.isOutdated {
			continue
		}
		candidates := p.Catalog.fitting(x, outer, v.Volume)
		if len(candidates) == 0 || p.isLeftOut(r, candidates, v.Volume) || p.predates(outer.Backup, candidates) {
			if v.Name != "" {
				restores[0].untouched = append(restores[0].untouched, v.Volume)
			}
			continue
		}
		inner := Restore{Need: v, isCopy: outer.isCopy}
		if err := p.complete(r, &inner, candidates, v); err != nil {
			return nil, err
		}
		restores = append(restores, inner)
	}
	return restores, nil
}

// predates reports whether a backup is from before its volume had the kept one, of which there are only later backups.
func (p Restorer) predates(outer Snapshot, inner Catalog) bool {
	areAllLater := p.Choice.NotAfter != 0 && len(inner.until(p.Choice.NotAfter)) == 0
	return areAllLater && outer.hasID && !slices.ContainsFunc(inner, outer.holds)
}

// fitting returns the backups for a kept volume in a restored one. The volume that lay in its place at the time of the
// outer backup comes first, since the present one may have started empty since.
func (c Catalog) fitting(x Index, outer Restore, v Volume) Catalog {
	if !outer.isCopy && x.hasSavedTwin(v) {
		return c.among(x.find(v))
	}
	inside := c.inside(outer.Backup, v)
	ofThatTime := inside.where(outer.Backup.holds)
	others := inside.where(func(s Snapshot) bool { return !s.hasLeft(outer.Backup) })
	if !outer.isCopy {
		isTaken := func(b autoscaling.BackupRecord) bool { return x.isOfAnother(b, v) }
		ofThatTime = ofThatTime.among(slices.DeleteFunc(slices.Clone(x.records), isTaken))
		others = c.among(x.find(v))
	}
	if len(ofThatTime) > 0 {
		return ofThatTime
	}
	return others
}

// inside returns the backups of the kept volume that has lain in the outer backup's volume as this one does in its own.
func (c Catalog) inside(outer Snapshot, v Volume) Catalog {
	place := autoscaling.BackupSummary{Group: outer.Group, Path: v.Path}
	if v.below != "" && outer.Path == "" {
		place.Below = outer.Volume
		place.Within = v.within
	}
	return c.In(outer.Key.Namespace).where(func(s Snapshot) bool {
		if isOfTwin(s.BackupSummary) {
			return s.Below == outer.Volume && s.Group == v.Group.ID && s.Path == v.Path
		}
		return shareName(s.BackupSummary, place)
	})
}

// complete gives the restore one of the backups, and what reads it. source names their volume.
func (p Restorer) complete(r fsm.Reader, restore *Restore, candidates Catalog, source fmt.Stringer) (err error) {
	restore.Backup, err = p.choose(r, candidates, source)
	if err != nil {
		return err
	}
	restore.BeforeEmptied = p.beforeEmptied(candidates, restore.Backup)
	if err := restore.prepareLoad(r, p.Load); err != nil {
		return err
	}
	present := p.Listings.locateNeed(r, restore.Need)
	if present.isSilent {
		return autoscaling.Errorf(autoscaling.WrongState, "%s is on host %s, which does not respond: "+
			"if it is switched off, run `asctl host lost %[2]s --fenced` first", restore.Volume, present.host.ID)
	}
	restore.Replaces = present.host
	return nil
}

// prepareLoad chooses the group and the command that read a dump.
func (restore *Restore) prepareLoad(r fsm.Reader, options LoadOptions) (err error) {
	if restore.Backup.Method != autoscaling.BackupDump {
		return nil
	}
	for _, mount := range restore.mounts {
		if restore.Method != autoscaling.BackupDump && mount.Group.ID == restore.Backup.Group {
			restore.Group = mount.Group
			restore.Path = mount.Path
		}
	}
	restore.reader, err = restore.Backup.chooseReader(restore.Group, options.Command)
	switch {
	case err != nil:
		return err
	case options.KeepsGoing && dumps.Of(restore.reader) == "":
		return autoscaling.FieldErrorf("keep_going", "needs a built-in command, and %s is read by your own", restore.Volume)
	}
	return nil
}

// RunsStoredCommand reports whether the dump is read by a command that is neither built in nor the group's.
func (restore *Restore) RunsStoredCommand() bool {
	isOfGroup := slices.Equal(restore.reader, restore.Group.BackupOrDefault().Restore)
	return restore.reader != nil && !isOfGroup && dumps.Of(restore.reader) == ""
}

// Together returns the restores of a group's volumes that are named or missing, and so on for the groups that share one.
// All of them must get one host. The other named ones are left.
func (p Restorer) Together(r fsm.Reader, g *autoscaling.Group, named []Restore) (restores, left []Restore, _ error) {
	x := p.Catalog.index(r, g.Namespace)
	candidates := slices.Clone(named)
	for _, v := range x.targets() {
		isLeftOut := v.below != "" && p.isLeftOut(r, p.Catalog.among(x.find(v.Volume)), v.Volume)
		if p.isMissing(r, v) && !isLeftOut {
			candidates = append(candidates, Restore{Need: v})
		}
	}
	isAdded := func(v Restore) bool {
		return slices.ContainsFunc(restores, func(other Restore) bool { return other.Key == v.Key && other.Name == v.Name })
	}
	for known := -1; known < len(restores); { // ends, because no volume is added twice
		known = len(restores)
		groups := append(groupsOf(r, restores), g)
		for _, v := range candidates {
			if isAdded(v) || !slices.ContainsFunc(groups, v.isFollowedBy) {
				continue
			}
			if !v.Backup.Good {
				if err := p.complete(r, &v, p.Catalog.among(x.find(v.Volume)).Current(), v.Volume); err != nil {
					return nil, nil, err
				}
			}
			restores = append(restores, v)
		}
	}
	return restores, slices.DeleteFunc(slices.Clone(named), isAdded), nil
}

// isMissing reports whether the volume is to get a backup unasked.
func (p Restorer) isMissing(r fsm.Reader, v Need) bool {
	isUnderWay := v.Home != nil && v.Home.Move != nil
	if !v.IsAwaited() || v.isOutdated || isUnderWay {
		return false
	}
	present := p.Listings.locateNeed(r, v)
	return present.host == nil || present.isSilent
}

func (v Volume) isFollowedBy(g *autoscaling.Group) bool {
	return g.UID == v.Group.UID || g.Shares(cmp.Or(v.below, v.Name))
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
