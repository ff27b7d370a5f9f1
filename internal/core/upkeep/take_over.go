package upkeep

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/fsm"
)

// TakeOver is Restore for a new cluster that continues the saved one. It also takes what Restore leaves to the running
// cluster: the identity, the tokens, and what is known of hosts and released machines. Keys are those for the tokens of the
// saved instances.
func TakeOver(saved fsm.View, keys []*autoscaling.InstanceKey) fsm.Replacement {
	return func(running fsm.View, now autoscaling.Time, ids fsm.IDs) (fsm.View, func(*fsm.Tx) error, error) {
		if err := checkRestore(saved, running); err != nil {
			return fsm.View{}, nil, err
		}
		if err := checkTakeOver(saved, running.Reader); err != nil {
			return fsm.View{}, nil, err
		}
		hold := autoscaling.Hold{Why: note.StateRestored(saved.Stamp()), StateTime: saved.Stamp(), TakeOver: true}
		if before := saved.Hold(); before != nil {
			hold.StateTime = before.StateTime
		}
		d := saved.Draft(now, ids)
		holdRecords(d, hold.Why)
		return d.View(), func(tx *fsm.Tx) error {
			if err := checkTakeOver(saved, tx.Reader); err != nil { // a group may have been created meanwhile
				return err
			}
			own, c := tx.Cluster(), *saved.Cluster()
			c.TimeSet = own.TimeSet // the time stays that of the running cluster
			if c.SSHKey == nil {
				c.SSHKey = own.SSHKey
			}
			tx.PutCluster(&c)
			HoldCluster(tx, hold, own.Incarnation)
			takeRecords(tx, saved, keys)
			tx.Emit(autoscaling.Event{Type: autoscaling.EventStateRestored, Subject: c.Name, Message: hold.Why})
			return nil
		}, nil
	}
}

// checkTakeOver returns an error unless the running cluster has no machines of its own to manage.
func checkTakeOver(saved fsm.View, running fsm.Reader) error {
	refuse := func(format string, args ...any) error {
		return autoscaling.Errorf(autoscaling.WrongState, format, args...)
	}
	hold := running.Hold()
	switch {
	case saved.Hold() != nil && saved.Hold().Foreign:
		return refuse("the snapshot holds the unconfirmed state of yet another cluster; take over a snapshot of that one")
	case saved.Cluster().ID == running.Cluster().ID && hold != nil && hold.TakeOver:
		return nil // a repetition, or another backup
	case saved.Cluster().ID == running.Cluster().ID:
		return refuse("the snapshot is this cluster's own; restore it without --take-over")
	case hold != nil && hold.TakeOver:
		return refuse("this cluster has taken over another one, with its tokens; start again from empty data directories")
	case hasOwnGroups(running):
		return refuse("only a cluster that has no groups of its own can take over another one; start from empty data directories")
	}
	return nil
}

// hasOwnGroups reports whether the cluster has groups, or had some before a foreign state was restored.
func hasOwnGroups(r fsm.Reader) bool {
	if hold := r.Hold(); hold != nil && hold.Foreign {
		return hold.Displaces
	}
	for range r.Groups("") {
		return true
	}
	return false
}

func takeRecords(tx *fsm.Tx, saved fsm.View, keys []*autoscaling.InstanceKey) {
	for t := range saved.Tokens() {
		tx.PutToken(t)
	}
	for c := range saved.Certificates() {
		tx.PutCertificate(c)
	}
	for a := range saved.ACMEAccounts() {
		tx.PutACMEAccount(a)
	}
	if b := saved.Bootstrap(); b != nil && tx.Bootstrap() == nil {
		tx.PutBootstrap(b)
	}
	if len(keys) > 0 {
		for k := range tx.InstanceKeys() {
			tx.DeleteInstanceKey(k.Number)
		}
	}
	for _, k := range keys {
		tx.PutInstanceKey(k)
	}
	for s := range saved.ProviderStores() {
		tx.PutProviderStore(s)
	}
	dropDuplicateHosts(tx, saved)
	for h := range saved.Hosts("") {
		tx.PutHost(h)
	}
	takeVolumeRecords(tx, saved)
	for m := range saved.AllReleased() {
		tx.PutReleased(m)
	}
}

func takeVolumeRecords(tx *fsm.Tx, saved fsm.View) {
	for v := range saved.VolumeHomes() {
		tx.PutVolumeHome(v)
	}
	for o := range saved.VolumeOwners() {
		tx.PutVolumeOwner(o)
	}
	// No listing of the repository tells these. A release is left out, since its volume may have been restored since.
	for was := range saved.BackupRecords() {
		tx.ChangeBackupRecord(was.Key, func(b *autoscaling.BackupRecord) {
			b.DeleteTime = was.DeleteTime
			b.Trial = was.Trial
		})
	}
}
