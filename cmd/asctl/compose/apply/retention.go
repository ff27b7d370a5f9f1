package apply

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/volumes"
	"github.com/asctl/as/internal/rpc/convert"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// The next backup follows the newest one by a day, or by up to a month with another schedule or after an outage.
const (
	day   = 24 * time.Hour
	month = 31 * day
)

// checkRetention compares, for each volume with backups, the policy of the group that saves it before and after the
// apply. The next backup would remove the difference, so a forgotten file is refused, and an edit gets a warning.
func (p *planner) checkRetention(after BackupCheck) {
	var before []VolumeUser
	for _, g := range p.groups() {
		u := VolumeUser{ID: idOf(g), Group: g, Configuration: p.Configurations[idOf(g)], Image: p.image(idOf(g))}
		before = append(before, u)
		if p.Turn(u.ID) == nil && !slices.Contains(p.Deleted(First, Last), u.ID) {
			after.Others = append(after.Others, u)
		}
	}
	for _, newest := range p.Backups.Status.GetNewest() {
		had := saverOf(before, newest)
		next := saverOf(slices.Concat(after.Users, after.Others), newest)
		if next == nil || p.isOfEarlierVolume(newest) {
			continue
		}
		p.checkInterimSaver(before, newest, had, next)
		lowered := loweredKeep(had, next)
		if had != nil && len(lowered) == 0 {
			continue
		}
		p.Backup.NeedsFound = true
		removed := p.removedBackups(newest.VolumeId, had, next, day)
		loss := fmt.Sprintf("%s would keep fewer backups (%s)", volumeOf(newest), strings.Join(lowered, ", "))
		if len(removed) > 0 {
			loss = fmt.Sprintf("%s would lose %d of its backups at the next one, from that of %s on",
				volumeOf(newest), len(removed), removed[0].Std().UTC().Format(time.DateOnly))
		}
		files := p.forgottenFiles(readRecord(cmp.Or(had, next).Labels)) // until its turn ends, next has the earlier record
		removedSoon := p.removedBackups(newest.VolumeId, had, next, month)
		isUnknown := had != nil && p.Backups.Found == nil
		mayRemove := len(removed) > 0 || len(removedSoon) > 0 || isUnknown
		switch {
		case files != "" && mayRemove:
			p.refuse("%s: repeat %s; to keep fewer, change backup.keep in those files first", loss, files)
		case len(removed) > 0, len(lowered) > 0:
			p.warn("%s; x-as.group.backup.keep decides that", loss)
		}
	}
}

// checkInterimSaver is for a policy that goes from one user of a volume to another. If the apply fails between the two,
// a third policy holds.
func (p *planner) checkInterimSaver(before []VolumeUser, newest *pb.Backup, had, next *pb.Group) {
	if had == nil {
		return
	}
	id := idOf(had)
	between := slices.DeleteFunc(slices.Clone(before), func(u VolumeUser) bool { return u.ID == id })
	if t := p.Turn(id); t != nil {
		between = append(between, VolumeUser{ID: id, Group: t.Group, Configuration: t.Configuration, Image: p.image(id)})
	} else if !slices.Contains(p.Deleted(First), id) {
		return
	}
	interim := saverOf(between, newest)
	if interim == nil || len(loweredKeep(next, interim)) == 0 {
		return
	}
	if lowered := loweredKeep(had, interim); len(lowered) > 0 {
		p.warn("%s would keep fewer backups (%s) if the apply stopped after service %s; "+
			"first give the volume's other services the same x-as.group.backup.keep", volumeOf(newest), strings.Join(lowered, ", "), id)
	}
}

// isOfEarlierVolume reports whether the backup's volume has an empty successor, or is about to get one. That has an id
// of its own, and pushes out none of these backups.
func (p *planner) isOfEarlierVolume(b *pb.Backup) bool {
	isReleased := slices.ContainsFunc(p.Backups.Status.GetReleased(), func(other *pb.Backup) bool { return other.VolumeId == b.VolumeId })
	if isReleased {
		return !slices.Contains(p.Backup.Reclaimed, b.VolumeId)
	}
	present := volumeOf(b).among(p.Volumes.GetVolumes())
	return present.GetBackupMethod() != "" && present.GetBackupTime() == nil
}

// saverOf returns the group whose policy holds for the volume of the backup, or nil if none saves it.
func saverOf(users []VolumeUser, b *pb.Backup) *pb.Group {
	var groups []*pb.Group
	var mounts []volumes.Mount
	for _, u := range users {
		if u.Image == nil && b.KeptPath != "" {
			u.Image = &pb.ImageFacts{Volumes: []string{b.KeptPath}}
		}
		for _, m := range u.mounts() {
			if u.volumeAt(m).has(b) {
				groups = append(groups, u.Group)
				mounts = append(mounts, u.describe(m))
			}
		}
	}
	if len(mounts) == 0 {
		return nil
	}
	choice := volumes.ChooseBackup(mounts)
	if choice.Method == autoscaling.BackupNone {
		return nil
	}
	return groups[choice.Saver]
}

func keepOf(g *pb.Group) autoscaling.BackupKeep {
	return cmp.Or(convert.BackupPolicy(g.Backup), &autoscaling.BackupPolicy{}).KeepOrDefault()
}

// loweredKeep names the numbers that fall. had may be nil.
func loweredKeep(had, next *pb.Group) (texts []string) {
	if had == nil {
		return nil
	}
	from := keepOf(had)
	to := keepOf(next)
	compare := func(name string, from, to int32) {
		if to < from {
			texts = append(texts, fmt.Sprintf("%s %d -> %d", name, from, to))
		}
	}
	compare("hours", from.Hours, to.Hours)
	compare("daily", from.Daily, to.Daily)
	compare("weekly", from.Weekly, to.Weekly)
	compare("monthly", from.Monthly, to.Monthly)
	return texts
}

// removedBackups returns the times of those that only the new policy removes, with a backup that long after the newest.
// Without an earlier policy, they are those that the new one would have removed already.
func (p *planner) removedBackups(volume string, had, next *pb.Group, gap time.Duration) (removed []autoscaling.Time) {
	var times []autoscaling.Time
	for _, b := range p.Backups.Found {
		if b.VolumeId == volume && b.Cluster == p.ClusterID && !b.Shrank {
			times = append(times, autoscaling.TimeOf(b.Time.AsTime()))
		}
	}
	if len(times) == 0 {
		return nil
	}
	latest := slices.Max(times)
	var keptBefore []int
	if had != nil {
		latest = latest.Add(gap)
		times = append(times, latest)
		keptBefore = volumes.KeptBackups(times, latest, keepOf(had))
	}
	kept := volumes.KeptBackups(times, latest, keepOf(next))
	for n, t := range times {
		wouldStay := had == nil || slices.Contains(keptBefore, n)
		if wouldStay && !slices.Contains(kept, n) {
			removed = append(removed, t)
		}
	}
	return removed
}
