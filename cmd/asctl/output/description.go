package output

import (
	"fmt"
	"io"
	"strings"
	"text/tabwriter"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"
)

// Description writes everything about one resource for people: a fact per line, then tables.
type Description struct {
	// Now is the time that ages are relative to.
	Now time.Time
	w   *tabwriter.Writer
}

// NewDescription returns a Description that writes to out. Flush must be called at its end.
func NewDescription(out io.Writer, now time.Time) *Description {
	return &Description{Now: now, w: tabwriter.NewWriter(out, 0, 8, 2, ' ', 0)}
}

// Fact writes a line with a name and a value. It writes nothing if the value is empty.
func (d *Description) Fact(name, value string) {
	if value != "" {
		fmt.Fprintf(d.w, "%s:\t%s\n", Escape(name), Escape(value))
	}
}

// When writes a time with its distance from now.
func (d *Description) When(name string, t *timestamppb.Timestamp) {
	if t == nil {
		return
	}
	distance := Age(t, d.Now) + " ago"
	if left := Until(t, d.Now); left != "" {
		distance = "in " + left
	}
	d.Fact(name, Millis(t)+" ("+distance+")")
}

// Table writes indented rows below a title. It writes nothing if there are no rows.
func (d *Description) Table(title string, rows [][]string) {
	if len(rows) == 0 {
		return
	}
	_ = d.w.Flush()
	fmt.Fprintf(d.w, "%s:\n", Escape(title))
	for _, row := range rows {
		fmt.Fprintf(d.w, "  %s\n", Escape(strings.TrimRight(strings.Join(row, "\t"), "\t")))
	}
	_ = d.w.Flush()
}

// Flush writes what is still buffered.
func (d *Description) Flush() error { return d.w.Flush() }
