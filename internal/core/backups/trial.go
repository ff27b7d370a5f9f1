package backups

import (
	"cmp"
	"errors"
	"slices"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/dumps"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/admission"
	"github.com/asctl/as/internal/fsm"
)

// A trial restores a volume's newest backup into a scratch volume, to find out before the day on which it is needed.
const (
	trialInterval = 7 * 24 * time.Hour
	// trialRetry is the pause after an attempt without a result.
	trialRetry = time.Hour
	// earlierDump marks the setup of a trial whose backup was made in another way. The next dump is tried too.
	earlierDump = " with an earlier dump"
	// anySnapshot is what a trial reads until it has chosen its backup.
	anySnapshot = "latest"
)

// HasTrials reports whether the volume's backups are tried without a request.
func (v Volume) HasTrials() bool {
	return v.Method == autoscaling.BackupDump && v.Group.BackupOrDefault().HasTrials()
}

// IsTrialPending reports whether a trial is requested, or has begun.
func IsTrialPending(t autoscaling.BackupTrial) bool { return t.Requested || t.Reads != "" }

// RequestTrials asks for trials of the volume and the kept ones in it, and returns their names.
func RequestTrials(tx *fsm.Tx, namespace, name string) (names []string, _ error) {
	identify(tx)
	v, err := Find(tx.Reader, namespace, name)
	if err != nil {
		return nil, err
	}
	if !v.IsSaved(tx.Reader) {
		return nil, autoscaling.Errorf(autoscaling.WrongState, "volume %s is not being saved: see `asctl volume list`", name)
	}
	if IndexOf(tx.Reader, namespace).recordOf(v).Newest.Time == 0 {
		return nil, autoscaling.Errorf(autoscaling.NotFound, "volume %s has no backup yet: run `asctl volume backup %[1]s`", name)
	}
	for _, other := range Volumes(tx.Reader, namespace) {
		isMeant := other.Name == name || v.contains(other)
		if isMeant && other.IsSaved(tx.Reader) {
			other.changeTrial(tx, func(t *autoscaling.BackupTrial) { t.Requested = true })
			names = append(names, other.Name)
		}
	}
	requested := note.Text("a trial of the backup of volume " + name + " is requested")
	tx.Emit(assess.GroupEvent(v.Group, autoscaling.EventGroupUpdated, "", requested))
	return names, nil
}

func (v Volume) changeTrial(tx *fsm.Tx, change func(*autoscaling.BackupTrial)) {
	tx.ChangeBackupRecord(v.Key, func(b *autoscaling.BackupRecord) { change(&b.Trial) })
}

// NextTrial returns the trial that is due, or nil. Those that people wait for come first.
func NextTrial(r fsm.Reader, now autoscaling.Time) (next *Trial) {
	for _, v := range savedVolumes(r) {
		record := r.BackupRecord(v.Key)
		record.Newest.Former = isFormer(r, record)
		t := &Trial{Volume: v, version: assess.ConfigurationOf(r, v.Group), saveTime: record.SaveTime}
		switch {
		case IsTrialPending(record.Trial):
			return t
		case next == nil && t.Obstacle(r) == nil && t.isDue(record, now):
			next = t
		}
	}
	return next
}

// Trial is one attempt. Its methods are the steps that the leader records.
type Trial struct {
	Volume
	Backup  Snapshot
	version *autoscaling.ConfigurationVersion // may be nil
	// saveTime is that of the volume's record before the trial has listed the repository.
	saveTime autoscaling.Time
}

// setup is a digest of what the result depends on, besides the data.
func (t *Trial) setup() string {
	policy := t.Group.BackupOrDefault()
	return digest(t.version.Template.Image, commandName(policy.Dump), commandName(policy.Restore))
}

func (t *Trial) isDue(record autoscaling.BackupRecord, now autoscaling.Time) bool {
	last := record.Trial
	hasNewBackup := record.SaveTime > last.Backup
	isPaused := last.Obstacle != "" && record.SaveTime < last.AttemptTime && now.Sub(last.AttemptTime) < trialRetry
	switch {
	case record.SaveTime == 0, record.Newest.Former, isPaused, !t.Group.BackupOrDefault().HasTrials():
		return false
	case last.Failure != "" && hasNewBackup, last.Obstacle != "" && t.HasTrials():
		return true
	case !t.HasTrials(), record.Newest.Method != autoscaling.BackupDump:
		return false
	case now.Sub(last.Time) >= trialInterval:
		return true
	case last.Setup == t.setup()+earlierDump:
		return hasNewBackup
	}
	return last.Setup != t.setup()
}

// ErrTrialYields ends a trial that is due again as soon as its group is idle.
var ErrTrialYields = errors.New("a deploy, a move or a restore of the volume's group runs")

// Obstacle returns why the trial must not run, or nil.
func (t *Trial) Obstacle(r fsm.Reader) error {
	g := r.Group(t.Group.UID)
	switch {
	case g == nil, g.State == autoscaling.GroupDeleting, g.State == autoscaling.GroupDeleted, t.version == nil:
		return errors.New("the volume's group or its configuration is deleted")
	case assess.PreemptsBackup(r, g):
		return ErrTrialYields
	}
	return nil
}

