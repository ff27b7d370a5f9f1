package backups

import (
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/volumes"
	"github.com/asctl/as/internal/fsm"
)

// minComparedSize is that of the smallest backup from which another can shrink. Below it, a few rows halve a size.
const minComparedSize = 1 << 20

// Approve returns a whole snapshot as the backup that it becomes. Its size is compared with the last accepted one of its
// method. A volume that has none is compared with the earlier ones of its names, in any cluster, because it may have
// started empty in their place.
func (c Catalog) Approve(s Snapshot) Snapshot {
	accepted := c.In(s.Key.Namespace).Current().where(func(old Snapshot) bool {
		isEarlier := old.Key == s.Key || shareName(old.BackupSummary, s.BackupSummary)
		return isEarlier && old.Method == s.Method && !old.Shrank
	})
	if own := accepted.Of(s.Key).By(s.Cluster); len(own) > 0 {
		accepted = own
	}
	before := accepted.Newest().SizeBytes
	isJudged := s.Key != StateKey && !s.Accepted && before >= minComparedSize
	s.Shrank = isJudged && 2*s.SizeBytes < before
	s.Good = true
	return s
}

// shrunk returns the first of one volume's backups that has shrunk since a person accepted one, or the zero value. Later
// growth does not end that: an emptied database fills up again, too.
func (c Catalog) shrunk() (first Snapshot) {
	for _, s := range slices.Backward(c) {
		if s.Accepted {
			break
		}
		if s.Shrank {
			first = s
		}
	}
	return first
}

// Unfinished returns the ids of the cluster's snapshots that have not become backups.
func (c Catalog) Unfinished(cluster string) []string {
	return c.By(cluster).where(func(s Snapshot) bool { return !s.Good }).ids()
}

// Expired returns the ids of the backups that a new one pushes out. One that has shrunk stands for no period.
func (c Catalog) Expired(latest Snapshot, keep autoscaling.BackupKeep) []string {
	own := c.Of(latest.Key).By(latest.Cluster).Current()
	if own.shrunk().Shrank {
		return nil
	}
	sound := own.where(func(s Snapshot) bool { return !s.Shrank })
	var times []autoscaling.Time
	for _, s := range sound {
		times = append(times, s.Time)
	}
	kept := map[string]bool{}
	for _, n := range volumes.KeptBackups(times, latest.Time, keep) {
		kept[sound[n].ID] = true
	}
	return own.where(func(s Snapshot) bool { return !kept[s.ID] && !volumes.IsRecentBackup(s.Time, latest.Time, keep) }).ids()
}

// InUse returns the ids of the snapshots that must stay although they have expired.
func (c Catalog) InUse(r fsm.Reader) []string {
	proven := map[autoscaling.BackupKey]autoscaling.Time{}
	for _, v := range savedVolumes(r) {
		proven[v.Key] = v.proven(r, c)
	}
	return append(c.where(func(s Snapshot) bool { return s.Good && s.Time == proven[s.Key] }).ids(), BeingRestored(r)...)
}

func (c Catalog) ids() (ids []string) {
	for _, s := range c {
		ids = append(ids, s.ID)
	}
	return ids
}
