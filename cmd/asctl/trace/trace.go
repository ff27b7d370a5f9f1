// Package trace reads load over time, and tasks: from files as people save them, and from Prometheus. It never guesses.
// A cell that can be read in two ways is settled by other cells of its column or by a flag, or else it is refused.
package trace

import (
	"cmp"
	"fmt"
	"io"
	"math"
	"slices"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/simulate"
)

// The limits of a trace.
const (
	MaxRows = 10_000_000
	MaxDays = 400
	MaxSpan = MaxDays * 24 * time.Hour
)

// Options are the flags that settle what a file leaves open. All are optional.
type Options struct {
	Column     string         // --column: title or number of the column with the load, or the name of a series
	TimeColumn string         // --time-column: title or number
	Zone       *time.Location // --time-zone, for times without one; nil is UTC
	DateOrder  string         // --date-order: one of DateOrders
	Decimal    string         // --decimal: one of Decimals
	Warn       func(string)   // gets what is doubtful about the file
}

// Error is what is wrong or ambiguous in a file.
type Error struct {
	File string
	// Line and Column count from 1, and are 0 if the error is about all of them. Column counts cells.
	Line, Column int
	Message      string
}

func (e *Error) Error() string {
	switch {
	case e.Line == 0:
		return fmt.Sprintf("%s: %s", e.File, e.Message)
	case e.Column == 0:
		return fmt.Sprintf("%s:%d: %s", e.File, e.Line, e.Message)
	}
	return fmt.Sprintf("%s:%d:%d: %s", e.File, e.Line, e.Column, e.Message)
}

// point is a row that has been read.
type point struct {
	time   autoscaling.Time
	load   float64
	line   int
	series int
}

// Read reads a table of times and loads. It also returns the unit that follows the numbers, if they have one.
func Read(name string, in io.Reader, o Options) (_ simulate.Trace, unit string, err error) {
	text, err := readText(name, in)
	if err != nil {
		return simulate.Trace{}, "", err
	}
	t, err := findTable(name, text, quantity{noun: "load", isValue: isNumber})
	if err != nil {
		return simulate.Trace{}, "", err
	}
	if err := t.chooseColumns(o); err != nil {
		return simulate.Trace{}, "", err
	}
	times, loads, labels := newTimeReader(t, o), newLoadReader(t, o), t.findLabels()
	var points []point
	for r, err := range t.chosenRows() {
		p := point{line: r.line, series: labels.seriesOf(r)}
		if err == nil {
			p.time, err = times.read(r)
		}
		if err == nil {
			p.load, err = loads.read(r)
		}
		if err != nil {
			return simulate.Trace{}, "", err
		}
		points = append(points, p)
	}
	slices.SortFunc(points, func(a, b point) int { return cmp.Or(cmp.Compare(a.time, b.time), a.line-b.line) })
	if err := t.checkOneSeries(points, labels, o.Warn); err != nil {
		return simulate.Trace{}, "", err
	}
	trace, err := t.inOrder(points)
	return trace, loads.unit, err
}

// inOrder returns sorted points without those that are repeated.
func (t *table) inOrder(points []point) (simulate.Trace, error) {
	trace := simulate.Trace{Times: make([]autoscaling.Time, 0, len(points)), Loads: make([]float64, 0, len(points))}
	known := 0
	for i, p := range points {
		if i > 0 && p.time == points[i-1].time {
			if cmp.Compare(p.load, points[i-1].load) == 0 { // two gaps are equal, too
				continue
			}
			return simulate.Trace{}, t.errorAt(p.line, t.time, "line %d has the same time, %s, with another load: "+
				"keep one series, or give --time-zone if the clocks were set back then", points[i-1].line, p.time)
		}
		trace.Times, trace.Loads = append(trace.Times, p.time), append(trace.Loads, p.load)
		if !math.IsNaN(p.load) {
			known++
		}
	}
	if known < 2 {
		return simulate.Trace{}, t.errorAt(t.first.line, t.load, "a trace needs a load at two times or more, and this one has %d", known)
	}
	return trace, nil
}

// Append adds a point of a series that has one for each step. A missing step becomes a gap, and a point that is not
// later than the last one is dropped.
func Append(t *simulate.Trace, at time.Time, load float64, step time.Duration) {
	when := autoscaling.TimeOf(at)
	if n := len(t.Times); n > 0 {
		if when <= t.Times[n-1] {
			return
		}
		if next := t.Times[n-1].Add(step); next < when {
			t.Times, t.Loads = append(t.Times, next), append(t.Loads, math.NaN())
		}
	}
	t.Times, t.Loads = append(t.Times, when), append(t.Loads, load)
}
