package backups

import (
	"path"
	"slices"
	"strings"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/fsm"
)

// claims tells which lines of backups compete for a place in a named volume. Backups, restores and launches all ask here.
// A claim rests on what a later backup cannot change: the key of a line that began without an id, or the volume in which
// the line has lain, which each backup hands on. So a group that only has a name cannot end it.
type claims struct {
	r     fsm.Reader
	lines []autoscaling.BackupRecord // of kept volumes
}

func claimsOf(r fsm.Reader) claims {
	c := claims{r: r}
	for b := range r.BackupRecords() {
		isKept := b.Newest.Path != "" // a summary from before state level 6 has no path
		if isKept && !b.Newest.Left && !isFormer(r, *b) {
			c.lines = append(c.lines, *b)
		}
	}
	return c
}

// contested returns the lines that may belong in the volume, and that their place alone does not identify.
func (c claims) contested(outer autoscaling.BackupKey) (found []autoscaling.BackupRecord) {
	if !c.isShared(outer) { // for its only group, see mayHaveBeenTwin
		return c.knownTwins(outer)
	}
	all := c.on(outer)
	for _, b := range all {
		isKnownTwin := b.Newest.Below == outer.Volume
		hasRival := slices.ContainsFunc(all, func(other autoscaling.BackupRecord) bool { return areRivals(b, other) })
		if isKnownTwin || hasRival {
			found = append(found, b)
		}
	}
	return found
}

// knownTwins returns the contested lines whose backups name the volume.
func (c claims) knownTwins(outer autoscaling.BackupKey) (found []autoscaling.BackupRecord) {
	for _, b := range c.lines {
		if b.Newest.Below == outer.Volume && c.hasClaim(b, outer) {
			found = append(found, b)
		}
	}
	return found
}

func (c claims) hasClaim(b autoscaling.BackupRecord, outer autoscaling.BackupKey) bool {
	return b.Key.Namespace == outer.Namespace && c.mayLieIn(b, outer) && !c.isGivenUp(b, outer)
}

func areRivals(a, b autoscaling.BackupRecord) bool {
	return a.Key.Path == b.Key.Path && a.Newest.Volume != b.Newest.Volume
}

// on returns the lines with a claim on the volume, except those that are known to have their place to themselves.
func (c claims) on(outer autoscaling.BackupKey) (found []autoscaling.BackupRecord) {
	for _, b := range c.lines {
		if c.hasClaim(b, outer) {
			found = append(found, b)
		}
	}
	return found
}

func (c claims) mayLieIn(b autoscaling.BackupRecord, outer autoscaling.BackupKey) bool {
	if b.Newest.Below == outer.Volume {
		return isOfTwin(b.Newest)
	}
	beganWithoutID := b.Key.Path != ""
	return beganWithoutID && c.isOld(outer) && !hasLaterName(c.lines, b) && !c.liesElsewhere(b, outer) && !c.isRuledOut(b, outer)
}

// isOld reports whether a named volume has been saved without an id, or else has none yet.
func (c claims) isOld(outer autoscaling.BackupKey) bool {
	for home := range c.r.VolumeHomes() {
		if home.Name == outer.Volume && home.ID != "" {
			return c.r.BackupRecord(outer).Newest.Time != 0
		}
	}
	return true
}

// liesElsewhere reports whether another named volume, which was saved in the same days, is around the line's path.
func (c claims) liesElsewhere(b autoscaling.BackupRecord, outer autoscaling.BackupKey) bool {
	isAsOld := func(name string) bool { return c.r.BackupRecord(NameKey(outer.Namespace, name)).Newest.Time != 0 }
	g := c.outsider(b, outer)
	if g == nil || b.Newest.Below != "" {
		return isAsOld(b.Newest.Below)
	}
	version := assess.ConfigurationOf(c.r, g)
	return slices.ContainsFunc(g.FollowedVolumes(version), func(name string) bool {
		around := version.MountPath(name)
		return around != "" && strings.HasPrefix(b.Key.Path, around+"/") && isAsOld(name)
	})
}

