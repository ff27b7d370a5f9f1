package apply

import (
	"cmp"
	"slices"
	"time"

	"github.com/asctl/as/cmd/asctl/compose/data"
	"github.com/asctl/as/internal/autoscaling"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// Restore has the flags --restore and --from-cluster.
type Restore struct {
	IsWanted    bool
	FromCluster string
}

// Backups is what is known about those of a namespace.
type Backups struct {
	// Status is nil if the caller may not see it.
	Status *pb.BackupStatus
	// Found has the repository's backups, the oldest first. It is nil unless --restore or the plan needs it.
	Found []*pb.Backup
}

// BackupCheck compares the groups of Compose files or manifests with the backups of their namespace.
type BackupCheck struct {
	Namespace string
	Restore   Restore
	Backups
	// Users are the groups of the files. Others only count as writers of the same volumes.
	Users, Others []VolumeUser
	// Volumes are those that the hosts have.
	Volumes []*pb.Volume
}

// BackupPlan is what an apply does about backups.
type BackupPlan struct {
	Messages
	// AwaitsListing reports that the plan may be another once the cluster has read its repository.
	AwaitsListing bool
	// NeedsFound reports that the plan may be another with Backups.Found.
	NeedsFound bool
	// Restores has the backup that each missing volume gets.
	Restores []*pb.Backup
	// Reclaimed has the ids of those volumes that were deleted or released. Their groups must wait for them again.
	Reclaimed []string
	// Groups has the ids of those for which to request a restore. They are all that have backups, since an interrupted
	// apply may have left one running.
	Groups []string
}

// Plan returns the result of the comparison.
func (c BackupCheck) Plan() *BackupPlan {
	p := &BackupPlan{}
	switch {
	case c.Restore.IsWanted:
		c.planRestores(p)
	case !c.Status.GetHasRepository():
	case c.Status.Listed:
		c.refuseEmptyStarts(p)
	case slices.ContainsFunc(c.Users, c.mayCreateVolume):
		p.AwaitsListing = true
		p.warn("no new volume is created until the backup repository has been read: %s", c.problem())
	}
	if c.Status.GetHasRepository() {
		c.noteMethods(p)
	}
	return p
}

func (c BackupCheck) problem() string { return cmp.Or(c.Status.Problem, "it has not responded yet") }

func (c BackupCheck) mayCreateVolume(u VolumeUser) bool {
	mayDeclareOne := u.IsNew && u.Group.Exclusive && u.Image == nil
	isNew := func(v dataVolume) bool { return v.among(c.Volumes) == nil }
	return mayDeclareOne || slices.ContainsFunc(u.volumes(), isNew)
}

// otherRelease names the group that waits for a backup under another name, or returns "".
func (c BackupCheck) otherRelease(b *pb.Backup) string {
	isSaverWaiting := slices.ContainsFunc(c.Users, func(u VolumeUser) bool { return u.ID == b.Group && u.awaits(b) })
	n := slices.IndexFunc(c.Users, func(u VolumeUser) bool { return !u.IsNew && u.awaits(b) })
	if isSaverWaiting || n < 0 {
		return ""
	}
	return "\n  if " + b.Group + " is another service now, release " + c.Users[n].ID + " instead"
}

func (c BackupCheck) refuseEmptyStarts(p *BackupPlan) {
	for _, b := range c.Status.Missing {
		if slices.ContainsFunc(c.Users, func(u VolumeUser) bool { return u.mayStart() && u.awaits(b) }) {
			p.refuse("no host has %s, which has a backup of %s\n  to restore it, add --restore\n"+
				"  to start empty: asctl group release-volume %s -n %s%s",
				volumeOf(b), b.Time.AsTime().Format(time.RFC3339), b.Group, c.Namespace, c.otherRelease(b))
		}
	}
}

func (c BackupCheck) planRestores(p *BackupPlan) {
	switch {
	case c.Status == nil:
		p.refuse("--restore needs a role in the whole namespace %s", c.Namespace)
	case !c.Status.HasRepository:
		p.refuse("--restore: the cluster has no backup repository; give it one with asctl cluster up --backup-to")
	case !c.Status.Listed:
		p.AwaitsListing = true
		p.refuse("--restore: the backup repository cannot be read: %s", c.problem())
	case slices.ContainsFunc(c.Found, c.isUnrecorded):
		p.AwaitsListing = true
		p.refuse("--restore: the repository has backups that the cluster has not recorded yet; it does so once its " +
			"running backup or check has ended: try again then")
	case len(c.Status.Newest) == 0:
		p.refuse("--restore: the repository has no backup of namespace %s; check the project's name and the bucket",
			c.Namespace)
	}
	if len(p.Refusals) > 0 {
		return
	}
	for _, b := range slices.Concat(c.Status.Missing, c.Status.Released) {
		if !c.isNeeded(b) {
			continue
		}
		c.chooseBackup(p, b)
		if slices.Contains(c.Status.Released, b) {
			p.Reclaimed = append(p.Reclaimed, b.VolumeId)
		}
		if b.Former {
			p.warn("%s gets a backup from before namespace %s was deleted, whose members then see all of those", volumeOf(b), c.Namespace)
		}
	}
	for _, u := range c.Users {
		if slices.ContainsFunc(c.Status.Newest, func(b *pb.Backup) bool { return b.Group == u.ID || u.needs(b) }) {
			p.Groups = append(p.Groups, u.ID)
		}
	}
	if len(p.Restores) == 0 {
		p.note("--restore finds no missing volume with a backup; those of a dead host count after asctl host lost --fenced")
	}
	c.warnOfEmptyVolumes(p)
}

func (c BackupCheck) isNeeded(b *pb.Backup) bool {
	return slices.ContainsFunc(c.Users, func(u VolumeUser) bool { return u.awaits(b) })
}

// isUnrecorded reports whether a needed volume has got its first backup since the cluster's last listing.
func (c BackupCheck) isUnrecorded(b *pb.Backup) bool {
	isOfIt := func(other *pb.Backup) bool { return isOfSameVolume(other, b) }
	isLast := !slices.ContainsFunc(c.Found[slices.Index(c.Found, b)+1:], isOfIt)
	return isLast && !slices.ContainsFunc(c.Status.Newest, isOfIt) && !b.Former && c.isNeeded(b)
}

func isOfSameVolume(a, b *pb.Backup) bool {
	hasSameID := a.VolumeId != "" && a.VolumeId == b.VolumeId
	return hasSameID || a.Volume == b.Volume || volumeOf(a).is(volumeOf(b))
}

// liesInRestored reports whether the backup is of a kept volume in a named one that the apply restores. The server
// restores that one even if it has to leave the kept one out.
func (c BackupCheck) liesInRestored(kept *pb.Backup) bool {
	return slices.ContainsFunc(slices.Concat(c.Status.Missing, c.Status.Released), func(outer *pb.Backup) bool {
		return slices.ContainsFunc(c.Users, func(u VolumeUser) bool {
			isAtPath := u.volumeAt(data.Mount{Path: kept.KeptPath}).outer == outer.Volume
			isInside := kept.InnerPath != "" && slices.Contains(kept.LiesIn, outer.Volume)
			liesInIt := isAtPath || isInside
			return liesInIt && u.awaits(kept) && u.awaits(outer)
		})
	})
}

func (c BackupCheck) warnOfEmptyVolumes(p *BackupPlan) {
	for _, v := range c.usedVolumes() {
		present := v.among(c.Volumes)
		isRestored := func(b *pb.Backup) bool { return v.has(b) && c.isNeeded(b) }
		hasBackup := slices.ContainsFunc(c.Status.Newest, v.has)
		switch {
		case present.GetUnreachable() && !hasBackup:
			p.warn("%s has no backup, so its groups wait for host %s, or for asctl group release-volume", v, present.Host)
		case present != nil, slices.ContainsFunc(slices.Concat(c.Status.Missing, c.Status.Released), isRestored):
		case hasBackup && c.methodOf(v) == autoscaling.BackupNone && !slices.ContainsFunc(c.Status.Newest, isRestored):
			p.warn("%s has the backup method none, and starts empty; asctl volume restore fills it from an old backup", v)
		case hasBackup:
			p.warn("%s is being restored already, or else was released or deleted: then only asctl volume restore fills it", v)
		default:
			p.warn("%s has no backup, and starts empty", v)
		}
	}
}

func (c BackupCheck) usedVolumes() (used []dataVolume) {
	for _, u := range c.Users {
		for _, v := range u.volumes() {
			if !slices.ContainsFunc(used, v.is) {
				used = append(used, v)
			}
		}
	}
	return used
}

// Loaders returns the services whose documents the restore of a service's shared volumes needs, even if their turn is
// later. These are the writers that read a dump, or that give a kept volume its place.
func (p *Plan) Loaders(t *Turn) (loaders []*Turn) {
	for _, b := range p.Backup.Restores {
		shared := common(t.Group.SharedVolumes, append([]string{b.Volume}, b.LiesIn...))
		isDump := b.Method == string(autoscaling.BackupDump)
		lacksWriter := b.KeptPath != "" && len(common(shared, data.Written(t.Configuration))) == 0
		isOnlyForItsGroup := b.KeptPath != "" && b.InnerPath == ""
		for _, other := range p.Turns {
			writes := len(common(shared, data.Written(other.Configuration))) > 0
			mayRead := len(other.Group.Backup.GetRestore()) > 0 || other.ID == b.Group
			outer := VolumeUser{Configuration: other.Configuration}.volumeAt(data.Mount{Path: b.KeptPath}).outer
			switch {
			case isOnlyForItsGroup && other.ID == b.Group && slices.Contains(t.Group.SharedVolumes, outer):
				loaders = Union(loaders, []*Turn{other})
				lacksWriter = false
			case !writes:
			case isDump && mayRead, !isDump && lacksWriter && !other.Once:
				loaders = Union(loaders, []*Turn{other})
				lacksWriter = false
			}
		}
	}
	return loaders
}

func (p *planner) checkBackups() {
	check := BackupCheck{
		Namespace: p.project.Namespace, Restore: p.Restore, Backups: p.Backups, Volumes: p.Volumes.GetVolumes(),
	}
	for _, t := range p.Turns {
		check.Users = append(check.Users, VolumeUser{
			ID: t.ID, IsNew: t.IsNew(), Group: t.Group, Configuration: t.Configuration, Image: p.image(t.ID),
		})
	}
	p.Backup = check.Plan()
	p.checkRetention(check)
	p.Notes = append(p.Notes, p.Backup.Notes...)
	p.Warnings = append(p.Warnings, p.Backup.Warnings...)
	p.Refusals = append(p.Refusals, p.Backup.Refusals...)
}
