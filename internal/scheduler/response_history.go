package scheduler

import (
	"cmp"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/judge"
	"github.com/asctl/as/internal/fsm"
)

const (
	historyRetention  = 10 * time.Minute
	maxHistorySamples = 100 // of a group; a reading without requests takes none
)

// responseHistory keeps what the clients of each group have got, for the refreshes that watch it. It has all groups
// with traffic, because rollout.watch may be set together with the version that needs a baseline.
type responseHistory struct {
	mu          sync.Mutex
	start, last autoscaling.Time            // of the readings
	gaps        map[string]autoscaling.Time // when each namespace was last seen in the gap of a deploy
	samples     map[autoscaling.UID][]judge.ResponseSample
}

// add adds the change between two readings of the pools.
func (h *responseHistory) add(r fsm.Reader, at autoscaling.Time, before, now map[poolKey]reading) {
	inGap := map[string]bool{}
	added := map[*autoscaling.Group]judge.ResponseSample{}
	for g := range r.LiveGroups() {
		s := responsesBetween(before, now, g)
		if s == (judge.ResponseSample{}) {
			continue
		}
		s.Time = at
		added[g] = s
		if _, known := inGap[g.Namespace]; !known {
			inGap[g.Namespace] = judge.HasDeployGap(r, g.Namespace, at)
		}
	}

	h.mu.Lock()
	defer h.mu.Unlock()
	if h.samples == nil || at < h.last { // the cluster's time may be set back
		h.start = at
		h.gaps = map[string]autoscaling.Time{}
		h.samples = map[autoscaling.UID][]judge.ResponseSample{}
	}
	h.last = at
	for g, s := range added {
		if inGap[g.Namespace] {
			h.gaps[g.Namespace] = at
		} else {
			h.samples[g.UID] = append(h.samples[g.UID], s)
		}
	}
	h.forgetBefore(at.Add(-historyRetention))
}

func (h *responseHistory) forgetBefore(limit autoscaling.Time) {
	maps.DeleteFunc(h.gaps, func(_ string, seen autoscaling.Time) bool { return seen < limit })
	for group, samples := range h.samples {
		first := slices.IndexFunc(samples, func(s judge.ResponseSample) bool { return s.Time >= limit })
		if first < 0 {
			delete(h.samples, group)
		} else {
			h.samples[group] = samples[max(first, len(samples)-maxHistorySamples):]
		}
	}
}

// watchedBy returns the histories of the groups that a refresh of g watches, by id.
func (h *responseHistory) watchedBy(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time) map[string]judge.ResponseHistory {
	all := map[string]judge.ResponseHistory{}
	for _, id := range g.WatchedGroups() {
		if watched := r.GroupByID(g.Namespace, id); watched != nil {
			all[id] = h.of(watched, now)
		}
	}
	return all
}

// of returns the history of a group. Samples never change, so the caller shares them.
func (h *responseHistory) of(g *autoscaling.Group, now autoscaling.Time) judge.ResponseHistory {
	h.mu.Lock()
	defer h.mu.Unlock()
	return judge.ResponseHistory{Samples: h.samples[g.UID], ResumeTime: max(cmp.Or(h.start, now), h.gaps[g.Namespace])}
}

// responsesBetween leaves out a process that was silent or has restarted: the time of its requests is unknown.
func responsesBetween(before, now map[poolKey]reading, g *autoscaling.Group) (s judge.ResponseSample) {
	for n, b := range g.Balancers {
		if slices.ContainsFunc(g.Balancers[:n], b.SamePool) {
			continue
		}
		key := poolKey{b.Provider, b.Pool}
		earlier := before[key].of(g.UID).processes
		for name, is := range now[key].of(g.UID).processes {
			was, known := earlier[name]
			isContinuous := known && !was.Silent && !is.Silent && was.Process == is.Process
			hasRestarted := is.Requests < was.Requests || is.Errors < was.Errors || is.Unanswered < was.Unanswered
			if isContinuous && !hasRestarted {
				s.Requests += int64(is.Requests - was.Requests)
				s.Errors += int64(is.Errors - was.Errors + is.Unanswered - was.Unanswered)
				s.Open += is.Open - was.Open
			}
		}
	}
	return s
}
