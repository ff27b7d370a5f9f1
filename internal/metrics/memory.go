package metrics

import (
	"iter"
	"time"

	"github.com/asctl/as/internal/autoscaling"
)

// maxBytes is the memory for the buckets of all series. Beyond it, each series has an equal share.
const maxBytes = 64 << 20

// A series keeps at least this many of its newest seconds and minutes, whatever its share.
const (
	leastSeconds = 60
	leastMinutes = 15
)

// Alarms returns the alarm tasks of a group. It must not call the Store.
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
	// Periods of minutes begin at a whole minute, up to one before their window.
	compared := int64(now.Add(-s.longestWindow(uid, key))/1e6) - coarseWidth
	grown.fine.shorten(grown.size()-share, min(compared, grown.newest()-leastSeconds))
	grown.coarse.shorten(grown.size()-share, min(compared, grown.newest()-leastMinutes*coarseWidth))
	s.recount(grown)
}

// recount updates the size of the store after a change of the series, and returns it.
func (s *Store) recount(changed *series) int {
	by := changed.size() - changed.counted
	changed.counted += by
	return int(s.bytes.Add(int64(by)))
}

// longestWindow returns how far the group's alarms look back on the series. Disabled ones count, so that they can
// decide as soon as they are enabled.
func (s *Store) longestWindow(uid autoscaling.UID, key seriesKey) (longest time.Duration) {
	if s.alarms == nil {
		return 0
	}
	for alarm := range s.alarms(uid) {
		if keyOf(alarm.Metric) == key {
			longest = max(longest, alarm.Period*time.Duration(max(alarm.EvaluationPeriods, 1)))
		}
	}
	return longest
}
