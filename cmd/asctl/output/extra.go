package output

import (
	"slices"
	"time"
	"unicode/utf8"

	"google.golang.org/protobuf/proto"
)

// ExtraCol returns a wide column that the normal table also shows if a row has a value, and if it fits the terminal.
func ExtraCol[M proto.Message](title string, value func(M) string) Column {
	c := Col(title, value)
	c.Wide = true
	c.Extra = true
	return c
}

// Fit decides which extra columns the normal table shows in a width, where 0 is no limit. It returns the columns with
// those no longer marked as wide, and the titles of the extra columns that have values but do not fit.
func Fit(items []proto.Message, columns []Column, width int, now time.Time) (fitted []Column, omitted []string) {
	fitted = slices.Clone(columns)
	used := tableWidth(Rows(items, columns, false, now))
	for i, c := range columns {
		if !c.Extra || !c.hasValue(items, now) {
			continue
		}
		needed := func(c Column) int { return used + len(columnGap) + tableWidth(Rows(items, []Column{c}, true, now)) }
		fits := func(c Column) bool { return width <= 0 || needed(c) <= width }
		if !fits(c) {
			c = c.shortened()
		}
		if !fits(c) {
			omitted = append(omitted, c.Title)
			continue
		}
		c.Wide = false
		fitted[i] = c
		used = needed(c)
	}
	return fitted, omitted
}

func (c Column) shortened() Column {
	short := c
	if c.Shorten != nil {
		short.Value = func(m proto.Message, now time.Time) string { return c.Shorten(c.Value(m, now)) }
	}
	return short
}

func (c Column) hasValue(items []proto.Message, now time.Time) bool {
	return slices.ContainsFunc(items, func(m proto.Message) bool { return c.Value(m, now) != "" })
}

// tableWidth returns the length of the longest line that WriteTable writes if it cuts nothing.
func tableWidth(rows [][]string) int {
	width := -len(columnGap)
	for i := range rows[0] {
		longest := 0
		for _, row := range rows {
			longest = max(longest, utf8.RuneCountInString(row[i]))
		}
		width += len(columnGap) + longest
	}
	return width
}
