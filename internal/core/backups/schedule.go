package backups

import (
	"cmp"
	"fmt"
	"hash/crc32"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
)

const (
	// Without a schedule, a group gets a minute of the night by its name.
	nightStartHour = 1
	nightMinutes   = 4 * 60
	// overdueAfter is how long after its time a backup may still be missing, unless the next one is due before.
	overdueAfter = 3 * time.Hour
)

// nextRun returns the first time of the group's schedule after an instant.
func nextRun(g *autoscaling.Group, after autoscaling.Time) autoscaling.Time {
	policy := g.BackupOrDefault()
	minute := crc32.ChecksumIEEE([]byte(g.Namespace+"/"+g.ID)) % nightMinutes
	nightly := fmt.Sprintf("%d %d * * *", minute%60, nightStartHour+minute/60)
	cron, err := autoscaling.ParseCron(cmp.Or(policy.Cron, nightly), policy.TimeZone)
	if err != nil { // this node does not know the zone
		return after.Add(24 * time.Hour)
	}
	return cron.Next(after)
}

// retryPauses follow the failures of a scheduled run, which is so repeated after 15 minutes and after an hour.
var retryPauses = []time.Duration{15 * time.Minute, 45 * time.Minute}

// NextRun returns when the volume's next backup is due.
func (v Volume) NextRun(r fsm.Reader) autoscaling.Time {
	record := r.BackupRecord(v.Key)
	scheduled := nextRun(v.Group, max(record.ScheduledSince, record.RunTime))
	failures := int(record.Retries) % (len(retryPauses) + 1) // since the last run on the schedule
	if failures == 0 {
		return scheduled
	}
	return min(scheduled, record.RunTime.Add(retryPauses[failures-1]))
}

// MissedRun returns the time from which the volume's backup is overdue, or 0.
func (v Volume) MissedRun(r fsm.Reader, now autoscaling.Time) autoscaling.Time {
	record := r.BackupRecord(v.Key)
	if record.ScheduledSince == 0 {
		return 0
	}
	due := nextRun(v.Group, max(record.ScheduledSince, record.SaveTime))
	if now < min(due.Add(overdueAfter), nextRun(v.Group, due)) {
		return 0
	}
	return due
}

// ScheduleDue returns the change that the schedules ask for, or nil. It is for a transaction on that very state.
func ScheduleDue(r fsm.Reader, now autoscaling.Time) func(*fsm.Tx) {
	saved := savedVolumes(r)
	if change := followVolumes(r, saved); change != nil {
		return change
	}
	if due := longestDue(r, saved, now); len(due) > 0 && NextJob(r) == nil {
		return func(tx *fsm.Tx) { Start(tx, due, "", false) }
	}
	return nil
}

// followVolumes returns the change that gives the saved volumes their ids and schedules, or nil.
func followVolumes(r fsm.Reader, saved []Volume) func(*fsm.Tx) {
	if len(unidentified(r, saved)) > 0 {
		return func(tx *fsm.Tx) {
			identify(tx)
			if change := followSchedules(tx.Reader, savedVolumes(tx.Reader)); change != nil {
				change(tx)
			}
		}
	}
	return followSchedules(r, saved)
}

// followSchedules returns the change that starts the schedules of the saved volumes, and ends those of others; or nil. It
// also ends the release of a volume with which its group serves, so that a later loss is not taken for that one.
func followSchedules(r fsm.Reader, saved []Volume) func(*fsm.Tx) {
	var changed []autoscaling.BackupKey
	isSaved := map[autoscaling.BackupKey]bool{}
	isSettled := map[autoscaling.BackupKey]bool{}
	for _, v := range saved {
		isSaved[v.Key] = true
		record := r.BackupRecord(v.Key)
		isSettled[v.Key] = record.Released && !v.Home.Released && v.Instance(r) != nil
		if record.ScheduledSince == 0 || isSettled[v.Key] {
			changed = append(changed, v.Key)
		}
	}
	for record := range r.BackupRecords() {
		isFollowed := record.ScheduledSince != 0 || IsTrialPending(record.Trial)
		if isFollowed && !isSaved[record.Key] {
			changed = append(changed, record.Key)
		}
	}
	if len(changed) == 0 {
		return nil
	}
	return func(tx *fsm.Tx) {
		for _, key := range changed {
			tx.ChangeBackupRecord(key, func(b *autoscaling.BackupRecord) {
				if isSaved[key] {
					b.ScheduledSince = cmp.Or(b.ScheduledSince, tx.Now())
					b.Released = b.Released && !isSettled[key]
					return
				}
				b.ScheduledSince = 0
				b.RunTime = 0
				b.Job = ""
				b.Failure = ""
				b.Retries = 0
				b.Trial.Requested = false
				b.Trial.Reads = ""
			})
		}
	}
}

// longestDue returns the due volumes of the group that has waited longest, among those whose backup can start.
func longestDue(r fsm.Reader, saved []Volume, now autoscaling.Time) []Volume {
	due := map[*autoscaling.Group][]Volume{}
	var first *autoscaling.Group
	earliest := now
	for _, v := range saved {
		at := v.NextRun(r)
		if at > now || v.Obstacle(r) != "" {
			continue
		}
		due[v.Group] = append(due[v.Group], v)
		if at <= earliest {
			earliest = at
			first = v.Group
		}
	}
	return due[first]
}
