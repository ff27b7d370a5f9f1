package alerting

import (
	"slices"
	"time"

	"github.com/asctl/as/internal/autoscaling"
)

// A finding flaps once it has returned flappingReturns times in a row, each within flappingWindow of the message about
// its end. It then counts as one lasting problem, until it has been gone for that window.
const (
	flappingReturns = 2
	flappingWindow  = time.Hour
)

// endsAfter returns how long the finding has to be gone before its end is told.
func (e *entry) endsAfter() time.Duration {
	if e.Returns >= flappingReturns && e.isReported() {
		return flappingWindow
	}
	return EndsAfter
}

// returnsOf returns the Returns of a finding that appears now.
func (d *decision) returnsOf(key string) int32 {
	for _, end := range d.ends {
		if end.Key == key && d.Time.Sub(end.Time) < flappingWindow {
			return min(end.Returns+1, flappingReturns)
		}
	}
	return 0
}

// rememberEnd records that the end of the finding is told now, and forgets the ends that no longer count.
func (d *decision) rememberEnd(e *entry) {
	isObsolete := func(end autoscaling.AlertEnd) bool { return end.Key == e.Key || d.Time.Sub(end.Time) >= flappingWindow }
	ends := slices.DeleteFunc(slices.Clone(d.ends), isObsolete)
	ends = append(ends, autoscaling.AlertEnd{Key: e.Key, Time: d.Time, Returns: e.Returns})
	d.ends = ends[max(0, len(ends)-autoscaling.MaxAlertEntries):]
}
