package upkeep

import (
	"cmp"
	"slices"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
)

// A refresh with rollout.watch has no old instances to compare with, only the past. So errors must rise twice.
//
//	baseline ─► watching ─► a rise ─► it lasts: the refresh fails
//	               ▲───────────┘ it has passed
const (
	// reportDelay is how long a response may take to enter the history.
	reportDelay = 2 * autoscaling.RefreshInterval
	// riseGrace is how long errors may go on after a rise. It is decided between riseMinimum and riseTimeout.
	riseGrace   = 10 * time.Second
	riseMinimum = 16 * time.Second
	riseTimeout = 30 * time.Second
)

func (t *RefreshTally) watches() bool {
	return t.f.Advances() && !t.f.Fast && len(t.g.WatchedGroups()) > 0
}

// historyOf returns the responses of a watched group. It reports false if that cannot have any.
func (t *RefreshTally) historyOf(id string) (ResponseHistory, bool) {
	g := t.r.GroupByID(t.g.Namespace, id)
	if g == nil || len(g.Balancers) == 0 || !slices.Contains(t.g.WatchedGroups(), id) {
		return ResponseHistory{}, false
	}
	if t.Responses == nil {
		return ResponseHistory{}, true
	}
	return t.Responses(g, t.now), true
}

// judgeWatched returns the step that the responses of the watched groups call for, or nil.
func (d *refreshDecision) judgeWatched() *RefreshStep {
	switch {
	case !d.watches():
		return nil
	case d.f.Watch == nil:
		return d.takeBaselines()
	}
	watch := *d.f.Watch
	for _, baseline := range watch.Baselines {
		if cause := d.judgeGroup(&watch, baseline); cause != "" {
			return d.fail(cause)
		}
	}
	if watch.Compared == d.f.Watch.Compared && watch.Rise == d.f.Watch.Rise {
		return nil
	}
	return &RefreshStep{kind: stepWatch, watch: &watch, message: d.f.Progress}
}

// takeBaselines first lets the balancers report an outage that started just before the refresh.
func (d *refreshDecision) takeBaselines() *RefreshStep {
	if due := d.f.StartTime.Add(min(reportDelay, d.g.Rollout.BakeTime)); d.now < due {
		d.wakeAt(due)
		return nil
	}
	until := cmp.Or(d.firstEntry, d.now) // rollout.watch may be set during a refresh
	watch := &autoscaling.RefreshWatch{}
	for _, id := range d.g.WatchedGroups() {
		if history, ok := d.historyOf(id); ok {
			was := history.baseline(until)
			baseline := autoscaling.WatchBaseline{Group: id, Requests: was.requests, Errors: was.errors}
			watch.Baselines = append(watch.Baselines, baseline)
		}
	}
	return &RefreshStep{kind: stepWatch, watch: watch, message: d.f.Progress}
}

// judgeGroup notes in watch what the responses of one group show. It returns the cause if they fail the refresh.
func (d *refreshDecision) judgeGroup(watch *autoscaling.RefreshWatch, baseline autoscaling.WatchBaseline) note.Note {
	history, isWatched := d.historyOf(baseline.Group)
	limit := d.g.Rollout.MaxErrorPercent / 100
	was := errorRate{baseline.Requests, baseline.Errors}
	start := max(cmp.Or(d.firstEntry, d.now), d.now.Add(-autoscaling.RefreshWindow), watch.RiseTime.Add(riseGrace))
	is := history.since(start)
	// The time in which only a canary served would dilute the errors of the last wave.
	latest := history.since(max(start, d.lastEntry))
	if latest.exceeds(was, limit) {
		is = latest
	}
	watch.Compared = watch.Compared || is.isComparable(was, limit) || latest.isComparable(was, limit)

	if is.exceeds(was, limit) && d.now >= watch.RiseTime.Add(riseMinimum) {
		rise := note.WatchErrors(is.errors, is.requests, baseline.Group, was.errors, was.requests)
		if watch.Rise != "" {
			return rise
		}
		watch.Rise = rise
		watch.RiseGroup = baseline.Group
		watch.RiseTime = d.now
		return ""
	}
	if watch.RiseGroup != baseline.Group || d.now < history.observedFor(watch.RiseTime, riseTimeout) {
		return ""
	}
	hasRecovered := is.requests > 0 && is.share()-was.usualPeak() <= limit
	if isWatched && !hasRecovered {
		return watch.Rise
	}
	watch.Rise = ""
	watch.RiseGroup = ""
	return ""
}

// describeWatchWait returns why the refresh waits for the watched groups; "": it does not.
func (d *refreshDecision) describeWatchWait() note.Note {
	switch {
	case !d.watches(), d.f.Approved:
		return ""
	case d.f.Watch == nil:
		return note.RefreshStarts()
	case d.f.Watch.Rise != "":
		return note.WatchConfirms(d.f.Watch.Rise)
	case d.f.State != autoscaling.RefreshBaking, d.now < d.g.RefreshWaitEnd():
		return ""
	}
	for _, baseline := range d.f.Watch.Baselines {
		history, _ := d.historyOf(baseline.Group)
		needed := min(d.g.Rollout.BakeTime, riseTimeout)
		if baseline.Requests > 0 && d.now < history.observedFor(d.g.RefreshWaitEnd().Add(-needed), needed) {
			return note.WatchWasInterrupted(baseline.Group)
		}
	}
	return ""
}
