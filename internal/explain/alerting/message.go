package alerting

import (
	"slices"
	"time"

	"github.com/asctl/as/internal/autoscaling"
)

const (
	// gatherWindow is how far apart the findings of one message may begin, or end: 30 s, and a margin for late checks.
	gatherWindow = 35 * time.Second
	// RepeatsAfter is the time between two messages about an error that lasts.
	RepeatsAfter = 24 * time.Hour
)

// news are the entries of which the next message tells.
type news struct{ began, lasting, ended []*entry }

// news returns all that the target should hear, in the order of keys.
func (d *decision) news() (n news) {
	entries := d.sorted()
	// A host and its effects are told together, also those that have not lasted yet.
	events := map[*entry]bool{}
	for _, e := range entries {
		if e.Confirmed > e.Told && !d.hasEnded(e) {
			events[d.eventOf(e)] = true
		}
	}
	for _, e := range entries {
		isWanted := e.isHost() || e.Finding.Severity >= d.least
		isUntold := e.isPresent && e.Told == 0
		isPartOfEvent := isWanted && isUntold && events[d.eventOf(e)]
		isError := e.isPresent && e.Finding.Severity == autoscaling.AlertError
		switch {
		case d.hasEnded(e):
			n.ended = append(n.ended, e)
		case e.Confirmed > e.Told, isPartOfEvent:
			n.began = append(n.began, e)
		case isError && e.Told == autoscaling.AlertError && d.Time.Sub(e.ToldTime) >= RepeatsAfter:
			n.lasting = append(n.lasting, e)
		}
	}
	return n
}

// eventOf returns the entry of the host that causes the finding, or else the finding's own.
func (d *decision) eventOf(e *entry) *entry {
	if host := d.hostOf(e); host != nil {
		return host
	}
	return e
}

// hasEnded reports whether the end of a finding may be told. That of a host waits up to another EndsAfter for those of
// its effects.
func (d *decision) hasEnded(e *entry) bool {
	if !d.hasBeenGone(e, e.endsAfter()) || d.mayMiss(e) {
		return false
	}
	if !e.isHost() || d.hasBeenGone(e, e.endsAfter()+EndsAfter) {
		return true
	}
	for _, effect := range d.entries {
		isEnding := effect.Host == e.Finding.Resource && effect.isReported() && !effect.isPresent
		if isEnding && !d.hasEnded(effect) {
			return false
		}
	}
	return true
}

// isExplained reports whether the target knows of the host that causes the finding. Then neither its beginning nor its
// end is worth a message of its own, unless it is an error that has lasted a day.
func (d *decision) isExplained(e *entry) bool {
	host := d.hostOf(e)
	if host == nil || !host.isReported() || d.hasEnded(host) {
		return false
	}
	if d.hasBeenGone(host, 2*EndsAfter) { // only its flapping delays its end
		return false
	}
	isError := e.isPresent && e.Finding.Severity == autoscaling.AlertError
	return !isError || d.Time.Sub(e.SeenSince) < RepeatsAfter
}

// isDue reports whether the news are worth a message now. The first finding that began, or ended, waits for those that
// did so within gatherWindow after it.
func (d *decision) isDue(n news) bool {
	var firstBegin, firstEnd autoscaling.Time
	for _, e := range n.began {
		if e.Confirmed > e.Told && !d.isExplained(e) {
			firstBegin = autoscaling.Earliest(firstBegin, e.SeenSince)
		}
	}
	for _, e := range n.ended {
		if !d.isExplained(e) {
			firstEnd = autoscaling.Earliest(firstEnd, e.GoneSince)
		}
	}
	hasBegins := firstBegin != 0
	hasEnds := firstEnd != 0
	for _, e := range d.entries {
		isBeginning := e.isPresent && e.Confirmed == 0 && e.Finding.Severity >= d.least
		if isBeginning && e.SeenSince.Sub(firstBegin) <= gatherWindow {
			hasBegins = false
		}
		isEnding := e.GoneSince != 0 && !d.hasBeenGone(e, EndsAfter)
		if isEnding && e.GoneSince.Sub(firstEnd) <= gatherWindow {
			hasEnds = false
		}
	}
	return hasBegins || hasEnds || len(n.lasting) > 0
}

// tell records that the target gets the news, and returns the message.
func (d *decision) tell(n news) *autoscaling.Alert {
	alert := &autoscaling.Alert{}
	free := autoscaling.MaxAlertFindings
	list := func(entries []*entry) (findings []autoscaling.AlertFinding) {
		slices.SortStableFunc(entries, func(a, b *entry) int { return compareFindings(a.Finding, b.Finding) })
		for _, e := range entries {
			if free == 0 {
				alert.Omitted += 1 + e.Finding.Others
				continue
			}
			free--
			findings = append(findings, e.Finding)
		}
		return findings
	}
	alert.Began = list(n.began)
	alert.Lasting = list(n.lasting)
	alert.Ended = list(n.ended)
	for n := range alert.Ended {
		alert.Ended[n] = brief(alert.Ended[n])
	}
	for _, e := range slices.Concat(n.began, n.lasting) {
		e.Confirmed = max(e.Confirmed, e.Finding.Severity)
		e.Told = e.Confirmed
		e.ToldTime = d.Time
	}
	for _, e := range n.ended {
		d.rememberEnd(e)
		delete(d.entries, e.Key)
	}
	return alert
}

// brief returns what the end of a finding tells of it.
func brief(f autoscaling.AlertFinding) autoscaling.AlertFinding {
	return autoscaling.AlertFinding{
		Severity: f.Severity, Kind: f.Kind, Resource: f.Resource, Problem: f.Problem, Since: f.Since, Others: f.Others,
	}
}
