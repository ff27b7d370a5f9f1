package metrics

import (
	"iter"

	"github.com/asctl/as/internal/autoscaling"
)

// maxBytes is the memory for the buckets of all series. Beyond it, each series has an equal share.
const maxBytes = 64 << 20

// A series keeps at least this many of its newest seconds and minutes, whatever its share.
const (
	leastSeconds = 60
	leastMinutes = 15
)

// Alarms returns the alarm tasks that may read samples of a group. It must not call the Store.
type Alarms func(group autoscaling.UID) iter.Seq[*autoscaling.AlarmTask]

// fit counts the memory of a series that has got samples. While the store has too much, it shortens the series to its
// share: first the seconds, then the minutes. What an alarm compares is never dropped.
//
// s.mu is held, and the series is locked.
func (s *Store) fit(uid autoscaling.UID, key seriesKey, grown *series, now autoscaling.Time) {
	share := s.maxBytes / s.series
	if s.recount(grown) <= s.maxBytes || grown.size() <= share {
		return
	}
	seconds, minutes := s.comparedSince(uid, key, now)
	grown.fine.shorten(grown.size()-share, min(seconds, grown.newest()-leastSeconds))
	grown.coarse.shorten(grown.size()-share, min(minutes, grown.newest()-leastMinutes*coarseWidth))
	s.recount(grown)
}

// recount updates the size of the store after a change of the series, and returns it.
func (s *Store) recount(changed *series) int {
	by := changed.size() - changed.counted
	changed.counted += by
	return int(s.bytes.Add(int64(by)))
}

// comparedSince returns the first second that alarms read of each line of the series. Disabled alarms count,
// so that they can decide as soon as they are enabled.
func (s *Store) comparedSince(uid autoscaling.UID, key seriesKey, now autoscaling.Time) (seconds, minutes int64) {
	seconds, minutes = int64(now/1e6), int64(now/1e6)
	if s.alarms == nil {
		return seconds, minutes
	}
	isSeries := func(in autoscaling.MetricInput) bool { return keyOf(in.Metric()) == key }
	for alarm := range s.alarms(uid) {
		if !alarm.Metric.ReadsAny(isSeries) {
			continue
		}
		// Periods of minutes begin at a whole minute, up to one before their window.
		first := int64(now.Add(-alarm.Window())/1e6) - coarseWidth
		if minutes = min(minutes, first); alarm.Window() <= autoscaling.SecondsKept {
			seconds = min(seconds, first)
		}
	}
	return seconds, minutes
}
