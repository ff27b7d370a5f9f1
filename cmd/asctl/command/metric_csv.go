package command

import (
	"bufio"
	"cmp"
	"fmt"
	"math"
	"strconv"
	"time"

	"github.com/asctl/as/cmd/asctl/trace"
	"github.com/asctl/as/internal/simulate"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// traceFormat is the output format of "metric query" that "simulate --trace" reads.
const traceFormat = "csv"

// writeTrace writes the points unrounded. A row without a value marks where periods have no samples, or a simulation would
// interpolate across them.
func writeTrace(c *call, points []*pb.QueryMetricsResponse_Point) error {
	period := cmp.Or(c.request.(*pb.QueryMetricsRequest).GetPeriod().AsDuration(), time.Minute)
	var rows simulate.Trace
	for _, p := range points {
		if p.Value != nil {
			trace.Append(&rows, p.GetTime().AsTime(), p.GetValue(), period)
		}
	}
	out := bufio.NewWriter(c.Out)
	if !c.Flags.NoHeaders {
		fmt.Fprintln(out, "time,value")
	}
	for i, load := range rows.Loads {
		value := ""
		if !math.IsNaN(load) {
			value = strconv.FormatFloat(load, 'f', -1, 64)
		}
		fmt.Fprintf(out, "%s,%s\n", rows.Times[i].Std().UTC().Format(time.RFC3339), value)
	}
	return out.Flush()
}
