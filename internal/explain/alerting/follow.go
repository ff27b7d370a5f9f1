package alerting

import (
	"cmp"
	"fmt"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/explain"
)

const (
	// BeginsAfter is how long a finding lasts before it is told, and EndsAfter how long it is gone before its end is.
	BeginsAfter = time.Minute
	EndsAfter   = 5 * time.Minute
	// SettlesAfter is how long a new leader does not trust the absence of a finding that rests on its memory.
	SettlesAfter = 2 * time.Minute
)

// kindOverflow stands for the findings of one severity that do not fit into a ledger.
const kindOverflow = "MORE_FINDINGS"

// The sizes up to which a ledger takes new entries. Warnings leave space for hosts and errors, and all leave space for
// the two entries of kindOverflow.
const (
	limitOfWarnings = autoscaling.MaxAlertEntries / 2
	limitOfHosts    = autoscaling.MaxAlertEntries * 3 / 4
	limitOfErrors   = autoscaling.MaxAlertEntries - 2
)

// entry is an entry of a ledger during a decision.
type entry struct {
	autoscaling.AlertEntry
	isPresent bool // the check has its finding
}

// isReported reports whether the target has heard of the finding, and so expects to hear of its end.
func (e *entry) isReported() bool { return e.ToldTime != 0 }

func (e *entry) isHost() bool { return e.Finding.Kind == explain.KindHostSilent }

// decision brings the ledger of one target up to date with one check.
type decision struct {
	Check
	least   autoscaling.AlertSeverity
	entries map[string]*entry // by key
	ends    []autoscaling.AlertEnd
}

// hostOf returns the entry of the host that causes the finding, or nil.
func (d *decision) hostOf(e *entry) *entry { return d.entries[keyOf(explain.KindHostSilent, e.Host)] }

// follow records which findings have appeared, lasted and disappeared.
func (d *decision) follow(sightings []sighting) {
	var overflow [autoscaling.AlertError + 1]int32
	for _, s := range sightings { // hosts come first, so their effects find them
		e := d.entries[s.key]
		isWanted := s.finding.Severity >= d.least
		isHost := s.finding.Kind == explain.KindHostSilent       // also if it is not wanted, it may explain what is
		wasWanted := e != nil && e.Told != 0 && e.Told < d.least // before the target was changed
		switch {
		case !isWanted && !isHost && !wasWanted:
		case e != nil, len(d.entries) < limitOf(s):
			d.see(s)
		case isWanted:
			overflow[s.finding.Severity]++
		}
	}
	for severity, n := range overflow {
		if n > 0 {
			d.see(overflowSighting(autoscaling.AlertSeverity(severity), n))
		}
	}
	for _, e := range d.entries {
		if !e.isPresent && !d.mayMiss(e) {
			d.miss(e)
		}
	}
}

func limitOf(s sighting) int {
	switch {
	case s.finding.Severity == autoscaling.AlertError:
		return limitOfErrors
	case s.finding.Kind == explain.KindHostSilent:
		return limitOfHosts
	}
	return limitOfWarnings
}

func overflowSighting(severity autoscaling.AlertSeverity, n int32) sighting {
	return sighting{key: keyOf(kindOverflow, severity.String()), finding: autoscaling.AlertFinding{
		Severity: severity, Kind: kindOverflow, Resource: "cluster", Others: n - 1, Command: "asctl doctor -A",
		Problem: fmt.Sprintf("There are too many findings of the severity %s to tell each one.", severity),
	}}
}

// see records that a finding is there.
func (d *decision) see(s sighting) {
	e := d.entries[s.key]
	if e == nil {
		e = &entry{AlertEntry: autoscaling.AlertEntry{Key: s.key, SeenSince: d.Time, Returns: d.returnsOf(s.key)}}
		d.entries[s.key] = e
	}
	// Its end has only waited for that of its host, so this is a new problem.
	if e.Host != "" && d.hasBeenGone(e, e.endsAfter()) {
		e.AlertEntry = autoscaling.AlertEntry{Key: s.key, SeenSince: d.Time, ToldTime: e.ToldTime}
	}
	d.followSeverity(e, s)
	s.finding.Since = cmp.Or(s.finding.Since, e.Finding.Since, d.Time)
	e.Finding = s.finding
	e.Observed = s.isObserved
	e.GoneSince = 0
	e.isPresent = true
	if e.Told == 0 && d.entries[keyOf(explain.KindHostSilent, s.host)] != nil {
		e.Host = s.host
	}
	if s.finding.Severity >= d.least && d.Time.Sub(e.SeenSince) >= BeginsAfter {
		e.Confirmed = max(e.Confirmed, s.finding.Severity)
	}
}

// followSeverity restarts the clock of an entry whose severity changes. A finding that becomes worse must last again,
// and one that has been milder for EndsAfter is news when it becomes worse.
func (d *decision) followSeverity(e *entry, s sighting) {
	severity := s.finding.Severity
	isChanged := e.GoneSince != 0 || severity != e.Finding.Severity
	wasLasting := e.GoneSince == 0 && e.Finding.Severity >= d.least
	switch {
	case isChanged && e.Confirmed == 0 && !wasLasting:
		e.SeenSince = d.Time
	case e.Confirmed == 0, severity == e.Confirmed:
	case isChanged && severity > e.Confirmed:
		e.SeenSince = d.Time
		e.Host = s.host // the host that caused the milder finding may have nothing to do with this
	case isChanged:
		e.SeenSince = d.Time
	case severity < e.Confirmed && d.Time.Sub(e.SeenSince) >= EndsAfter:
		e.Confirmed = severity
		e.Told = min(e.Told, severity)
	}
}

// mayMiss reports whether the check says nothing about a finding that it does not have: the leader is new, the
// finding is of a node that does not respond, or it has moved to the key of its instance's silent host.
func (d *decision) mayMiss(e *entry) bool {
	if d.onSilentHosts[keyOf(e.Finding.Kind, e.Finding.Resource)] {
		return true
	}
	if !e.Observed {
		return false
	}
	_, isOfSilentNode := d.sightings[keyOf(kindNodeUnreachable, e.Finding.Resource)]
	return isOfSilentNode || d.Time.Sub(d.LeaderSince) < SettlesAfter
}

// miss records that a finding is gone. It is forgotten if the target neither knows of it nor needs to.
func (d *decision) miss(e *entry) {
	host := d.hostOf(e)
	isExplained := host != nil && host.isReported()
	isNews := e.Confirmed != 0 && !isExplained
	if !e.isReported() && !isNews {
		delete(d.entries, e.Key)
		return
	}
	e.GoneSince = cmp.Or(e.GoneSince, d.Time)
}

func (d *decision) hasBeenGone(e *entry, duration time.Duration) bool {
	return e.GoneSince != 0 && d.Time.Sub(e.GoneSince) >= duration
}
