package moves

import (
	"cmp"
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/admission"
	"github.com/asctl/as/internal/core/lifecycle"
	"github.com/asctl/as/internal/fsm"
)

// A restore is a move whose data comes from backups. It calls only its target. Each record names the host with the
// volume's old data, which may be the target, or gone. A record without a store has no old data.

// ChooseTarget gives a proposed restore the best of the hosts on which its groups can run, or returns why there is none.
func (m *Move) ChooseTarget(r fsm.Reader, hosts []*autoscaling.Host) error {
	hosts = slices.DeleteFunc(slices.Clone(hosts), func(h *autoscaling.Host) bool {
		return h.Provider != m.Provider || h.IsBought()
	})
	slices.SortStableFunc(hosts, func(a, b *autoscaling.Host) int { return slices.Compare(m.rank(r, a), m.rank(r, b)) })
	var first note.Note
	for _, h := range hosts {
		m.Target = h.ID
		m.TargetStore = h.Store
		why := cmp.Or(m.Obstacle(r), m.separation(r))
		if why != "" {
			first = cmp.Or(first, why)
			continue
		}
		for n, home := range m.Homes {
			m.Homes[n] = new(*home)
			m.Homes[n].Host = cmp.Or(home.Host, h.ID)
		}
		return nil
	}
	return autoscaling.Refusal(autoscaling.WrongState, cmp.Or(first, note.RestoreLacksHost(m.Provider)))
}

// rank puts the host with the old data first, then that which the groups would choose, then the emptiest one.
func (m *Move) rank(r fsm.Reader, h *autoscaling.Host) []int64 {
	isChosen := slices.ContainsFunc(m.Groups(r), func(g *autoscaling.Group) bool {
		return admission.DecideVolumes(r, g, assess.ConfigurationOf(r, g)).Host == h
	})
	switch {
	case h.Fenced, h.Missing, h.IsSilent():
		return []int64{3}
	case slices.ContainsFunc(m.Homes, func(home *autoscaling.VolumeHome) bool { return home.IsOn(h) }):
		return []int64{0}
	case isChosen:
		return []int64{1}
	}
	return []int64{2, int64(m.takenOn(r, h).Instances)}
}

// separation returns why a group would have its volumes on two hosts, or "".
func (m *Move) separation(r fsm.Reader) note.Note {
	for _, g := range m.Groups(r) {
		for _, home := range followedBy(r, g) {
			h := r.Host(home.Provider, home.Host)
			exists := h != nil && !h.Fenced && home.IsOn(h) && admission.VolumeState(r, home).HasData()
			isNeeded := !home.Released || m.HasHome(home.Name)
			if exists && isNeeded && h.ID != m.Target && !m.fills(home.Name) {
				return note.RestoreSeparates(g.ID, home.Name, h.ID)
			}
		}
	}
	return ""
}

// fills reports whether a restore gives the volume a backup. It only holds the record of the volume around a kept one.
func (m *Move) fills(volume string) bool {
	return slices.ContainsFunc(m.Sources, func(source autoscaling.VolumeSource) bool { return source.Volume == volume })
}

func (m *Move) namespace() string { return m.Sources[0].Key.Namespace }

// isInPlace reports whether a restore overwrites a volume's present data.
func (m *Move) isInPlace() bool {
	return slices.ContainsFunc(m.Homes, func(home *autoscaling.VolumeHome) bool {
		return m.fills(home.Name) && home.Host == m.Target && home.Store == m.TargetStore
	})
}

// Restored reports that the restored volumes have no mark. The old copies on other hosts get theirs later. The data may
// be older than what the namespace's tasks have done to it.
func Restored(tx *fsm.Tx, m *Move) {
	for _, home := range m.Homes {
		if home.Host != m.Target && home.Store != "" {
			setCleanup(tx, tx.VolumeOwner(m.Provider, home.Name, home.Host), autoscaling.CleanupMark)
		}
	}
	for _, source := range m.Sources {
		tx.ChangeBackupRecord(source.Key, func(b *autoscaling.BackupRecord) { b.Released = false })
	}
	for _, was := range m.Groups(tx.Reader) { // it may have failed because of its old data
		g := *was
		g.VolumeRestoreTime = tx.Now()
		lifecycle.ResetLaunchFailures(tx, &g)
		lifecycle.PutGroup(tx, &g)
	}
	m.end(tx, autoscaling.ActivitySuccessful, note.VolumeRestored(m.names(), m.Target))
	for _, source := range m.Sources {
		m.takeIdentity(tx, source)
	}
	for _, g := range m.Groups(tx.Reader) {
		lifecycle.RestoreHostname(tx, g, m.Sources)
	}
	lifecycle.RecheckLaunches(tx, m.namespace())
	lifecycle.UndoPreDeploys(tx, m.namespace(), "")
}

// takeIdentity gives a restored volume the id of its backup, which no other keeps, and its host names.
func (m *Move) takeIdentity(tx *fsm.Tx, source autoscaling.VolumeSource) {
	for _, was := range slices.Collect(tx.VolumeHomes()) {
		home := *was
		isRestored := home.Provider == m.Provider && home.Name == source.Volume
		if isRestored {
			home.ID = cmp.Or(source.ID, home.ID)
			home.Hostnames = source.Hostnames.Or(home.Hostnames)
		} else if home.ID == source.ID {
			home.ID = ""
		}
		if home != *was {
			tx.PutVolumeHome(&home)
		}
	}
}

// IsStuck reports whether a restore keeps failing to put the old data back. A person may cancel it then. What is not
// back stays marked as incomplete, so its groups wait for another restore.
func (m *Move) IsStuck() bool {
	return m.IsRestore() && m.Phase == autoscaling.MoveReverting && m.Failures >= maxFailures
}

// giveUpRestore ends the restore, after it has put back what it has overwritten.
func (m *Move) giveUpRestore(tx *fsm.Tx, why note.Note) {
	switch {
	case m.Phase == autoscaling.MoveCopying && m.isInPlace():
		m.Problem = why
		m.enter(tx, autoscaling.MoveReverting, note.VolumeRestoreReverts(why))
		return
	case m.Phase == autoscaling.MoveCopying:
		m.discardCopies(tx)
	case m.Phase == autoscaling.MoveSwitching: // the target is gone, and may return with some of the volumes
		m.leaveCleanup(tx, m.Target, autoscaling.CleanupMark)
	}
	result := autoscaling.ActivityFailed
	if why.SameCode(note.MoveCancelled("")) {
		result = autoscaling.ActivityCancelled
	}
	m.end(tx, result, note.VolumeRestoreFailed(why))
	lifecycle.RecheckLaunches(tx, m.namespace())
	for _, home := range m.Homes {
		if home.Kept && home.Store == "" { // the restore has invented it
			tx.DeleteVolumeHome(home.Provider, home.Name)
		}
	}
}
