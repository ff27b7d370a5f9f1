package apply

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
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
	// Status is nil if the servers are too old for it, or the caller may not see it.
	Status *pb.BackupStatus
	// Found has the repository's backups, the oldest first. It is needed only with --restore.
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
	// Restores has the backup that each missing volume gets.
	Restores []*pb.Backup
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

func (c BackupCheck) refuseEmptyStarts(p *BackupPlan) {
	for _, b := range c.Status.Missing {
		if slices.ContainsFunc(c.Users, func(u VolumeUser) bool { return u.mayStart() && u.needs(b) }) {
			p.refuse("no host has %s, which has a backup of %s\n  to restore it, add --restore\n"+
				"  to start empty: asctl group release-volume %s -n %s",
				volumeOf(b), b.Time.AsTime().Format(time.RFC3339), b.Group, c.Namespace)
		}
	}
}

func (c BackupCheck) planRestores(p *BackupPlan) {
	switch {
	case c.Status == nil:
		p.refuse("--restore needs a cluster with state level 5, and a role in the whole namespace %s", c.Namespace)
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
	for _, b := range c.Status.Missing {
		if c.isNeeded(b) || slices.ContainsFunc(c.Users, func(u VolumeUser) bool { return c.inherits(u, b) }) {
			c.chooseBackup(p, volumeOf(b))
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
	return slices.ContainsFunc(c.Users, func(u VolumeUser) bool { return u.needs(b) })
}

// isUnrecorded reports whether a needed volume has got its first backup since the cluster's last listing.
func (c BackupCheck) isUnrecorded(b *pb.Backup) bool {
	return !slices.ContainsFunc(c.Status.Newest, volumeOf(b).has) && c.isNeeded(b)
}

// inherits reports whether the backup is of the group's kept volume under the group's former name. The server restores
// it with the missing volume in which it lies.
func (c BackupCheck) inherits(u VolumeUser, b *pb.Backup) bool {
	isOuter := func(m data.Mount) bool {
		isSavedWithIt := func(outer *pb.Backup) bool { return outer.Volume == m.Volume && outer.Group == b.Group }
		isUnshared := !slices.Contains(u.Group.SharedVolumes, m.Volume)
		return isUnshared && strings.HasPrefix(b.KeptPath, m.Path+"/") && slices.ContainsFunc(c.Status.Missing, isSavedWithIt)
	}
	hasOwnBackup := slices.ContainsFunc(c.Status.Newest, dataVolume{group: u.ID, path: b.KeptPath}.has)
	return !hasOwnBackup && u.mayKeep(b.KeptPath) && slices.ContainsFunc(data.Mounts(u.Configuration), isOuter)
}

// isInherited reports whether the volume gets a backup from before its group's rename.
func (c BackupCheck) isInherited(v dataVolume) bool {
	n := slices.IndexFunc(c.Users, func(u VolumeUser) bool { return u.ID == v.group })
	isItsBackup := func(b *pb.Backup) bool { return b.KeptPath == v.path && c.inherits(c.Users[n], b) }
	return n >= 0 && slices.ContainsFunc(c.Status.Missing, isItsBackup)
}

func (c BackupCheck) chooseBackup(p *BackupPlan, v dataVolume) {
	var newest *pb.Backup
	var clusters, choices []string
	for _, b := range slices.Backward(c.Found) {
		if !v.has(b) || slices.Contains(clusters, b.Cluster) {
			continue
		}
		clusters = append(clusters, b.Cluster)
		choices = append(choices, fmt.Sprintf("%s (until %s)", b.Cluster, b.Time.AsTime().Format(time.RFC3339)))
		if b.Cluster == cmp.Or(c.Restore.FromCluster, clusters[0]) {
			newest = b
		}
	}
	switch {
	case len(clusters) == 0:
		p.refuse("the repository no longer has a backup of %s", v)
	case newest == nil:
		p.refuse("cluster %s has no backup of %s; these have: %s", c.Restore.FromCluster, v, strings.Join(choices, ", "))
	case len(clusters) > 1 && c.Restore.FromCluster == "":
		p.refuse("several clusters have backups of %s; choose one with --from-cluster: %s", v, strings.Join(choices, ", "))
	default:
		p.Restores = append(p.Restores, newest)
	}
}

func (c BackupCheck) warnOfEmptyVolumes(p *BackupPlan) {
	for _, v := range c.usedVolumes() {
		present := v.among(c.Volumes)
		hasBackup := slices.ContainsFunc(c.Status.Newest, v.has)
		switch {
		case c.isInherited(v):
		case present.GetUnreachable() && !hasBackup:
			p.warn("%s has no backup, so its groups wait for host %s, or for asctl group release-volume", v, present.Host)
		case present != nil, slices.ContainsFunc(c.Status.Missing, v.has):
		case hasBackup:
			p.warn("%s is being restored already, or else was released or deleted: then only asctl volume restore fills it", v)
		default:
			p.warn("%s has no backup, and starts empty", v)
		}
	}
}

func (c BackupCheck) usedVolumes() (volumes []dataVolume) {
	for _, u := range c.Users {
		volumes = Union(volumes, u.volumes())
	}
	return volumes
}

// Loaders returns the services that read the dumps of the missing volumes that a service shares. The restore needs
// their documents, even if their turn is later.
func (p *Plan) Loaders(t *Turn) []*Turn {
	var dumped []string
	for _, b := range p.Backup.Restores {
		if b.Method == string(autoscaling.BackupDump) && slices.Contains(t.Group.SharedVolumes, b.Volume) {
			dumped = append(dumped, b.Volume)
		}
	}
	return slices.DeleteFunc(slices.Clone(p.Turns), func(other *Turn) bool {
		return len(other.Group.Backup.GetRestore()) == 0 || len(common(dumped, data.Written(other.Configuration))) == 0
	})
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
	p.Notes = append(p.Notes, p.Backup.Notes...)
	p.Warnings = append(p.Warnings, p.Backup.Warnings...)
	p.Refusals = append(p.Refusals, p.Backup.Refusals...)
}
