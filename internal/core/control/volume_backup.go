package control

import (
	"fmt"
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/backups"
	"github.com/asctl/as/internal/fsm"
)

// BackUpVolumeRequest asks for a backup now.
type BackUpVolumeRequest struct {
	VolumeRequest
	Accept bool // its size
}

// BackUpVolume starts the job that saves a volume.
func (o Operations) BackUpVolume(tx *fsm.Tx, req BackUpVolumeRequest) (*autoscaling.Instance, error) {
	v, err := backups.Find(tx.Reader, req.Namespace, req.Volume)
	if err != nil {
		return nil, err
	}
	switch {
	case v.Method == autoscaling.BackupNone:
		return nil, autoscaling.Errorf(autoscaling.WrongState, "group %s has `backup.method: none`", v.Group.ID)
	case !v.IsSaved(tx.Reader):
		return nil, autoscaling.Errorf(autoscaling.WrongState,
			"none of your own hosts has volume %s: see `asctl volume list`", v.Name)
	}
	volumes := []backups.Volume{v}
	if !req.Accept { // which is meant for this volume alone
		volumes = v.WithCompanions(tx.Reader)
	}
	for _, v := range volumes {
		if why := v.Obstacle(tx.Reader); why != "" {
			return nil, autoscaling.Errorf(autoscaling.ActivityRunning, "volume %s cannot be saved now: %s", v.Name, why)
		}
		if v.MethodNow(tx.Reader) != autoscaling.BackupStop {
			continue
		}
		if err := o.CheckBackupStop(tx.Reader, v.Group); err != nil {
			return nil, autoscaling.Errorf(autoscaling.WrongState, "%s", err)
		}
	}
	return backups.Start(tx, volumes, req.Principal, req.Accept), nil
}

// CheckBackupStop returns an error unless the group would start again after a stop.
func (o Operations) CheckBackupStop(r fsm.Reader, g *autoscaling.Group) error {
	if _, problem := o.usableVersion(r, g, assess.ResolveConfiguration); problem != nil && g.Desired > 0 {
		return fmt.Errorf("group %s could not start again after a stop: %w", g.ID, problem)
	}
	return backups.CheckStop(r, g)
}

// checkBackupCommands refuses a caller who may not choose commands for the group's configuration.
func (o Operations) checkBackupCommands(tx *fsm.Tx, g *autoscaling.Group, old *autoscaling.GroupSpec) error {
	policy := g.BackupOrDefault()
	was := old.BackupOrDefault()
	hasSameCommands := slices.Equal(policy.Dump, was.Dump) && slices.Equal(policy.Restore, was.Restore)
	isUnchanged := hasSameCommands && g.Configuration.ID == old.Configuration.ID
	if isUnchanged || len(policy.Dump)+len(policy.Restore) == 0 {
		return nil
	}
	named := *g
	named.Refresh = nil
	return o.Ownership.CheckJob(tx, &named, assess.ProviderOf(tx.Reader, &named))
}

// checkBackupMethod judges only a new method. A group that stops being exclusive is saved as files, since its editor
// may not know the policy that a Compose file has given it.
func checkBackupMethod(g *autoscaling.Group, old *autoscaling.GroupSpec) error {
	method := g.BackupOrDefault().MethodOrDefault()
	needsExclusive := method == autoscaling.BackupDump || g.BackupOrDefault().Method == autoscaling.BackupStop
	isNew := old.Backup == nil || method != old.Backup.MethodOrDefault()
	if needsExclusive && isNew && !g.Exclusive {
		return autoscaling.FieldErrorf("backup.method", "%s needs an exclusive group: use files, or set exclusive", method)
	}
	return nil
}
