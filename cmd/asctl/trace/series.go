package trace

import (
	"fmt"
	"math"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/simulate"
)

// Titles of columns that name the series of each row: with text, and also with numbers.
var (
	nameTitle = regexp.MustCompile(`(?i)(series|metric|host|instance|pod|node|server|container|group|job|service|name)$|` +
		idTitle.String())
	idTitle = regexp.MustCompile(`(?i)((host|instance|pod|node|server|container)[ _.]?id|shard|partition)$`)
)

// labels are the columns that may tell series apart. They may also hold notes.
type labels struct {
	columns []int
	numbers map[string]int // of the series, by label
	firsts  []row          // of the first two series
}

func (t *table) findLabels() *labels {
	l := &labels{numbers: map[string]int{}}
	for i, cell := range t.sample.cells {
		isChosen := i == t.time || i == t.clock || i == t.load
		isValue := isGap(cell) || isNumber(cell) || isTime(cell)
		isLabel := !isValue || idTitle.MatchString(t.header.cell(i))
		if isLabel && !isChosen {
			l.columns = append(l.columns, i)
		}
	}
	return l
}

// seriesOf numbers the series from 0.
func (l *labels) seriesOf(r row) int {
	var label strings.Builder
	for _, i := range l.columns {
		label.WriteString(r.cell(i) + "\x00")
	}
	number, known := l.numbers[label.String()]
	if !known {
		number = len(l.numbers)
		if l.numbers[label.String()] = number; number < 2 {
			l.firsts = append(l.firsts, row{cells: slices.Clone(r.cells)})
		}
	}
	return number
}

// checkOneSeries refuses sorted points whose series run side by side, and warns if that is only likely. Labels that
// follow each other, such as versions or weekdays, are one series.
func (t *table) checkOneSeries(points []point, l *labels, warn func(string)) error {
	overlaps, seen := 0, make([]autoscaling.Time, len(l.numbers))
	for i, p := range points {
		before := points[max(0, i-1)]
		concurrent := p.time == before.time || p.time.Sub(seen[p.series]) < 8*time.Hour
		if concurrent && p.series != before.series {
			overlaps++
		}
		seen[p.series] = p.time
	}
	if overlaps == 0 {
		return nil
	}
	columns := slices.DeleteFunc(l.columns, func(i int) bool { return l.firsts[0].cell(i) == l.firsts[1].cell(i) })
	titled := slices.ContainsFunc(columns, func(i int) bool { return nameTitle.MatchString(t.header.cell(i)) })
	problem := fmt.Sprintf("belong to %d series, by column %s: export their sum, or name one with --column",
		len(seen), t.titles(columns))
	switch {
	case titled && overlaps >= len(points)/10:
		return &Error{File: t.file, Message: "the rows " + problem}
	case warn == nil:
	case titled, overlaps >= len(points)/4:
		warn("the rows may " + problem)
	}
	return nil
}

// IsCounter reports whether the loads only rise, apart from a few resets.
func IsCounter(t simulate.Trace) bool {
	rises, loads := 0, slices.Compact(slices.DeleteFunc(slices.Clone(t.Loads), math.IsNaN))
	for i := 1; i < len(loads); i++ {
		if loads[i] > loads[i-1] {
			rises++
		}
	}
	falls := len(loads) - 1 - rises
	return rises >= max(10, 20*falls)
}
