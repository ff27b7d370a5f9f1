package trace

import (
	"fmt"
	"iter"
	"slices"
	"strconv"
	"strings"
)

// chooseColumns finds the columns of time and load.
func (t *table) chooseColumns(o Options) error {
	if err := t.chooseTime(o.TimeColumn); err != nil {
		return err
	}
	t.clock = -1
	if !strings.Contains(t.sample.cell(t.time), ":") && !isNumber(t.sample.cell(t.time)) {
		t.clock = slices.IndexFunc(t.sample.cells, isClock)
	}
	// Older versions of Grafana write one series below the other: Series;Time;Value.
	t.series = slices.IndexFunc(t.header.cells, func(title string) bool {
		return strings.EqualFold(title, "series") || strings.EqualFold(title, "metric")
	})
	if name := t.sample.cell(t.series); t.series == t.time || name == "" || isNumber(name) {
		t.series = -1
	}
	wanted := o.Column
	if column := t.columnWith(wanted); column >= 0 {
		t.series = column
	}
	if t.series >= 0 {
		named, err := t.chooseSeries(wanted)
		if err != nil {
			return err
		}
		if named {
			wanted = ""
		}
	}
	return t.chooseLoad(wanted)
}

// columnWith returns the column that has the name of a series in some row, or -1.
func (t *table) columnWith(name string) int {
	if _, err := t.column("", name); err == nil || isGap(name) || isNumber(name) {
		return -1
	}
	for r, err := range t.rows() {
		if err != nil { // choosing the load reports it
			break
		}
		if i := slices.Index(r.cells, name); i >= 0 {
			return i
		}
	}
	return -1
}

// timeColumns returns the cells of a row that are times. A large number counts only if no cell has a date.
func timeColumns(r row) []int {
	var dates, numbers []int
	for i, cell := range r.cells {
		if _, is := parseUnix(cell); is {
			numbers = append(numbers, i)
		} else if isTime(cell) {
			dates = append(dates, i)
		}
	}
	if dates != nil {
		return dates
	}
	return numbers
}

func (t *table) chooseTime(wanted string) (err error) {
	if wanted != "" {
		t.time, err = t.column("--time-column", wanted)
		return err
	}
	columns := timeColumns(t.sample)
	if len(columns) > 1 {
		titled := slices.DeleteFunc(slices.Clone(columns), func(i int) bool { return !timeTitle.MatchString(t.header.cell(i)) })
		if len(titled) != 1 {
			return t.errorAt(t.sample.line, columns[1], "several columns have times: choose %s with --time-column", t.titles(columns))
		}
		columns = titled
	}
	t.time = columns[0]
	return nil
}

func (t *table) chooseLoad(wanted string) (err error) {
	if wanted != "" {
		if t.load, err = t.column("--column", wanted); err == nil && t.load == t.time {
			return t.errorAt(t.sample.line, t.load, "--column %s has the times: choose the column with the %s", quote(wanted), t.noun)
		}
		return err
	}
	var numeric, others []int
	for i := range t.width() {
		if i != t.time && i != t.clock && i != t.series {
			others = append(others, i)
		}
	}
	// A series may start late, so all rows count.
	for r, err := range t.rows() {
		if err != nil {
			return err
		}
		others = slices.DeleteFunc(others, func(i int) bool {
			is := t.isValue(r.cell(i))
			if is {
				numeric = append(numeric, i)
			}
			return is
		})
		if len(others) == 0 {
			break
		}
	}
	slices.Sort(numeric)
	if titled := slices.DeleteFunc(slices.Clone(numeric), t.lacksUsualTitle); len(titled) == 1 {
		numeric = titled
	}
	switch len(numeric) {
	case 0:
		return t.errorAt(t.sample.line, t.time, "no column beside the times has numbers")
	case 1:
		t.load = numeric[0]
		return nil
	}
	return t.errorAt(t.sample.line, numeric[1], "several columns have numbers: choose %s with --column", t.titles(numeric))
}

func (t *table) lacksUsualTitle(column int) bool {
	return t.title == nil || !t.title.MatchString(t.header.cell(column))
}

// column returns the column with a title in any letter case, or else with a number.
func (t *table) column(flag, wanted string) (int, error) {
	var all, titled []int
	for i := range t.width() {
		all = append(all, i)
		if strings.EqualFold(t.header.cell(i), wanted) {
			titled = append(titled, i)
		}
	}
	line := t.header.line
	if line == 0 {
		line = t.first.line
	}
	switch number, err := strconv.Atoi(wanted); {
	case len(titled) == 1:
		return titled[0], nil
	case len(titled) > 1:
		return 0, t.errorAt(line, titled[1], "columns %d and %d have the title %s: give %s the number",
			titled[0]+1, titled[1]+1, quote(wanted), flag)
	case err == nil && number >= 1 && number <= len(all):
		return number - 1, nil
	}
	return 0, t.errorAt(line, -1, "there is no column %s: choose %s with %s", quote(wanted), t.titles(all), flag)
}

// chooseSeries selects the series with a name, or the only one. It reports whether the name is that of a series.
func (t *table) chooseSeries(wanted string) (named bool, _ error) {
	var names []string
	second := 0
	for r, err := range t.rows() {
		if err != nil {
			return false, err
		}
		name := r.cell(t.series)
		if wanted != "" && name == wanted {
			t.seriesName = name
			return true, nil
		}
		if len(names) <= choicesShown && !slices.Contains(names, name) {
			if names = append(names, name); len(names) == 2 {
				second = r.line
			}
		}
	}
	if len(names) > 1 {
		for i, name := range names {
			names[i] = quote(name)
		}
		return false, t.errorAt(second, t.series, "the file has several series: choose %s with --column", oneOf(names))
	}
	t.series = -1
	return false, nil
}

// chosenRows returns the rows of the chosen series.
func (t *table) chosenRows() iter.Seq2[row, error] {
	return func(yield func(row, error) bool) {
		for r, err := range t.rows() {
			if (err != nil || t.series < 0 || r.cell(t.series) == t.seriesName) && !yield(r, err) {
				return
			}
		}
	}
}

// titles lists columns as a flag takes them.
func (t *table) titles(columns []int) string {
	var titles []string
	for _, i := range columns {
		if title := t.header.cell(i); title != "" {
			titles = append(titles, quote(title))
		} else {
			titles = append(titles, strconv.Itoa(i+1))
		}
	}
	return oneOf(titles)
}

const choicesShown = 10

// oneOf lists choices: a, b or c.
func oneOf(choices []string) string {
	if len(choices) > choicesShown {
		choices = append(choices[:choicesShown:choicesShown], "another")
	}
	last := len(choices) - 1
	if last == 0 {
		return choices[0]
	}
	return fmt.Sprintf("%s or %s", strings.Join(choices[:last], ", "), choices[last])
}