// isRuledOut reports whether another line is proven to be alone at this one's path. Either it was saved without a rival,
// or the very volumes that were saved still exist, and only the other lies there.
func (c claims) isRuledOut(b autoscaling.BackupRecord, outer autoscaling.BackupKey) bool {
	return slices.ContainsFunc(c.lines, func(other autoscaling.BackupRecord) bool {
		switch {
		case other.Key.Namespace != outer.Namespace, other.Newest.Path != b.Key.Path:
			return false
		case other.Newest.Below != "":
			return other.Newest.Below == outer.Volume && !isOfTwin(other.Newest)
		}
		own, inPlace := c.savedVolume(b), c.savedVolume(other)
		return own != nil && own.Below != outer.Volume && inPlace != nil && inPlace.Below == outer.Volume && c.outsider(other, outer) == nil
	})
}

// savedVolume returns the volume from which the line's newest backup was made, or nil.
func (c claims) savedVolume(b autoscaling.BackupRecord) *autoscaling.VolumeHome {
	for home := range c.r.VolumeHomes() {
		if home.Name == b.Newest.Volume {
			return home
		}
	}
	return nil
}

// isGivenUp reports whether a person has ended the line's claim. An outsider's release is only about its own start.
func (c claims) isGivenUp(b autoscaling.BackupRecord, outer autoscaling.BackupKey) bool {
	if c.outsider(b, outer) == nil {
		return b.Released
	}
	var newest autoscaling.BackupRecord
	for saved := range c.r.BackupRecords() {
		if saved.Key.Namespace == outer.Namespace && saved.Newest.Volume == outer.Volume && saved.Newest.Time > newest.Newest.Time {
			newest = *saved
		}
	}
	if newest.Newest.Time == 0 { // nothing else can be released
		return b.Released
	}
	return newest.Released
}

// outsider returns the group with the name in the line's newest backup, if that lacks the named volume.
func (c claims) outsider(b autoscaling.BackupRecord, outer autoscaling.BackupKey) *autoscaling.Group {
	g := c.r.GroupByID(outer.Namespace, b.Newest.Group)
	if g == nil || g.Shares(outer.Volume) || slices.Contains(g.FollowedVolumes(assess.ConfigurationOf(c.r, g)), outer.Volume) {
		return nil
	}
	return g
}

func (c claims) isShared(outer autoscaling.BackupKey) bool {
	for g := range c.r.Groups(outer.Namespace) {
		if g.State != autoscaling.GroupDeleted && g.Shares(outer.Volume) {
			return true
		}
	}
	return false
}

func hasLaterName(records []autoscaling.BackupRecord, b autoscaling.BackupRecord) bool {
	return slices.ContainsFunc(records, func(later autoscaling.BackupRecord) bool {
		return later.Newest.Volume == b.Newest.Volume && later.Newest.Time > b.Newest.Time
	})
}

// isTakenOut reports whether the backup's group has had the volume outside the one in which it belongs.
func isTakenOut(b autoscaling.BackupSummary) bool { return path.IsAbs(b.Within) }

// isBorrowed reports whether the group may have a kept volume by its name alone, outside one that others still have.
// Only a group that was there at the line's last backup in its place can move it away.
func (x Index) isBorrowed(v Volume) bool {
	was := x.r.BackupRecord(v.Key).Newest
	isOutside := v.IsUnnamed && was.Below != "" && was.Below != v.below
	mayBeNamesake := v.Group.CreateTime > was.Time || isTakenOut(was)
	return isOutside && mayBeNamesake && x.isFollowed(was.Below)
}

// savedPlace returns Below and Within for a kept volume's next backup. A borrower hands the claim on.
func (v Volume) savedPlace(r fsm.Reader) (below, within string) {
	switch {
	case IndexOf(r, v.Group.Namespace).isBorrowed(v):
		return r.BackupRecord(v.Key).Newest.Below, v.Path
	case v.isTwin:
		return v.below, ""
	}
	return v.below, v.within
}
