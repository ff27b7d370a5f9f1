package volumes

import (
	"fmt"
	"slices"
	"time"

	"github.com/asctl/as/internal/autoscaling"
)

// KeptBackups returns the indexes of the backups that a policy keeps. The times are in order, and its hours count back
// from latest. Periods without a backup do not count, so an outage costs no backup.
func KeptBackups(times []autoscaling.Time, latest autoscaling.Time, keep autoscaling.BackupKeep) []int {
	kept := slices.Concat(
		lastOfEach(times, keep.Daily, func(t time.Time) string { return t.Format(time.DateOnly) }),
		lastOfEach(times, keep.Weekly, func(t time.Time) string { return fmt.Sprint(t.ISOWeek()) }),
		lastOfEach(times, keep.Monthly, func(t time.Time) string { return t.Format("2006-01") }),
	)
	for n, t := range times {
		if IsRecentBackup(t, latest, keep) {
			kept = append(kept, n)
		}
	}
	return kept
}

// IsRecentBackup reports whether a backup lies within the hours of which the policy keeps all.
func IsRecentBackup(t, latest autoscaling.Time, keep autoscaling.BackupKeep) bool {
	return t >= latest.Add(-time.Duration(keep.Hours)*time.Hour)
}

// lastOfEach returns the indexes of the last times of the newest periods.
func lastOfEach(times []autoscaling.Time, periods int32, periodOf func(time.Time) string) (indexes []int) {
	last := ""
	for n, t := range slices.Backward(times) {
		period := periodOf(t.Std().UTC())
		if period != last && len(indexes) < int(periods) {
			indexes = append(indexes, n)
		}
		last = period
	}
	return indexes
}
