package judge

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

func (j *judgment) watches() bool {
	return !j.f.Fast && len(j.g.WatchedGroups()) > 0
}

// historyOf returns the responses of a watched group. It reports false if that cannot have any.
func (j *judgment) historyOf(id string) (ResponseHistory, bool) {
	g := j.r.GroupByID(j.g.Namespace, id)
	if g == nil || len(g.Balancers) == 0 || !slices.Contains(j.g.WatchedGroups(), id) {
		return ResponseHistory{}, false
	}
	return j.Responses[id], true
}

func (j *judgment) judgeWatched() *Verdict {
	if !j.watches() {
		return nil
	}
	if j.f.Watch == nil {
		j.takeBaselines()
	} else if cause := j.compareWatched(); cause != "" {
		return fail(cause)
	}
	if why := j.describeWatchWait(); why != "" {
		return &Verdict{Scope: StopsWaves, Why: why}
	}
	return nil
}

// compareWatched keeps what the responses of the watched groups show. It returns the cause if they fail the refresh.
func (j *judgment) compareWatched() note.Note {
	watch := *j.f.Watch
	for _, baseline := range watch.Baselines {
		if cause := j.judgeGroup(&watch, baseline); cause != "" {
			return cause
		}
	}
	if watch.Compared != j.f.Watch.Compared || watch.Rise != j.f.Watch.Rise {
		j.keep.Watch = &watch
	}
	return ""
}

// takeBaselines first lets the balancers report an outage that started just before the refresh.
func (j *judgment) takeBaselines() {
	if due := j.f.StartTime.Add(min(reportDelay, j.limits.BakeTime)); j.now < due {
		j.wakeAt(due)
		return
	}
	until := cmp.Or(j.firstEntry, j.now) // rollout.watch may be set during a refresh
	watch := &autoscaling.RefreshWatch{}
	for _, id := range j.g.WatchedGroups() {
		if history, ok := j.historyOf(id); ok {
			was := history.baseline(until)
			baseline := autoscaling.WatchBaseline{Group: id, Requests: was.requests, Errors: was.errors}
			watch.Baselines = append(watch.Baselines, baseline)
		}
	}
	j.keep.Watch = watch
}

// judgeGroup notes in watch what the responses of one group show. It returns the cause if they fail the refresh.
func (j *judgment) judgeGroup(watch *autoscaling.RefreshWatch, baseline autoscaling.WatchBaseline) note.Note {
	history, isWatched := j.historyOf(baseline.Group)
	limit := j.limits.MaxErrorPercent / 100
	was := errorRate{baseline.Requests, baseline.Errors}
	start := max(cmp.Or(j.firstEntry, j.now), j.now.Add(-autoscaling.RefreshWindow), watch.RiseTime.Add(riseGrace))
	is := history.since(start)
	// The time in which only a canary served would dilute the errors of the last wave.
	latest := history.since(max(start, j.lastEntry))
	if latest.exceeds(was, limit) {
		is = latest
	}
	watch.Compared = watch.Compared || is.isComparable(was, limit) || latest.isComparable(was, limit)

	if is.exceeds(was, limit) && j.now >= watch.RiseTime.Add(riseMinimum) {
		rise := note.WatchErrors(is.errors, is.requests, baseline.Group, was.errors, was.requests)
		if watch.Rise != "" {
			return rise
		}
		watch.Rise = rise
		watch.RiseGroup = baseline.Group
		watch.RiseTime = j.now
		return ""
	}
	if watch.RiseGroup != baseline.Group || j.now < history.observedFor(watch.RiseTime, riseTimeout) {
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
func (j *judgment) describeWatchWait() note.Note {
	switch {
	case j.f.Approved:
		return ""
	case j.f.Watch == nil:
		return note.RefreshStarts()
	case j.f.Watch.Rise != "":
		return note.WatchConfirms(j.f.Watch.Rise)
	case j.f.State != autoscaling.RefreshBaking, j.now < j.end:
		return ""
	}
	for _, baseline := range j.f.Watch.Baselines {
		history, _ := j.historyOf(baseline.Group)
		needed := min(j.limits.BakeTime, riseTimeout)
		if baseline.Requests > 0 && j.now < history.observedFor(j.end.Add(-needed), needed) {
			return note.WatchWasInterrupted(baseline.Group)
		}
	}
	return ""
}
