package trace

import (
	"slices"
	"strings"
	"time"

	"github.com/asctl/as/internal/autoscaling"
)

// earliest keeps times away from 0, which stands for no time.
var earliest = autoscaling.TimeOf(time.Date(1971, 1, 1, 0, 0, 0, 0, time.UTC))

// timeReader reads the column of times, row after row.
type timeReader struct {
	convention[stamp]
	layouts layouts
	zone    *time.Location // nil: UTC
	// mayRepeat is set if several rows can have one time.
	mayRepeat bool

	previous, oldest, newest point
	rose, fell               bool // from any row to the next
}

func newTimeReader(t *table, o Options) *timeReader {
	tr := &timeReader{layouts: layouts{}, zone: o.Zone}
	tr.convention = convention[stamp]{
		table: t, column: t.time, flag: "--date-order", all: DateOrders, given: o.DateOrder, parse: tr.layouts.parse, invalid: notATime,
		cell: func(r row) string {
			if cell := tr.text(r); needsOrder(cell) {
				return cell
			}
			return ""
		},
		usual: func(cell string) string {
			if strings.Contains(cell[:3], ".") { // no locale writes the month first with dots
				return "dmy"
			}
			return ""
		},
	}
	return tr
}

// text returns the date and the time of day, which may be in two columns.
func (tr *timeReader) text(r row) string {
	if clock := r.cell(tr.table.clock); clock != "" {
		return r.cell(tr.column) + " " + clock
	}
	return r.cell(tr.column)
}

func (tr *timeReader) read(r row) (at autoscaling.Time, err error) {
	cell := tr.text(r)
	var s stamp
	if needsOrder(cell) {
		if s, err = tr.convention.read(r); err != nil {
			return 0, err
		}
	} else {
		var ok bool
		if s, ok = tr.layouts.parse(cell, ""); !ok {
			return 0, tr.table.errorAt(r.line, tr.column, "%s", notATime(cell))
		}
	}
	if at = s.time; at < earliest {
		return 0, tr.table.errorAt(r.line, tr.column, "%s is before 1971", quote(cell))
	}
	if !s.hasZone && tr.zone != nil {
		if at, err = tr.inZone(r, s.time); err != nil {
			return 0, err
		}
	}
	return at, tr.record(r, at)
}

// inZone returns the instant at which the clocks of the zone show a time. Where they show it twice, the order of the
// rows decides.
func (tr *timeReader) inZone(r row, shown autoscaling.Time) (autoscaling.Time, error) {
	offset := func(at autoscaling.Time) time.Duration {
		_, seconds := at.Std().In(tr.zone).Zone()
		return time.Duration(seconds) * time.Second
	}
	var instants []autoscaling.Time // ascending
	for _, away := range []time.Duration{-24 * time.Hour, 24 * time.Hour} {
		if at := shown.Add(-offset(shown.Add(away))); at.Add(offset(at)) == shown && !slices.Contains(instants, at) {
			instants = append(instants, at)
		}
	}
	switch len(instants) {
	case 0:
		return 0, tr.table.errorAt(r.line, tr.column, "the clocks of %s skip %s: check --time-zone", tr.zone, quote(tr.text(r)))
	case 1:
		return instants[0], nil
	}
	if tr.mayRepeat && slices.Contains(instants, tr.previous.time) {
		return tr.previous.time, nil
	}
	if tr.fell {
		slices.Reverse(instants)
	}
	for _, at := range instants {
		if tr.rose && !tr.fell && at > tr.previous.time || tr.fell && !tr.rose && at < tr.previous.time {
			return at, nil
		}
	}
	return 0, tr.table.errorAt(r.line, tr.column, "the clocks of %s show %s twice, and the order of the rows does not tell which "+
		"is meant: export the times in UTC, and leave out --time-zone", tr.zone, quote(tr.text(r)))
}

// record notes the time of a row, and refuses one that makes the trace too long.
func (tr *timeReader) record(r row, at autoscaling.Time) error {
	p := point{time: at, line: r.line}
	if tr.previous.line == 0 {
		tr.previous, tr.oldest, tr.newest = p, p, p
	}
	tr.rose, tr.fell, tr.previous = tr.rose || at > tr.previous.time, tr.fell || at < tr.previous.time, p
	other := tr.oldest
	if at < tr.oldest.time {
		tr.oldest, other = p, tr.newest
	} else if at > tr.newest.time {
		tr.newest = p
	}
	if tr.newest.time.Sub(tr.oldest.time) > MaxSpan {
		return tr.table.errorAt(r.line, tr.column, "a trace covers at most %d days, but %s is further from %s in line %d",
			MaxDays, at, other.time, other.line)
	}
	return nil
}
