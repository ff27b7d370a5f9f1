package upkeep

import (
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/lifecycle"
	"github.com/asctl/as/internal/fsm"
)

// Restore replaces the running state by a saved one, which is held. The running cluster keeps its
// identity, and its machines can be adopted unless the state is another cluster's.
func Restore(saved fsm.View) fsm.Replacement {
	return func(running fsm.View, now autoscaling.Time, ids fsm.IDs) (fsm.View, func(*fsm.Tx) error, error) {
		if err := checkRestore(saved, running); err != nil {
			return fsm.View{}, nil, err
		}
		c := saved.Cluster()
		hold := autoscaling.Hold{Why: note.StateRestored(saved.Stamp()), StateTime: saved.Stamp(), Foreign: c.ID != running.Cluster().ID}
		if before := c.Hold; before != nil { // it was saved while it was held
			hold.StateTime, hold.Foreign = before.StateTime, hold.Foreign || before.Foreign
		}
		former := append(slices.Clone(c.AcceptedIncarnations), c.Incarnation)
		if hold.Foreign {
			former, hold.Displaces = nil, hasOwnGroups(running.Reader)
		} else if own := running.Hold(); own != nil {
			hold.TakeOver = own.TakeOver // another backup of the cluster that is being taken over
		}
		d := saved.Draft(now, ids)
		d.KeepAccounts(running)
		holdRecords(d, hold.Why)
		d.Do(func(tx *fsm.Tx) { unjoinRemovedHosts(tx, running) })
		d.KeepPrepaid(running)
		return d.View(), func(tx *fsm.Tx) error {
			own := *tx.Cluster()
			own.HostGroups = c.HostGroups
			tx.PutCluster(&own)
			HoldCluster(tx, hold, former...)
			if !hold.Foreign {
				fenceRemovedHosts(tx, saved)
			}
			if !hold.Foreign && hasOlderVolumeRecords(running, hold.StateTime) {
				takeVolumeRecords(tx, saved)
			}
			tx.Emit(autoscaling.Event{Type: autoscaling.EventStateRestored, Subject: c.Name, Message: hold.Why})
			return nil
		}, nil
	}
}

func checkRestore(saved, running fsm.View) error {
	if saved.Cluster() == nil {
		return autoscaling.Errorf(autoscaling.InvalidArgument, "the snapshot was saved before its cluster was founded")
	}
	if running.Cluster() == nil {
		return autoscaling.Errorf(autoscaling.WrongState, "the cluster is being founded; retry in a moment")
	}
	return nil
}

// CheckConfirmation returns an error if the hold cannot be ended in this way.
func CheckConfirmation(hold *autoscaling.Hold, adopt bool) error {
	switch {
	case hold == nil:
		return autoscaling.Errorf(autoscaling.WrongState, "there is no restore to confirm")
	case adopt && hold.Foreign:
		return autoscaling.Errorf(autoscaling.WrongState,
			"the state is from another cluster, whose machines cannot be adopted; if that cluster is lost, continue it with %s; "+
				"otherwise abandon them, and new ones are launched", autoscaling.TakeOverCommand)
	}
	return nil
}

// ConfirmRestore ends the hold. Schedules and deadlines go on as if no time had passed since the
// state was saved. With adopt, machines of former incarnations belong to the cluster again, and the
// records follow what was listed. Otherwise they are left to a caller, and all instances end.
func ConfirmRestore(adopt bool, listed Listed) fsm.Replacement {
	return func(held fsm.View, now autoscaling.Time, ids fsm.IDs) (fsm.View, func(*fsm.Tx) error, error) {
		hold := held.Hold()
		if err := CheckConfirmation(hold, adopt); err != nil {
			return fsm.View{}, nil, err
		}
		if listed.Incarnation != "" && listed.Incarnation != held.Cluster().Incarnation {
			return fsm.View{}, nil, restoredMeanwhile()
		}
		d := held.Draft(now, ids)
		d.Do(func(tx *fsm.Tx) {
			for _, adapt := range adaptations(tx.Reader, now, now.Sub(hold.StateTime)) {
				adapt(tx)
			}
		})
		if adopt {
			for g := range held.Groups("") {
				d.Do(func(tx *fsm.Tx) { lifecycle.LeaveOldCopies(tx, g) })
			}
		}
		for _, c := range listed.Compare(held.Reader) {
			if c.Group != nil && len(c.Unknown) > 0 {
				d.Do(func(tx *fsm.Tx) { lifecycle.RecordListedVolumes(tx, c.Group, c.Unknown[0], keptVolumeRecords(hold)) })
			}
			if adopt && c.Group != nil {
				d.Do(func(tx *fsm.Tx) { c.adopt(tx, hold) })
			}
		}
		if adopt {
			d.Do(listed.advanceHostLaunches)
		}
		for g := range held.Groups("") {
			d.Do(func(tx *fsm.Tx) {
				if !adopt {
					lifecycle.AbandonMachines(tx, g.UID, note.MachineAbandoned())
					setStandIns(tx, g.UID, nil)
				}
				lifecycle.FailLaunchWithoutVolume(tx, g)
				tx.ChangeGroup(g.UID, func(g *autoscaling.Group) bool {
					return lifecycle.ClearCondition(tx, g, autoscaling.ConditionRestored)
				})
			})
		}
		d.KeepPrepaid(held)
		confirmed := d.View()
		return confirmed, func(tx *fsm.Tx) error {
			for home := range confirmed.VolumeHomes() { // a replacement keeps those of the running state
				tx.PutVolumeHome(home)
			}
			listed.adoptHosts(tx, confirmed)
			return endHold(tx, hold, adopt, &listed)
		}, nil
	}
}

// keptVolumeRecords reports whether they are those of the cluster that ran, unlike after a take-over or a recovery.
func keptVolumeRecords(hold *autoscaling.Hold) bool {
	return !hold.TakeOver && hold.Why.SameCode(note.StateRestored(hold.StateTime))
}

// hasOlderVolumeRecords reports whether a take-over or a recovery has left records from before that time.
func hasOlderVolumeRecords(running fsm.View, than autoscaling.Time) bool {
	hold := running.Hold()
	return hold != nil && !keptVolumeRecords(hold) && hold.StateTime < than
}

func restoredMeanwhile() error {
	return autoscaling.Errorf(autoscaling.WrongState, "another state was restored meanwhile: confirm again")
}

func endHold(tx *fsm.Tx, hold *autoscaling.Hold, adopt bool, listed *Listed) error {
	c := *tx.Cluster()
	if c.Hold == nil || *c.Hold != *hold {
		return restoredMeanwhile()
	}
	c.AcceptedIncarnations = listed.accepted(&c)
	c.Hold = nil
	message := note.MachinesAdopted()
	if !adopt {
		c.AcceptedIncarnations = nil
		message = note.MachinesAbandoned()
	}
	tx.PutCluster(&c)
	if hold.TakeOver { // they may be overcommitted until the instances that are gone have ended
		for h := range tx.Hosts("") {
			changed := *h
			changed.UpdateTime = tx.Now()
			tx.PutHost(&changed)
		}
	}
	tx.Emit(autoscaling.Event{Type: autoscaling.EventRestoreConfirmed, Subject: c.Name, Message: message})
	return nil
}