// Begin answers the requests so far.
func (t *Trial) Begin(tx *fsm.Tx) {
	t.changeTrial(tx, func(record *autoscaling.BackupTrial) {
		record.Requested = false
		record.Reads = anySnapshot
	})
}

// Choose takes the cluster's newest backup, or without one another cluster's, and keeps it from being removed.
func (t *Trial) Choose(tx *fsm.Tx, c Catalog) (none autoscaling.VolumeSource, err error) {
	c = c.Filed(tx.Reader, tx.Now()).Current()
	x := c.index(tx.Reader, t.Group.Namespace)
	restore := Restore{Need: x.needOf(t.Volume)}
	all := c.Of(restore.Record.Key)
	cluster := cmp.Or(all.By(string(tx.Cluster().ID)).Newest().Cluster, all.Newest().Cluster)
	restore.Backup, err = all.Choose(t.Volume, Choice{Cluster: cluster})
	if err != nil {
		return none, err
	}
	if err := restore.prepareLoad(tx.Reader, LoadOptions{}); err != nil {
		return none, err
	}
	t.Backup = restore.Backup
	isNewestRemoved := t.Backup.Time < t.saveTime && tx.BackupRecord(t.Key).SaveTime == t.saveTime
	if isNewestRemoved { // else its trial would stay due until the next listing
		recordKey(tx, t.Key, c.Of(t.Key))
	}
	t.changeTrial(tx, func(record *autoscaling.BackupTrial) { record.Reads = t.Backup.ID })
	return restore.source(tx.Reader, dumps.Options{}), nil
}

// Hosts returns the user's own hosts that the group may use, that of the volume first. A dump also needs room for one of the
// group's machines beside the host's use, and the volumes that this only reads.
func (t *Trial) Hosts(r fsm.Reader, now autoscaling.Time) (hosts []string) {
	isDump := t.Backup.Method == autoscaling.BackupDump
	readsOthers := len(autoscaling.Volumes(t.version.Template.ProviderConfig)) > len(t.version.WritableVolumes())
	room := admission.RoomFor(r, t.Group, now)
	for h := range r.Hosts(t.Provider) {
		switch {
		case h.IsBought(), h.Missing, h.IsSilent(), !admission.Reaches(r, t.Group, t.version, h):
		case isDump && !room.HoldsCopy(h, t.version):
		case h.ID == t.Home.Host:
			hosts = slices.Insert(hosts, 0, h.ID)
		case h.IsOpen() && !readsOthers:
			hosts = append(hosts, h.ID)
		}
	}
	return hosts
}

// End records the result. failure is why the backup does not restore, or nil.
func (t *Trial) End(tx *fsm.Tx, failure error) {
	t.changeTrial(tx, func(record *autoscaling.BackupTrial) {
		record.Reads = ""
		record.Obstacle = ""
		record.Time = tx.Now()
		record.Backup = t.Backup.Time
		record.Failure = problemOf(failure)
		record.Setup = t.setup()
		isByPresentCommand := t.Backup.Method == autoscaling.BackupDump && t.Backup.isDumpedBy(t.Group.BackupOrDefault().Dump)
		if t.Backup.Image != t.version.Template.Image || !isByPresentCommand {
			record.Setup += earlierDump
		}
		if failure == nil {
			record.PassTime = tx.Now()
			record.Passed = t.Backup.Time
		}
	})
}

// GiveUp records an attempt that says nothing about the backup.
func (t *Trial) GiveUp(tx *fsm.Tx, obstacle error) {
	t.changeTrial(tx, func(record *autoscaling.BackupTrial) {
		record.Reads = ""
		record.Obstacle = problemOf(obstacle)
		record.AttemptTime = tx.Now()
		if errors.Is(obstacle, ErrTrialYields) {
			record.AttemptTime = 0
		}
	})
}

// FailsToRestore reports whether the last trial has failed, and no backup without trials has followed it.
func (v Volume) FailsToRestore(record autoscaling.BackupRecord) bool {
	isLatest := v.Group.BackupOrDefault().HasTrials() || record.SaveTime <= record.Trial.Backup
	return record.Trial.Failure != "" && isLatest
}

// proven returns the time of the last backup that has restored, if that must stay; or 0. A later trial may find that all
// after it are useless. Until a dump has restored, the last copy of the files stands in for it.
func (v Volume) proven(r fsm.Reader, c Catalog) autoscaling.Time {
	record := r.BackupRecord(v.Key)
	isTried := v.HasTrials() || v.FailsToRestore(record)
	if !isTried {
		return 0
	}
	isOfFiles := func(s Snapshot) bool { return s.Method != autoscaling.BackupDump }
	return cmp.Or(record.Trial.Passed, c.Of(v.Key).By(string(r.Cluster().ID)).where(isOfFiles).Newest().Time)
}
