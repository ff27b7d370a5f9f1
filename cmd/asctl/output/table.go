package output

import (
	"io"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"google.golang.org/protobuf/proto"
)

// Column is one column of a kind's table.
type Column struct {
	Title string
	// Wide columns are shown with -o wide only.
	Wide bool
	// IfSet columns are shown if a row has a value, with or without -o wide. They come last, so that the others keep their
	// positions.
	IfSet bool
	// Extra columns are wide ones that Fit may add to the normal table.
	Extra bool
	// Shorten abbreviates the values of an extra column that would not fit otherwise. It may be nil.
	Shorten func(string) string
	Value   func(m proto.Message, now time.Time) string
}

// Col returns a column for messages of a type.
func Col[M proto.Message](title string, value func(M) string) Column {
	return Column{Title: title, Value: func(m proto.Message, _ time.Time) string { return value(m.(M)) }}
}

// ColAt returns a column whose values depend on the time.
func ColAt[M proto.Message](title string, value func(M, time.Time) string) Column {
	return Column{Title: title, Value: func(m proto.Message, now time.Time) string { return value(m.(M), now) }}
}

// ColIfSet returns a column for a feature that most resources do not use.
func ColIfSet[M proto.Message](title string, value func(M) string) Column {
	c := Col(title, value)
	c.IfSet = true
	return c
}

// ColIfSetAt returns a column for a feature that most resources do not use, whose values depend on the time.
func ColIfSetAt[M proto.Message](title string, value func(M, time.Time) string) Column {
	c := ColAt(title, value)
	c.IfSet = true
	return c
}

// Fixed returns the columns that do not depend on the rows, for a table that is written a few rows at a time.
func Fixed(columns []Column) []Column {
	fixed := slices.DeleteFunc(slices.Clone(columns), func(c Column) bool { return c.IfSet })
	for i := range fixed {
		fixed[i].Extra = false
	}
	return fixed
}

// InWide marks columns as shown in the wide table only.
func InWide(columns ...Column) []Column {
	for i := range columns {
		columns[i].Wide = true
	}
	return columns
}

// Rows returns a row of titles and a row for each message.
func Rows(items []proto.Message, columns []Column, wide bool, now time.Time) [][]string {
	var title []string
	var shown []Column
	for _, c := range columns {
		show := wide || !c.Wide
		if c.IfSet {
			show = c.hasValue(items, now)
		}
		if show {
			shown = append(shown, c)
			title = append(title, c.Title)
		}
	}
	rows := [][]string{title}
	for _, m := range items {
		var row []string
		for _, c := range shown {
			row = append(row, oneLine(c.Value(m, now)))
		}
		rows = append(rows, row)
	}
	return rows
}

// oneLine joins the lines of a query or a script, which would break the columns, and escapes the rest.
func oneLine(s string) string {
	s = Escape(s)
	if !strings.ContainsAny(s, "\n\r\t") {
		return s
	}
	return strings.Join(strings.Fields(s), " ")
}

// Style is the way in which tables are written. Its zero value is for files and other programs.
type Style struct {
	// NoHeader leaves out the titles.
	NoHeader bool
	// Color colours states.
	Color bool
	// Width is the length to which rows are cut, at the end of their last cell. 0: they are not cut.
	Width int
}

const (
	columnGap = "  "
	// shortestCut is the length below which the last cell is not cut: a name or a time must stay whole.
	shortestCut = 12
)

// WriteTable writes aligned rows. It writes empty cells as "-", so that programs which split the lines find the same
// number of words in each.
func WriteTable(out io.Writer, rows [][]string, style Style) error {
	if style.NoHeader {
		rows = rows[1:]
	}
	if len(rows) == 0 {
		return nil
	}
	widths := make([]int, len(rows[0]))
	for _, row := range rows {
		for i, cell := range row {
			widths[i] = max(widths[i], utf8.RuneCountInString(oneLine(cell)), 1)
		}
	}
	var b strings.Builder
	for _, row := range rows {
		used := 0
		for i, cell := range row {
			if cell = oneLine(cell); cell == "" {
				cell = "-"
			}
			last := i == len(row)-1
			if last {
				cell = Cut(cell, max(style.Width-used, shortestCut), style.Width > 0)
			}
			b.WriteString(style.State(cell))
			if !last {
				b.WriteString(strings.Repeat(" ", widths[i]-utf8.RuneCountInString(cell)) + columnGap)
				used += widths[i] + len(columnGap)
			}
		}
		b.WriteByte('\n')
	}
	_, err := io.WriteString(out, b.String())
	return err
}

// Cut returns a text with at most width characters if it is wanted; "…" takes the place of the rest.
func Cut(s string, width int, wanted bool) string {
	if !wanted || utf8.RuneCountInString(s) <= width {
		return s
	}
	return string([]rune(s)[:max(width-1, 0)]) + "…"
}

// Last returns the last segment of a name.
func Last(name string) string { return name[strings.LastIndexByte(name, '/')+1:] }
