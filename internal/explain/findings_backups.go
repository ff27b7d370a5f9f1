package explain

import (
	"fmt"
	"slices"
	"strings"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/backups"
	"github.com/asctl/as/internal/explain/readiness"
	"github.com/asctl/as/internal/fsm"
)

// Kinds of findings about the backups in the repository.
const (
	KindBackupOverdue           = "BACKUP_OVERDUE"
	KindBackupShrank            = "BACKUP_SHRANK"
	KindBackupRepositoryFailing = "BACKUP_REPOSITORY_FAILING"
	KindBackupPartial           = "BACKUP_PARTIAL"
	KindBackupDoesNotRestore    = "BACKUP_DOES_NOT_RESTORE"
	KindBackupNotTried          = "BACKUP_NOT_TRIED"
	KindBackupInexact           = "BACKUP_INEXACT"
	KindBackupNeedsOtherVolume  = "BACKUP_NEEDS_OTHER_VOLUME"
	KindBackupsOff              = "BACKUPS_OFF"
)

// backups adds the findings of the namespace's volumes, or only of those that one group saves.
func (f *finder) backups(namespace string, only *autoscaling.Group) {
	if f.BackupRepository() == nil {
		return
	}
	for _, v := range backups.Volumes(f.Reader, namespace) {
		isMeant := only == nil || only.UID == v.Group.UID
		if isMeant && v.IsSaved(f.Reader) {
			f.volumeBackups(v)
		}
	}
}

func (f *finder) volumeBackups(v backups.Volume) {
	g := v.Group
	record := f.BackupRecord(v.Key)
	add := func(found Finding) {
		found.Resource = autoscaling.NamespaceResource(g.Namespace) + "/volumes/" + v.Name
		found.Group = autoscaling.GroupResource(g.Namespace, g.ID)
		f.add(found)
	}
	if v.Method == autoscaling.BackupDump && v.HasOtherWriter {
		add(Finding{
			Kind: KindBackupPartial, Severity: Warning,
			Problem: fmt.Sprintf("the backups of volume %s have the dump of group %s, and not what other groups write", v.Name, g.ID),
			Advice:  "give their files a volume of their own, or let them mount this one read-only",
		})
	}
	for _, found := range wayBackFindings(v, record) {
		add(found)
	}
	if record.Failure != "" {
		add(Finding{
			Kind: "JOB_FAILED", Severity: Warning, Since: record.RunTime,
			Problem: fmt.Sprintf("the last backup of volume %s, job %s, has failed", v.Name, record.Job),
			Cause:   record.Failure.String(), Next: "the next attempt is at " + formatTime(v.NextRun(f.Reader)),
			Command: asctl(g.Namespace, "volume", "backup", v.Name),
		})
	}
	if missed := v.MissedRun(f.Reader, f.now); missed != 0 {
		add(Finding{
			Kind: KindBackupOverdue, Severity: Error, Since: missed,
			Problem: fmt.Sprintf("volume %s has had no backup since one was due at %s", v.Name, formatTime(missed)),
			Cause:   f.whyOverdue(v, record), Command: asctl(g.Namespace, "volume", "backup", v.Name),
		})
	}
	if shrunk := record.Shrunk; shrunk.Time != 0 {
		add(Finding{
			Kind: KindBackupShrank, Severity: Error, Since: shrunk.Time,
			Problem: fmt.Sprintf("the backup of volume %s at %s has less than half the size of the one before",
				v.Name, formatTime(shrunk.Time)),
			Next: "no backup of it is removed until you accept one",
			Advice: fmt.Sprintf("if data is missing, run `%s`. Once the data is right, run `%s`",
				asctl(g.Namespace, "volume", "restore", v.Name, "--at", "TIME"),
				asctl(g.Namespace, "volume", "backup", v.Name, "--accept")),
			Command: asctl(g.Namespace, "volume", "backups", v.Name),
		})
	}
}

// wayBackFindings says what would not come back from the volume's backups, or that nobody knows.
func wayBackFindings(v backups.Volume, record autoscaling.BackupRecord) (all []Finding) {
	try := asctl(v.Group.Namespace, "volume", "try", v.Name)
	trial := record.Trial
	if v.FailsToRestore(record) {
		next := "none of its backups is known to restore"
		if trial.Passed != 0 {
			next = "the last one that has restored is that of " + formatTime(trial.Passed) + ", which is not removed"
		}
		all = append(all, Finding{
			Kind: KindBackupDoesNotRestore, Severity: Error, Since: trial.Time,
			Problem: fmt.Sprintf("the backup of volume %s at %s does not restore", v.Name, formatTime(trial.Backup)),
			Cause:   trial.Failure.String(), Next: next,
			Advice: "remove the cause, and take another backup. " +
				"If you need this dump, `asctl volume restore --keep-going` loads what it can",
			Command: asctl(v.Group.Namespace, "volume", "backup", v.Name),
		})
	}
	if trial.Obstacle != "" && trial.AttemptTime != 0 && v.HasTrials() {
		all = append(all, Finding{
			Kind: KindBackupNotTried, Severity: Notice, Since: trial.AttemptTime,
			Problem: fmt.Sprintf("the last backup of volume %s could not be restored for a test", v.Name),
			Cause:   trial.Obstacle.String(), Next: "it is tried again each hour",
			Advice: "remove the cause, or set `backup: {try: false}`", Command: try,
		})
	}
	if record.RestoreObstacle != "" {
		all = append(all, Finding{
			Kind: KindBackupNeedsOtherVolume, Severity: Warning, Since: record.SaveTime,
			Problem: fmt.Sprintf("the backups of volume %s cannot be restored into it", v.Name),
			Cause:   "a restore has the limits of a move: " + record.RestoreObstacle.String(),
			Advice: "to get the data back, restore it into a plain volume on a Docker Engine with `asctl volume restore --to`, " +
				"or remove the volume first. If something else saves the volume, set `backup: {method: none}`",
		})
	}
	if record.Warning != "" {
		all = append(all, Finding{
			Kind: KindBackupInexact, Severity: Warning, Since: record.SaveTime,
			Problem: fmt.Sprintf("the dumps of volume %s do not bring all of its data back as it is", v.Name),
			Cause:   record.Warning.String(), Advice: "`backup: {method: stop}` saves the database's files instead",
		})
	}
	return all
}

