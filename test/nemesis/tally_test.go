package nemesis_test

import (
	"slices"
	"strings"
	"sync"
	"testing"
	"time"
)

const (
	fullRun = 20 * time.Minute
	// enough is how often a full run has to meet a rare fault.
	enough = 50
)

// rare has the faults that seldom find anything, so that a few tries prove little. Those of a row count together.
var rare = [][]string{
	{"wiped while another lags and the leader dies", "rolled back while another lags and the leader dies"},
	{"wiped behind a one-way cut of a leader of an old term"},
	{"leader killed while a node is taken back"},
	{"a bit flipped in the term", "a bit flipped in the vote"},
	{"bits flipped in the identity"},
	{"a bit flipped at the journal's end"},
	{"a bit flipped in the newest snapshot's meta"},
	{"two of five wiped at once", "leader and another of five wiped at once"},
	{"all disks hang for five seconds"},
}

// tally is what all lanes of a run have met together.
type tally struct {
	planned []fault // of all its lanes

	mu        sync.Mutex
	faults    map[string]int
	failOvers map[bool][]time.Duration // whether the lane has certificates → times
}

// met counts a fault.
func (s *tally) met(fault string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.faults[fault]++
}

// lacks reports whether the run has met a fault too seldom.
func (s *tally) lacks(fault string) bool {
	if isLongRun() && s.times([]string{fault}) == 0 {
		return true
	}
	i := slices.IndexFunc(rare, func(names []string) bool { return slices.Contains(names, fault) })
	return *nemesisTime >= fullRun && i >= 0 && s.times(rare[i]) < enough
}

func (s *tally) times(faults []string) (times int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, name := range faults {
		times += s.faults[name]
	}
	return times
}

// add adds the fail-overs of a lane that has ended.
func (s *tally) add(l *lane) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.failOvers[l.TLS != nil] = append(s.failOvers[l.TLS != nil], l.failOvers...)
}

// check is called when the lanes have ended.
func (s *tally) check(t *testing.T) {
	for _, certificates := range []bool{false, true} {
		if times := s.failOvers[certificates]; len(times) > 0 {
			slices.Sort(times)
			t.Logf("certificates %t: a write was accepted %s after the leader was killed (median of %d)",
				certificates, times[len(times)/2], len(times))
		}
	}
	if *nemesisTime < fullRun {
		return
	}
	for _, names := range rare {
		isPlanned := slices.ContainsFunc(s.planned, func(f fault) bool { return slices.Contains(names, f.name) })
		if times := s.times(names); isPlanned && times < enough {
			t.Errorf("met %d times only, want %d: %s", times, enough, strings.Join(names, ", "))
		}
	}
}
