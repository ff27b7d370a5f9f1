package command

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"
	"time"

	"github.com/asctl/as/cmd/asctl/output"
	"github.com/asctl/as/cmd/asctl/plot"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// showsPlots reports whether a person reads the output and has not asked for a table or a document.
func showsPlots(c *call) bool {
	return c.OutTerminal && c.Flags.Format == output.Table && !c.Flags.FormatGiven && !c.Flags.NoHeaders
}

func plotOptions(c *call, start time.Time, step time.Duration) plot.Options {
	return plot.Options{Start: start, Step: step, Width: c.Width(), Color: c.InColor(c.OutTerminal)}
}

// maxPlotted is more than the points of any query.
const maxPlotted = 20_000

// plotPoints plots the points of a metric query, oldest first. Periods without a point are gaps.
func plotPoints(c *call, points []*pb.QueryMetricsResponse_Point) error {
	request := c.request.(*pb.QueryMetricsRequest)
	step := cmp.Or(request.GetPeriod().AsDuration().Truncate(time.Second), time.Minute)
	start := points[0].GetTime().AsTime()
	var values, known []float64
	for _, p := range points {
		at := min(int(p.GetTime().AsTime().Sub(start)/step), maxPlotted)
		for len(values) < at {
			values = append(values, math.NaN())
		}
		values, known = append(values, p.GetValue()), append(known, p.GetValue())
	}
	text := plot.Terminal(plotOptions(c, start, step), plot.Series{Name: cmp.Or(request.Metric, "formula"), Values: values})
	_, err := fmt.Fprintf(c.Out, "%s\n%d points: lowest %s, highest %s, last %s\n",
		text, len(known), rounded(slices.Min(known)), rounded(slices.Max(known)), rounded(known[len(known)-1]))
	return err
}

// rounded formats a value with at most four decimals, or with four digits if it is below 1.
func rounded(v float64) string {
	if math.Abs(v) < 1 {
		return strconv.FormatFloat(v, 'g', 4, 64)
	}
	return strconv.FormatFloat(math.Round(v*1e4)/1e4, 'f', -1, 64)
}
