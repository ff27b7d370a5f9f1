package trace

import (
	"bytes"
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"iter"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"github.com/asctl/as/cmd/asctl/output"
)

// headRows is the number of rows within which the data must start.
const headRows = 1000

// row is a record with its cells trimmed.
type row struct {
	cells  []string
	line   int
	offset int // of the end of the record before it
}

// cell returns "" for a cell that the row lacks: spreadsheets leave out empty ones at the end.
func (r row) cell(i int) string {
	if i < 0 || i >= len(r.cells) {
		return ""
	}
	return r.cells[i]
}

// width returns the number of cells up to the last one that is not empty.
func (r row) width() int {
	n := len(r.cells)
	for n > 0 && r.cells[n-1] == "" {
		n--
	}
	return n
}

// quantity is what a table has beside its times.
type quantity struct {
	noun    string
	isValue func(cell string) bool
	// title matches the usual titles of its column. It may be nil.
	title *regexp.Regexp
}

// table is the part of a file that has the data.
type table struct {
	quantity
	file      string
	text      []byte
	delimiter rune
	header    row   // without cells if there is none
	first     row   // the first row of data
	sample    row   // the first row with a time and a number
	headErr   error // what has ended the first rows early

	// The chosen columns, from 0. clock has the time of day if time has only the date, and series names the series of
	// each row; both may be -1.
	time, clock, load, series int
	seriesName                string
}

var (
	// separatorLine is Excel's way to name the delimiter. Grafana writes it.
	separatorLine = regexp.MustCompile(`(?i)^"?sep=([^"\r\n])"?[,;\t]*\r?\n`)
	// decoration matches the rules and the count of rows that psql and mysql print.
	decoration = regexp.MustCompile(`^([-+]{3,}|\(\d+ \pL+\)|\d+ rows in set.*)$`)
	jsonStart  = regexp.MustCompile(`^\s*(\{\s*"|\[\s*[\[{])`)
	// timeTitle matches the usual titles of a column of times. CloudWatch's is Label.
	timeTitle = regexp.MustCompile(`(?i)^[_@]?(time ?(stamp|bucket)?|date[ _/]?(time)?|zeit|datum|epoch|t|ts|ds|label)(_\w+| ?\(.*\))?$`)
)

// findTable finds the delimiter, the header and the first row. The delimiter is the one that first yields a row with a
// time and a number.
func findTable(name string, text []byte, q quantity) (*table, error) {
	if jsonStart.Match(text) {
		return nil, &Error{File: name, Message: "this is JSON: convert it to rows of time and " + q.noun + ", as with jq's @csv"}
	}
	delimiters := []rune{'\t', ';', ',', '|'}
	if m := separatorLine.FindSubmatch(text); m != nil {
		delimiters = slices.Insert(delimiters, 0, bytes.Runes(m[1])[0])
	}
	var found *table
	for _, delimiter := range delimiters {
		t := &table{quantity: q, file: name, text: text, delimiter: delimiter}
		if t.findStart() && (found == nil || t.sample.line < found.sample.line) {
			found = t
		}
	}
	if found != nil {
		return found, nil
	}
	for _, space := range []func([]byte, byte) int{bytes.LastIndexByte, bytes.IndexByte} {
		if t := (&table{quantity: q, file: name, text: splitAtSpace(text, space), delimiter: '\t'}); t.findStart() {
			return t, nil
		}
	}
	return nil, noTable(name, text, q, delimiters)
}

// splitAtSpace replaces one space of each line with a tab. Times have spaces too, so there can be only two columns.
func splitAtSpace(text []byte, space func([]byte, byte) int) []byte {
	text = bytes.Clone(text)
	for line := range bytes.Lines(text) {
		line = bytes.TrimSpace(line)
		if i := space(line, ' '); i > 0 && line[0] != '#' && line[i+1] != '+' { // +0100 is a zone
			line[i] = '\t'
		}
	}
	return text
}

// head returns the first rows. Titles need not be valid CSV.
func (t *table) head() []row {
	var head []row
	cells := 0
	for r, err := range t.records(0, true) {
		if err != nil || len(head) == headRows || cells > maxHeadCells {
			t.headErr = err
			break
		}
		cells += len(r.cells)
		r.cells = slices.Clone(r.cells)
		head = append(head, r)
	}
	return head
}

// findStart reports whether the table has data.
func (t *table) findStart() bool {
	head := t.head()
	for i, r := range head {
		times := timeColumns(r)
		if len(times) == 0 || !t.hasValueBeside(r, times[0]) {
			continue
		}
		// Rows above it with a gap or a mistake are data too, and must not pass for titles.
		for i > 0 && t.isData(head[i-1], times[0]) {
			i--
		}
		t.sample, t.first = r, head[i]
		if i > 0 && head[i-1].width() > 1 {
			t.header = head[i-1]
		}
		return true
	}
	return false
}