func (f *finder) whyOverdue(v backups.Volume, record autoscaling.BackupRecord) string {
	switch obstacle := v.Obstacle(f.Reader); {
	case record.Failure != "":
		return record.Failure.String()
	case obstacle == "" && backups.NextJob(f.Reader) != nil:
		return "backups run one at a time, and another one has not ended"
	default:
		return obstacle
	}
}

func (f *finder) backupRepository() {
	repository := f.BackupRepository()
	if repository == nil {
		return
	}
	found := Finding{
		Kind: KindBackupRepositoryFailing, Severity: Warning, Resource: "cluster", Command: "asctl cluster test-backups",
	}
	switch state := f.BackupRecord(backups.StateKey); {
	case repository.Problem != "":
		found.Problem = "the backup repository cannot be read"
		found.Cause = repository.Problem.String()
		found.Next = "the leader tries again each minute"
	case repository.CheckProblem != "":
		found.Severity = Error
		found.Problem = "the last check of the backup repository has failed"
		found.Cause = repository.CheckProblem.String()
		found.Next = "it is repeated each day"
		found.Advice = "run `restic check --read-data`, and follow its advice"
		found.Command = ""
	case state.Failure != "":
		found.Problem = "the last backup of the state to the repository has failed"
		found.Cause = state.Failure.String()
	default:
		return
	}
	f.add(found)
}

// UnsavedVolumeFindings returns one notice with the volumes that a repository would save, if the cluster has none.
func UnsavedVolumeFindings(r fsm.Reader, namespace string, sees func(resource string) bool) []Finding {
	if r.BackupRepository() != nil {
		return nil
	}
	var names []string
	for _, v := range backups.Volumes(r, namespace) {
		if v.IsSaved(r) && sees(autoscaling.GroupResource(v.Group.Namespace, v.Group.ID)) {
			names = append(names, v.Name)
		}
	}
	if len(names) == 0 {
		return nil
	}
	if more := len(names) - maxListed; more > 0 {
		names = append(names[:maxListed], fmt.Sprintf("and %d more", more))
	}
	found := Finding{
		Kind: KindBackupsOff, Severity: Notice, Resource: "cluster",
		Problem: "these volumes have no backups, and are lost with their hosts: " + strings.Join(names, ", "),
		Advice:  "give the cluster a repository with `asctl cluster up --backup-to`, or with `backup.repository`",
	}
	return []Finding{found.inSentences()}
}

// hasBackup reports whether a volume that the group has lost, or cannot reach, can be restored.
func hasBackup(r fsm.Reader, g *autoscaling.Group) bool {
	isOutOfReach := func(home *autoscaling.VolumeHome) bool {
		h := r.Host(home.Provider, home.Host)
		return hasLostVolume(r, h, home.Name) || h.IsSilent() || h.Missing
	}
	return slices.ContainsFunc(backups.Needs(r, g, assess.ConfigurationOf(r, g)), func(n backups.Need) bool {
		return n.IsAwaited() && n.Home != nil && isOutOfReach(n.Home)
	})
}

func restoreCommand(g *autoscaling.Group) string {
	return asctl(g.Namespace, "volume", "restore", "--all", "--wait")
}

// backupDoubts says that a launch or a job waits in place of creating a volume.
func (t *explainer) backupDoubts() []Doubt {
	if t.BackupRepository() == nil {
		return nil
	}
	for i := range t.InstancesAndJobs(t.group.UID) {
		if !assess.AwaitsMachine(i) {
			continue
		}
		why := strings.TrimPrefix(i.StatusReason.String(), "waiting: ")
		if _, found := i.StatusReason.Find(note.VolumeHasBackup("", "", "")); found {
			return []Doubt{{Code: readiness.VolumeHasBackup, Reason: why, Command: restoreCommand(t.group), Since: i.CreateTime}}
		}
		if _, found := i.StatusReason.Find(note.BackupsNotListed("", "", "")); found && !t.BackupRepository().Listed {
			return []Doubt{{Code: readiness.BackupsNotListed, Reason: why, Command: "asctl cluster test-backups", Since: i.CreateTime}}
		}
	}
	return nil
}

// hasLostVolume reports whether the volume's host, which may be nil, is gone or has been set up anew.
func hasLostVolume(r fsm.Reader, h *autoscaling.Host, volume string) bool {
	if h == nil || h.Fenced {
		return true
	}
	home := r.VolumeHome(h.Provider, volume)
	return home != nil && home.Host == h.ID && !home.IsOn(h)
}
