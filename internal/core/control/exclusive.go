package control

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/storage"
	"github.com/asctl/as/internal/core/backups"
	"github.com/asctl/as/internal/core/lifecycle"
	"github.com/asctl/as/internal/fsm"
)

// ReleaseVolume lets a group start on another host than that of its volumes. Their data stay there. It also allows an
// empty start beside their backups. For that, the group need not exist yet, and nil is returned.
// A shared volume is released for all of its groups. An exclusive one with further volumes needs its own release.
func (o Operations) ReleaseVolume(tx *fsm.Tx, req GroupRequest) (*autoscaling.Group, error) {
	if _, err := FindGroup(tx.Reader, req.Name); err != nil && backups.ReleaseGroup(tx, req.Name.Namespace, req.Name.ID) {
		return nil, nil
	}
	g, err := changeableGroup(tx, req.Name)
	if err != nil {
		return nil, err
	}
	found := backups.ReleaseGroup(tx, g.Namespace, g.ID)
	if found {
		tx.Emit(assess.GroupEvent(g, autoscaling.EventGroupUpdated, "", note.BackupReleased(req.name())))
	}
	for _, v := range storage.VersionsInUse(tx.Reader, g) {
		for _, home := range storage.VolumeHomes(tx.Reader, g, v) {
			if storage.IsVolumeTaken(tx.Reader, g, home) {
				continue
			}
			if home.Move != nil {
				return nil, autoscaling.Refusal(autoscaling.WrongState, home.DescribeMove())
			}
			if err := checkSharersHaveLeft(tx.Reader, home); err != nil {
				return nil, err
			}
			if found = true; home.Released {
				continue
			}
			released := *home
			released.Released = true
			tx.PutVolumeHome(&released)
			tx.Emit(assess.GroupEvent(g, autoscaling.EventGroupUpdated, "", note.VolumeReleased(req.name(), home.Name, home.Host)))
		}
	}
	if !found {
		return nil, autoscaling.Errorf(autoscaling.WrongState, "no volume holds group %s on a host", g.ID)
	}
	lifecycle.PutGroup(tx, g) // for a pass
	return g, nil
}

// checkBecomesExclusive refuses a group that has two machines, or the volume of another exclusive group.
func checkBecomesExclusive(r fsm.Reader, g *autoscaling.Group, old *autoscaling.GroupSpec) error {
	if !g.Exclusive || old.Exclusive {
		return nil
	}
	if c := r.Counts(g.UID); c.InstancesAndJobs()+c.ToLaunch > 1 {
		return autoscaling.Errorf(autoscaling.WrongState, "group %s has %d instances and jobs, and can become exclusive with at most one: "+
			"lower max_size first, or wait", g.ID, c.InstancesAndJobs()+c.ToLaunch)
	}
	for i := range r.Instances(g.UID) {
		standsAside := !i.Counted() && !i.State.LeavingForGood()
		if standsAside || i.Origin == autoscaling.OriginAttached {
			return autoscaling.Errorf(autoscaling.WrongState,
				"group %s cannot become exclusive while instance %s is attached, warm or on standby", g.ID, i.ID)
		}
	}
	named, _ := assess.NamedVersion(r, g)
	for _, home := range storage.NamedHomes(r, g, named) {
		if g.Shares(home.Name) || old.Shares(home.Name) {
			continue // the same apply may change the other groups next
		}
		rival := storage.RivalOf(r, g, home)
		mayLetGo := !storage.IsVolumeNamed(r, home) // an heir, when its deploy ends; the launch waits for that
		if rival != nil && !mayLetGo && rival.State != autoscaling.GroupDeleting {
			return autoscaling.Refusal(autoscaling.InUse, storage.DescribeRival(r, g, home))
		}
	}
	return nil
}

// refuseIfExclusive refuses a move after which a machine would run beside the group's instance.
func refuseIfExclusive(g *autoscaling.Group) *refusal {
	if !g.Exclusive {
		return nil
	}
	return refuse(autoscaling.WrongState, note.ExclusiveRefuses(g.ID))
}