func (q quantity) hasValueBeside(r row, time int) bool {
	for i, cell := range r.cells {
		if i != time && q.isValue(cell) {
			return true
		}
	}
	return false
}

// isData tells a row of data from a header, whose titles may be numbers: Time,200,500.
func (q quantity) isData(r row, time int) bool {
	cell := r.cell(time)
	if cell != "" && len(r.cells) > 1 && unicode.IsDigit(rune(cell[0])) || isTime(cell) {
		return true
	}
	return q.hasValueBeside(r, time) && !timeTitle.MatchString(cell)
}

// noTable explains why no row has a time and a number, at the first row that has one of them.
func noTable(name string, text []byte, q quantity, delimiters []rune) error {
	for _, delimiter := range delimiters {
		t := &table{quantity: q, file: name, text: text, delimiter: delimiter}
		head := t.head()
		if placed, ok := errors.AsType[*Error](t.headErr); ok {
			return placed
		}
		if !slices.ContainsFunc(head, func(r row) bool { return len(r.cells) > 1 }) {
			continue
		}
		for _, r := range head {
			switch times := timeColumns(r); {
			case len(times) > 0:
				beside := 1 - min(times[0], 1)
				if r.cell(beside) == "" {
					return t.errorAt(r.line, beside, "the %s is empty, and none of the first %d rows has one", q.noun, headRows)
				}
				return t.errorAt(r.line, beside, "%s is not a number, and no other row has one", quote(r.cell(beside)))
			case q.hasValueBeside(r, 0):
				return t.errorAt(r.line, 0, "%s", notATime(r.cell(0)))
			}
		}
	}
	return &Error{File: name, Line: 1, Column: 1,
		Message: "no row has a time and a number: expected rows such as 2026-01-31T18:00:00Z,120 with commas, semicolons or tabs"}
}

// records returns the rows from an offset on, without empty ones and comments. The next row overwrites the cells of a row.
func (t *table) records(offset int, lazyQuotes bool) iter.Seq2[row, error] {
	return func(yield func(row, error) bool) {
		linesBefore := bytes.Count(t.text[:offset], []byte("\n"))
		counter := &cellCounter{from: bytes.NewReader(t.text[offset:]), delimiter: []byte(string(t.delimiter))}
		in := csv.NewReader(counter)
		in.Comma, in.FieldsPerRecord, in.LazyQuotes, in.ReuseRecord = t.delimiter, -1, lazyQuotes, true
		in.TrimLeadingSpace = !unicode.IsSpace(t.delimiter) // it would swallow empty cells
		for {
			start := offset + int(in.InputOffset())
			counter.cells, counter.size = 0, 0
			cells, err := in.Read()
			if errors.Is(err, io.EOF) {
				return
			}
			if errors.Is(err, errLongRow) || len(cells) > maxCells {
				line := 1 + bytes.Count(t.text[:start], []byte("\n"))
				err = &Error{File: t.file, Line: line, Message: errLongRow.Error()}
			}
			if wrong, ok := errors.AsType[*csv.ParseError](err); ok {
				err = t.errorAt(linesBefore+wrong.StartLine, len(cells), "a quote is not closed, or is in the middle of a cell")
			}
			if err != nil {
				yield(row{}, err)
				return
			}
			for i, cell := range cells {
				cells[i] = strings.TrimSpace(cell)
			}
			line, _ := in.FieldPos(0)
			r := row{cells: cells, line: linesBefore + line, offset: start}
			isDecoration := len(cells) == 1 && decoration.MatchString(cells[0])
			if r.width() > 0 && !isDecoration && !strings.HasPrefix(cells[0], "# ") && !yield(r, nil) {
				return
			}
		}
	}
}

// rows returns the rows of data. It ends after an error.
func (t *table) rows() iter.Seq2[row, error] {
	return func(yield func(row, error) bool) {
		width, count := t.width(), 0
		for r, err := range t.records(t.first.offset, false) {
			if err == nil && slices.Equal(r.cells, t.header.cells) { // exports that were joined
				continue
			}
			count++
			switch {
			case r.width() > width:
				err = t.errorAt(r.line, width, "the row has %d cells, but the table has %d columns: "+
					"a number with a comma needs quotes, or semicolons between the cells", r.width(), width)
			case count > MaxRows:
				err = tooManyRows(t.file, r.line)
			}
			if !yield(r, err) || err != nil {
				return
			}
		}
	}
}

// width returns the number of columns.
func (t *table) width() int {
	if t.header.cells != nil {
		return t.header.width()
	}
	return len(t.sample.cells)
}

// errorAt returns an error in a column that counts from 0.
func (t *table) errorAt(line, column int, format string, args ...any) error {
	return &Error{File: t.file, Line: line, Column: column + 1, Message: fmt.Sprintf(format, args...)}
}

// quote returns a cell for a message. A cell may have megabytes.
func quote(cell string) string { return fmt.Sprintf("%q", output.Cut(cell, 60, true)) }
