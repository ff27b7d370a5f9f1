package command

import (
	"bytes"
	"fmt"
	"math"
	"os"
	"strconv"
	"strings"
	"time"

	"google.golang.org/protobuf/types/known/structpb"

	"github.com/asctl/as/cmd/asctl/app"
	"github.com/asctl/as/cmd/asctl/output"
	"github.com/asctl/as/cmd/asctl/plot"
	"github.com/asctl/as/cmd/asctl/report"
	"github.com/asctl/as/internal/simulate"
)

// show writes the results to standard output, and for people how the load was read to standard error.
func (s *simulation) show(c *call, load recordedLoad, results []simulate.Result) error {
	if c.AsDocument() {
		document, err := resultDocument(results)
		if err != nil {
			return err
		}
		return c.Printer().One(document, nil)
	}
	c.Note("%s", strings.Join(s.describe(load), "\n"))
	style := c.Style()
	style.Width = 0 // a number that is cut is wrong
	if err := output.WriteTable(c.Out, s.resultRows(results), style); err != nil || !showsPlots(c) {
		return err
	}
	for _, r := range results {
		serving := make([]float64, len(r.Series.Serving))
		for k, n := range r.Series.Serving {
			serving[k] = float64(n)
		}
		lines := plot.Terminal(plotOptions(c, r.Series.Start.Std(), r.Series.Step),
			plot.Series{Name: "instances serving", Values: serving}, plot.Series{Name: "load", Values: r.Series.Load})
		if _, err := fmt.Fprintf(c.Out, "\n%s\n%s", output.Label(r.Name), lines); err != nil {
			return err
		}
	}
	return nil
}

func (s *simulation) writeReport(c *call, load recordedLoad, results []simulate.Result) error {
	if s.out == "" {
		return nil
	}
	var content bytes.Buffer
	r := report.Report{Notes: s.describe(load), Table: s.resultRows(results), Results: results, Skip: s.model.Skip}
	if err := r.Write(&content, s.out); err != nil {
		return app.FileError(s.out, err)
	}
	return app.FileError(s.out, os.WriteFile(c.Path(s.out), content.Bytes(), 0o644))
}

// describe says what was simulated, so that a wrong column, zone or unit shows.
func (s *simulation) describe(load recordedLoad) []string {
	highest, gaps, longest := 0.0, 0, time.Duration(0)
	for i, value := range load.Loads {
		if math.IsNaN(value) {
			gaps++
		} else {
			highest = max(highest, value)
		}
		longest = max(longest, load.Times[i].Sub(load.Times[max(0, i-1)]))
	}
	const minutes = "2006-01-02 15:04"
	rows := fmt.Sprintf("%s: %d rows from %s to %s UTC, at most %s apart", load.name, len(load.Times),
		load.Times[0].Std().Format(minutes), load.Times[len(load.Times)-1].Std().Format(minutes), spanText(longest))
	if gaps > 0 {
		rows += fmt.Sprintf(", %d without a load", gaps)
	}
	peak := s.model.Peak
	if peak == 0 {
		peak = highest / s.model.Capacity
	}
	model := fmt.Sprintf("The highest load, %s, needs %s instances. A launch takes %s.",
		strings.TrimSpace(numberText(highest)+" "+load.unit), numberText(peak), spanText(s.model.LaunchTime))
	if s.model.Skip > 0 {
		model += fmt.Sprintf(" Scores leave out the first %s.", spanText(s.model.Skip))
	}
	if s.model.Noise > 0 {
		model += fmt.Sprintf(" The noise is %g.", s.model.Noise)
	}
	if q := s.model.Queue; q.ServiceTime > 0 {
		model += fmt.Sprintf(" An instance completes at most %s requests/s.", numberText(q.Throughput()))
	}
	if s.sweep.given {
		model += fmt.Sprintf(" Swept for %s unserved.", &s.sweep)
	}
	if load.actual != "" {
		return []string{rows + ".", model, load.actual}
	}
	return []string{rows + ".", model}
}

func (s *simulation) resultRows(results []simulate.Result) [][]string {
	setting := func(value *float64) string {
		if value == nil {
			return ""
		}
		return numberText(*value)
	}
	rows := [][]string{{"CANDIDATE", "INSTANCE-HOURS", "UNSERVED", "OVERLOADED", "LAUNCHES", "MAX", "TARGET", "HEADROOM"}}
	for _, r := range results {
		rows = append(rows, []string{
			output.Label(r.Name),
			fmt.Sprintf("%.1f", r.InstanceHours), percentText(r.UnservedPercent), numberText(r.OverloadedMinutes) + "m",
			strconv.Itoa(r.Launches), strconv.Itoa(int(r.MaxSize)), setting(r.Target), setting(r.Headroom),
		})
	}
	return withHostColumns(s.withFailedColumn(withQueueColumn(rows, results), results), results)
}

// resultDocument returns the results with all their digits.
func resultDocument(results []simulate.Result) (*structpb.Struct, error) {
	setting := func(value *float64) any {
		if value == nil {
			return nil
		}
		return *value
	}
	var candidates []any
	for _, r := range results {
		fields := map[string]any{
			"name":          strings.ToValidUTF8(r.Name, "\ufffd"),
			"instanceHours": r.InstanceHours, "unservedPercent": r.UnservedPercent, "overloadedMinutes": r.OverloadedMinutes,
			"launches": r.Launches, "maxSize": r.MaxSize, "target": setting(r.Target), "headroom": setting(r.Headroom),
		}
		if r.SlowMinutesPercent != nil {
			fields["slowMinutesPercent"] = *r.SlowMinutesPercent
			fields["failedPercent"] = *r.FailedPercent
		}
		if h := r.Hosts; h != nil {
			fields["hosts"] = map[string]any{
				"hostHours": h.HostHours, "waitingMinutes": h.WaitingMinutes, "bill": h.Bill,
				"fixedHosts": h.FixedHosts, "fixedBill": h.FixedBill,
			}
		}
		candidates = append(candidates, fields)
	}
	return structpb.NewStruct(map[string]any{"candidates": candidates})
}

// numberText formats a value with four significant digits, or as an integer. It never rounds to 0.
func numberText(value float64) string {
	if value >= 1000 && value < 1e15 {
		return strconv.FormatFloat(value, 'f', 0, 64)
	}
	return strconv.FormatFloat(value, 'g', 4, 64)
}

func percentText(percent float64) string { return numberText(percent) + "%" }

// spanText formats a duration without its trailing zeros: 48h.
func spanText(d time.Duration) string {
	return strings.NewReplacer("h0m0s", "h", "m0s", "m").Replace(d.String())
}
