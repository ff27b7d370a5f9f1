package requestlog

import (
	"cmp"
	"fmt"
	"iter"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
)

// Query selects requests of one group. The zero value of a condition lets all pass.
type Query struct {
	Group      string // its uid
	Statuses   Statuses
	SlowerThan time.Duration
	Since      time.Time
	After      uint64 // Result.Sequence of an earlier query
	Limit      int
}

// Statuses is a range of status codes.
type Statuses struct{ first, last int }

var statusPattern = regexp.MustCompile(`^[1-9](xx|\d\d)$`)

// ParseStatuses reads a status such as 404, or a class such as 5xx. "" stands for all.
func ParseStatuses(text string) (Statuses, error) {
	if text == "" {
		return Statuses{}, nil
	}
	pattern := strings.ToLower(text)
	if !statusPattern.MatchString(pattern) {
		return Statuses{}, fmt.Errorf("must be a status such as 404 or a class such as 5xx, not %.20q", text)
	}
	first, _ := strconv.Atoi(strings.ReplaceAll(pattern, "x", "0")) // it has three digits
	last, _ := strconv.Atoi(strings.ReplaceAll(pattern, "x", "9"))
	return Statuses{first, last}, nil
}

func (s Statuses) contain(status int) bool {
	if s == (Statuses{}) {
		return true
	}
	return s.first <= status && status <= s.last
}

func (q *Query) matches(e *entry) bool {
	isOfGroup := string(e.text(textGroup)) == q.Group
	isSlowEnough := q.SlowerThan == 0 || e.duration > q.SlowerThan
	isRecent := !time.Unix(0, e.time).Before(q.Since)
	return isOfGroup && isSlowEnough && isRecent && q.Statuses.contain(int(e.status))
}

// Result is what a log has for a query.
type Result struct {
	Requests []Request // the newest that match, the oldest first
	Omitted  int       // older ones that match
	Sequence uint64    // of the log's last request

	// The log still has all requests after AllSince, and the group's failed or slow ones after FailedOrSlowSince.
	AllSince          time.Time
	FailedOrSlowSince time.Time
}

// Find returns the requests that match.
func (l *Log) Find(q Query) Result {
	entries, result := l.copyMatches(q)
	for n := range slices.Backward(entries) {
		result.Requests = append(result.Requests, entries[n].request())
	}
	return result
}

// copyMatches is the part of Find that requests have to wait for. It returns the newest entry first.
func (l *Log) copyMatches(q Query) ([]entry, Result) {
	entries := make([]entry, 0, q.Limit)
	l.mu.Lock()
	defer l.mu.Unlock()
	if q.After > l.sequence { // the node has restarted with its clock set back
		q.After = 0
	}
	older, lostUntil := l.olderEntries(q)
	result := Result{
		Sequence:          l.sequence,
		AllSince:          time.Unix(0, l.all.lostUntil),
		FailedOrSlowSince: time.Unix(0, min(lostUntil, l.all.lostUntil)),
	}
	for e := range l.newestFirst(older) {
		if e.sequence <= q.After {
			break
		}
		if !q.matches(e) {
			continue
		}
		if len(entries) < q.Limit {
			entries = append(entries, *e)
		} else {
			result.Omitted++
		}
	}
	return entries, result
}

// olderEntries returns the group's failed or slow requests that the ring of all has lost, the newest first, and the
// time after which none is missing.
func (l *Log) olderEntries(q Query) (older []*entry, lostUntil int64) {
	keys := []ringKey{{q.Group, true}}
	if q.Statuses.first/100 != 5 {
		keys = append(keys, ringKey{q.Group, false})
	}
	for _, key := range keys {
		r := l.failedOrSlow[key]
		if r == nil {
			lostUntil = max(lostUntil, l.evictedUntil)
			continue
		}
		lostUntil = max(lostUntil, r.lostUntil)
		older = slices.AppendSeq(older, r.newestFirst())
	}
	older = slices.DeleteFunc(older, func(e *entry) bool { return e.sequence+keptRequests > l.sequence })
	slices.SortFunc(older, func(a, b *entry) int { return cmp.Compare(b.sequence, a.sequence) })
	return older, lostUntil
}

// newestFirst yields the newest requests of all groups, and then the older ones.
func (l *Log) newestFirst(older []*entry) iter.Seq[*entry] {
	return func(yield func(*entry) bool) {
		for e := range l.all.newestFirst() {
			if !yield(e) {
				return
			}
		}
		slices.Values(older)(yield)
	}
}
