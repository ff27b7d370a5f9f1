package backups

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/dumps"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/admission"
	"github.com/asctl/as/internal/core/assess/storage"
	"github.com/asctl/as/internal/core/moves"
	"github.com/asctl/as/internal/fsm"
)

// Propose returns the move that carries out the restores, on one of the hosts. It gives each volume a name and a record,
// so the caller must undo the transaction unless it begins the move.
func (p Restorer) Propose(tx *fsm.Tx, restores []Restore, hosts []*autoscaling.Host) (*moves.Move, error) {
	m := &moves.Move{Provider: restores[0].Provider}
	for n := range restores {
		restore := &restores[n]
		restore.Name = cmp.Or(restore.Name, newKeptName(tx, restore.Group))
		tx.PutVolumeHome(restore.record(tx.Reader))
		m.Homes = append(m.Homes, tx.VolumeHome(m.Provider, restore.Name))
		source := restore.source(tx.Reader, p.Load.Options)
		if restore.isCopy && !restore.hasID() { // else its name would lead it to its predecessor's backups
			source.ID = newID(tx, restore.Group.Namespace)
		}
		m.Sources = append(m.Sources, source)
		m.SizeBytes += restore.Backup.SizeBytes
	}
	for _, restore := range restores { // whoever mounts the volume around a kept one must stop too
		outer := tx.VolumeHome(m.Provider, restore.below)
		isAtRest := admission.VolumeState(tx.Reader, outer).HasData() && outer.Move == nil
		if isAtRest && !m.HasHome(outer.Name) && p.Listings.locateHome(tx.Reader, outer).host != nil {
			m.Homes = append(m.Homes, outer)
		}
	}
	return m, m.ChooseTarget(tx.Reader, hosts)
}

// newKeptName returns a name like those that the provider gives.
func newKeptName(tx *fsm.Tx, g *autoscaling.Group) string {
	random := sha256.Sum256([]byte(tx.NewUID()))
	return fmt.Sprintf("kept-%s-%x", g.ID, random[:8])
}

// record returns the volume's record before the restore. A new one has no host yet.
func (restore *Restore) record(r fsm.Reader) *autoscaling.VolumeHome {
	g := restore.Group
	home := new(*cmp.Or(restore.Home, &autoscaling.VolumeHome{Provider: restore.Provider, Name: restore.Name}))
	if restore.IsUnnamed {
		home.Mount = autoscaling.VolumeMount{Namespace: g.Namespace, Group: g.ID, Path: restore.Path}
	}
	hasData := admission.VolumeState(r, restore.Home).HasData()
	isKeptAnew := home.Kept && restore.Replaces == nil
	if getsPlace := !hasData || isKeptAnew; getsPlace && restore.IsUnnamed {
		home.Below = restore.below
		home.Within = restore.within
	}
	if hasData {
		return home
	}
	home.Doubt = storage.DoubtOfNewVolume(r, restore.Provider)
	if restore.IsUnnamed {
		home.Kept = home.Kept || restore.Home == nil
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

func (restore *Restore) source(r fsm.Reader, options dumps.Options) autoscaling.VolumeSource {
	backup := restore.Backup
	source := autoscaling.VolumeSource{
		Volume: restore.Name, Key: restore.Record.Key, Snapshot: backup.ID, IsDump: backup.Method == autoscaling.BackupDump,
	}
	writesAlone := restore.Group.Exclusive && restore.writes
	if writesAlone || restore.IsUnnamed || source.IsDump {
		source.Writer = restore.Group.UID
		source.Path = restore.Path
	}
	source.Hostnames = backup.Hostnames
	if !restore.isCopy {
		source.Key = backup.Key
		source.ID = IDOf(backup.Key)
	}
	if source.IsDump {
		source.Load = restore.reader
		source.LoadPath = restore.Group.BackupOrDefault().DumpPath
		if len(restore.Group.BackupOrDefault().Restore) == 0 {
			source.LoadPath = backup.loadPath
		}
	}
	if database := dumps.Of(restore.reader); database != "" {
		options.KeepsUsers = restore.isCopy
		source.Load = database.InContainer(database.Load(options), StartWords(assess.ConfigurationOf(r, restore.Group)))
		source.KeepsGoing = options.KeepsGoing
	}
	return source
}

// Warnings returns what may be wrong with the data after the restores.
func (p Restorer) Warnings(restores []Restore) (warnings []string) {
	warn := func(format string, args ...any) { warnings = append(warnings, fmt.Sprintf(format, args...)) }
	chosen := map[string]Snapshot{}
	for _, restore := range restores {
		chosen[IDOf(restore.Backup.Key)] = restore.Backup
	}
	for _, restore := range restores {
		backup := restore.Backup
		if backup.Former {
			warn("the backup of %s is from before namespace %s was deleted", backup.nameKey(), backup.Key.Namespace)
		}
		for _, kept := range restore.untouched {
			warn("the files at %s stay as they are: they are in volume %s, which has no backup of that time", kept.Path, kept.Name)
		}
		if len(restore.untouched) == 0 && p.Catalog.lacksPartOf(backup) {
			warn("%s had some of its files in a kept volume that has no backup, so they do not come back", backup.nameKey())
		}
		for _, other := range p.Catalog.In(backup.Key.Namespace).newestOfEach() {
			switch id := IDOf(other.Key); {
			case slices.Contains(backup.with, id) && chosen[id].Time != backup.Time:
				warn("volume %s was saved in the same stop as %s, and does not get that backup: "+
					"if their data belongs together, restore both in one command, with --at %s", other.Volume, backup.Volume, backup.Time)
			case slices.Contains(backup.contains, id) && !chosen[id].Good:
				warn("%s had its files at %s in volume %s, which is not restored", backup.nameKey(), other.Path, other.Volume)
			}
		}
	}
	return warnings
}

// HostnameWarnings tells of the groups that keep their host names, though the restored data may be filed under others.
func HostnameWarnings(r fsm.Reader, restores []Restore, sources []autoscaling.VolumeSource) (warnings []string) {
	for _, g := range groupsOf(r, restores) {
		if why := storage.HostnameDoubtOfRestore(r, g, sources); why != "" {
			const format = "group %s keeps its host name, and may not find data that is filed under another; %s"
			warnings = append(warnings, fmt.Sprintf(format, g.ID, why.String()))
		}
	}
	return warnings
}

// lacksPartOf reports whether a kept volume in the backup's has no backup at all, as when each of its dumps has failed.
func (c Catalog) lacksPartOf(outer Snapshot) bool {
	return outer.hasID && len(c.Backups().where(outer.holds).newestOfEach()) < len(outer.contains)
}

// BeingRestored returns the ids of the snapshots that restores and trials read.
func BeingRestored(r fsm.Reader) (ids []string) {
	for _, m := range moves.All(r) {
		for _, source := range m.Sources {
			ids = append(ids, source.Snapshot)
		}
	}
	for record := range r.BackupRecords() {
		if record.Trial.Reads != "" {
			ids = append(ids, record.Trial.Reads)
		}
	}
	return ids
}
