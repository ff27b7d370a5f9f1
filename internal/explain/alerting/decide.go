package alerting

import (
	"maps"
	"slices"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
)

// Decision is what a check means for one target.
type Decision struct {
	Ledger *autoscaling.AlertLedger // nil: it stays as it is
	Alert  *autoscaling.Alert       // nil: the target gets no message
}

// Listens reports whether the target is told of findings now. The ledger of a disabled target stays as it is, so that
// it hears what has changed once it is enabled.
func Listens(t *autoscaling.NotificationTarget) bool {
	return t != nil && t.Findings != "" && !t.Disabled
}

// Decide returns what a target is told after a check, and its next ledger.
func Decide(r fsm.Reader, target autoscaling.UID, c Check) Decision {
	t := r.NotificationTarget(target)
	if !Listens(t) || ScopeOf(t) != c.Scope {
		return Decision{}
	}
	if r.Hold() != nil {
		return Decision{}
	}
	was := r.AlertLedger(target)
	if was == nil {
		was = &autoscaling.AlertLedger{Target: target, AllNamespaces: t.AllNamespaces}
	}
	ledger := *autoscaling.ClampSince(was, c.Time) // time may have been set back
	if ledger.AllNamespaces && !t.AllNamespaces {
		ledger.Entries = nil // even those of its own namespace may name others
	}
	ledger.AllNamespaces = t.AllNamespaces

	d := newDecision(t, c, ledger.Entries)
	d.ends = ledger.Ends
	d.follow(c.sightingsFor(t))
	var alert *autoscaling.Alert
	if n := d.news(); d.isDue(n) {
		alert = d.tellWithinLimit(&ledger, n)
	}
	ledger.Entries = d.stored()
	ledger.Ends = d.ends
	if alert != nil {
		alert.Cluster = r.Cluster().Name
	} else if isSame(was, &ledger) {
		return Decision{}
	}
	return Decision{Ledger: &ledger, Alert: alert}
}

// Apply decides, and writes the ledger together with the message, so that a failover neither repeats nor loses it.
func Apply(tx *fsm.Tx, target autoscaling.UID, c Check) {
	d := Decide(tx.Reader, target, c)
	if d.Ledger != nil {
		tx.PutAlertLedger(d.Ledger)
	}
	if d.Alert != nil {
		tx.DeliverAlert(tx.NotificationTarget(target), d.Alert)
	}
}

// UnusedLedgers returns the targets that have a ledger, but no longer exist or want findings.
func UnusedLedgers(r fsm.Reader) (targets []autoscaling.UID) {
	for l := range r.AlertLedgers() {
		if t := r.NotificationTarget(l.Target); t == nil || t.Findings == "" {
			targets = append(targets, l.Target)
		}
	}
	return targets
}

func newDecision(t *autoscaling.NotificationTarget, c Check, entries []autoscaling.AlertEntry) *decision {
	d := &decision{Check: c, least: autoscaling.AlertWarning, entries: map[string]*entry{}}
	if t.Findings == autoscaling.FindingsError {
		d.least = autoscaling.AlertError
	}
	for _, e := range entries {
		d.entries[e.Key] = &entry{AlertEntry: e}
	}
	return d
}

// tellWithinLimit returns the message that the limit for an hour allows, or nil, and counts it. The first one that
// reaches the limit only says how many findings are held back. Those stay news until the oldest message is an hour old.
func (d *decision) tellWithinLimit(ledger *autoscaling.AlertLedger, n news) *autoscaling.Alert {
	isOld := func(s autoscaling.AlertSent) bool { return d.Time.Sub(s.Time) >= time.Hour }
	sent := slices.DeleteFunc(slices.Clone(ledger.Sent), isOld)
	if len(sent) >= autoscaling.MaxAlertsPerHour {
		return nil
	}
	isLast := len(sent) == autoscaling.MaxAlertsPerHour-1
	knowsOfLimit := slices.ContainsFunc(sent, func(s autoscaling.AlertSent) bool { return s.HeldBack })
	holdsBack := isLast && !knowsOfLimit
	alert := &autoscaling.Alert{HeldBack: int32(len(n.began) + len(n.lasting) + len(n.ended))}
	if !holdsBack {
		alert = d.tell(n)
	}
	if isLast {
		alert.HeldUntil = sent[0].Time.Add(time.Hour)
	}
	ledger.Sent = append(sent, autoscaling.AlertSent{Time: d.Time, HeldBack: holdsBack})
	return alert
}

func (d *decision) sorted() (entries []*entry) {
	for _, key := range slices.Sorted(maps.Keys(d.entries)) {
		entries = append(entries, d.entries[key])
	}
	return entries
}

// stored returns the entries for the ledger. Only those that are still to be told need all their texts.
func (d *decision) stored() (entries []autoscaling.AlertEntry) {
	for _, e := range d.sorted() {
		if d.hostOf(e) == nil {
			e.Host = ""
		}
		if e.Told != 0 && e.Told == e.Confirmed {
			e.Finding = brief(e.Finding)
		}
		entries = append(entries, e.AlertEntry)
	}
	return entries
}

// isSame reports whether two ledgers differ at most in the words of findings, whose counts and durations change with
// every check. That is not worth an entry of the log.
func isSame(a, b *autoscaling.AlertLedger) bool {
	isSameEntry := func(x, y autoscaling.AlertEntry) bool {
		x.Finding = autoscaling.AlertFinding{Severity: x.Finding.Severity}
		y.Finding = autoscaling.AlertFinding{Severity: y.Finding.Severity}
		return x == y
	}
	isSameScope := a.AllNamespaces == b.AllNamespaces
	return isSameScope && slices.Equal(a.Sent, b.Sent) && slices.EqualFunc(a.Entries, b.Entries, isSameEntry)
}
