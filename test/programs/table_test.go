package programs

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"text/tabwriter"
)

// table collects the results of tests, and prints them as Markdown after the run.
type table struct {
	title string
	cells []*cell
}

// cell belongs to one test.
type cell struct {
	row, column string
	text        string
	ran         bool
}

// cell adds a cell. Call it before the test runs in parallel.
func (g *table) cell(row, column string) *cell {
	c := &cell{row: row, column: column}
	g.cells = append(g.cells, c)
	return c
}

// follow has the cell tell if the test fails or is skipped.
func (c *cell) follow(t *testing.T) {
	c.ran = true
	t.Cleanup(func() {
		switch {
		case t.Failed():
			c.text = strings.TrimSpace("FAILED " + c.text)
		case t.Skipped():
			c.text = "NOT TESTED"
		}
	})
}

func (g *table) String() string {
	var rows, columns []string
	texts := map[[2]string]string{}
	for _, c := range g.cells {
		if !c.ran {
			continue
		}
		texts[[2]string{c.row, c.column}] = c.text
		if !slices.Contains(rows, c.row) {
			rows = append(rows, c.row)
		}
		if !slices.Contains(columns, c.column) {
			columns = append(columns, c.column)
		}
	}
	if len(rows) == 0 {
		return ""
	}
	var out strings.Builder
	w := tabwriter.NewWriter(&out, 0, 0, 1, ' ', 0)
	fmt.Fprintf(w, "|\t| %s\t|\n", strings.Join(columns, "\t| "))
	fmt.Fprintf(w, "%s|\n", strings.Repeat("| ---\t", len(columns)+1))
	for _, row := range rows {
		fmt.Fprintf(w, "| %s\t", row)
		for _, column := range columns {
			fmt.Fprintf(w, "| %s\t", texts[[2]string{row, column}])
		}
		fmt.Fprintln(w, "|")
	}
	w.Flush()
	return fmt.Sprintf("\n%s:\n\n%s\n", g.title, &out)
}
