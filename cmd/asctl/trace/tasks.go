package trace

import (
	"cmp"
	"fmt"
	"io"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/asctl/as/internal/simulate"
	"github.com/asctl/as/internal/sys/units"
)

var (
	durations = quantity{
		noun:    "duration",
		isValue: isDuration,
		title:   regexp.MustCompile(`(?i)duration|run[ _]?time|elapsed|took|dauer|^(seconds|minutes|hours)$`),
	}
	// clockSpan is a duration as spreadsheets, PostgreSQL and Python write it.
	clockSpan = regexp.MustCompile(`^(?:(\d+) days?,? )?(\d+):([0-5]\d):([0-5]\d(?:[.,]\d+)?)$`)
	// titleWord matches the words of duration_ms, durationMs and DURATION (MS).
	titleWord = regexp.MustCompile(`\p{Lu}?\p{Ll}+|\p{Lu}+`)
)

// unitNames has the spellings of the units of time.
var unitNames = map[time.Duration][]string{
	time.Nanosecond:  {"ns", "nanos", "nanoseconds"},
	time.Microsecond: {"us", "µs", "usec", "micros", "microseconds"},
	time.Millisecond: {"ms", "msec", "millis", "milliseconds"},
	time.Second:      {"s", "sec", "secs", "second", "seconds"},
	time.Minute:      {"m", "min", "mins", "minute", "minutes"},
	time.Hour:        {"h", "hr", "hrs", "hour", "hours"},
	24 * time.Hour:   {"d", "day", "days"},
}

// ReadTasks reads a table with the arrival and the duration of a task in each row, and returns the tasks by arrival.
// Equal rows are different tasks.
func ReadTasks(name string, in io.Reader, o Options) ([]simulate.Arrival, error) {
	text, err := readText(name, in)
	if err != nil {
		return nil, err
	}
	t, err := findTable(name, text, durations)
	if err != nil {
		return nil, err
	}
	if err := t.chooseColumns(o); err != nil {
		return nil, err
	}
	title := t.header.cell(t.load)
	isDoubtful := o.Column == "" && title != "" && t.lacksUsualTitle(t.load)
	if isDoubtful && o.Warn != nil {
		o.Warn(fmt.Sprintf("the column %s is read as the tasks' durations", quote(title)))
	}
	times := newTimeReader(t, o)
	times.mayRepeat = true
	spans := newDurationReader(t, o)
	var tasks []simulate.Arrival
	for r, err := range t.chosenRows() {
		var task simulate.Arrival
		if err == nil {
			task.Time, err = times.read(r)
		}
		if err == nil {
			task.Duration, err = spans.read(r)
		}
		if err != nil {
			return nil, err
		}
		tasks = append(tasks, task)
	}
	slices.SortStableFunc(tasks, func(a, b simulate.Arrival) int { return cmp.Compare(a.Time, b.Time) })
	return tasks, nil
}

// durationReader reads the column of durations. Its convention yields seconds.
type durationReader struct{ convention[float64] }

// newDurationReader returns a reader for which a plain number has the unit that the column's title names, or else seconds.
func newDurationReader(t *table, o Options) *durationReader {
	unit := time.Second
	for _, word := range titleWord.FindAllString(t.header.cell(t.load), -1) {
		unit = cmp.Or(unitNamed(word), unit)
	}
	d := &durationReader{newLoadReader(t, o).convention}
	d.parse = func(cell, decimal string) (float64, bool) { return parseSeconds(cell, decimal, unit) }
	d.invalid = notADuration
	return d
}

func (d *durationReader) read(r row) (_ time.Duration, err error) {
	cell := r.cell(d.column)
	seconds, ok := d.parse(cell, "point")
	if hasMark := d.cell(r) != ""; hasMark {
		seconds, err = d.convention.read(r)
	} else if !ok {
		err = d.table.errorAt(r.line, d.column, "%s", notADuration(cell))
	}
	if err != nil {
		return 0, err
	}
	if seconds < 0 || seconds > simulate.LongestTask.Seconds() {
		return 0, d.table.errorAt(r.line, d.column, "the duration %s is not between 0 and %g days",
			quote(cell), simulate.LongestTask.Hours()/24)
	}
	return time.Duration(math.Round(seconds * float64(time.Second))), nil
}

// unitNamed returns 0 if the word is no unit of time.
func unitNamed(word string) time.Duration {
	for unit, names := range unitNames {
		if slices.Contains(names, strings.ToLower(word)) {
			return unit
		}
	}
	return 0
}

// parseSeconds reads 90, 1.5 min, 1m30s or 00:01:30. unit is that of a plain number.
func parseSeconds(cell, decimal string, unit time.Duration) (float64, bool) {
	if number, ok := parseLoad(cell, decimal); ok {
		if _, _, word := splitUnit(cell); word != "" {
			unit = unitNamed(word)
		}
		return number * unit.Seconds(), unit != 0
	}
	if parts := clockSpan.FindStringSubmatch(cell); parts != nil {
		seconds := 0.0
		for n, factor := range []float64{24 * 3600, 3600, 60, 1} {
			number, _ := strconv.ParseFloat(strings.Replace(parts[n+1], ",", ".", 1), 64) // days may be missing
			seconds += number * factor
		}
		return seconds, true
	}
	if isNumber(cell) { // with the other decimal mark
		return 0, false
	}
	span, err := units.ParseDuration(strings.ReplaceAll(cell, " ", ""))
	return span.Seconds(), err == nil
}

// isDuration also accepts a number with a wrong unit, so that its row gets the message.
func isDuration(cell string) bool {
	_, ok := parseSeconds(cell, "point", time.Second)
	return ok || isNumber(cell)
}

func notADuration(cell string) string {
	if isGap(cell) {
		return "the task has no duration: remove the rows of tasks that have not ended"
	}
	return quote(cell) + " is not a duration: expected seconds, or one such as 250ms, 1m30s or 00:01:30"
}
