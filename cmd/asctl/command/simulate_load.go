package command

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"net/url"
	"os"
	"strings"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/asctl/as/cmd/asctl/app"
	"github.com/asctl/as/cmd/asctl/output"
	"github.com/asctl/as/cmd/asctl/resource"
	"github.com/asctl/as/cmd/asctl/trace"
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/simulate"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// recordedLoad is a trace with its origin.
type recordedLoad struct {
	simulate.Trace
	name, unit string
	// actual says what the live group did under this load; "" for other sources.
	actual string
}

// percentInGaps returns the share of the time that is next to a row without a load.
func (l recordedLoad) percentInGaps() float64 {
	var inGaps autoscaling.Time
	for i := 1; i < len(l.Times); i++ {
		if math.IsNaN(l.Loads[i-1] + l.Loads[i]) {
			inGaps += l.Times[i] - l.Times[i-1]
		}
	}
	return 100 * float64(inGaps) / float64(l.Times[len(l.Times)-1]-l.Times[0])
}

func (s *simulation) readLoad(ctx context.Context, c *call) (recordedLoad, error) {
	switch {
	case s.group != "":
		return s.readGroup(ctx, c)
	case s.prometheus != "":
		return s.readPrometheus(ctx, c)
	}
	return s.readFile(c)
}

func (s *simulation) readFile(c *call) (load recordedLoad, err error) {
	in, name, err := s.openTable(c, s.traceFile)
	if err != nil {
		return load, err
	}
	defer in.Close()
	load.name = name
	load.Trace, load.unit, err = trace.Read(name, in, s.reading)
	return load, err
}

// openTable opens a file, or standard input for -, and makes the reader's warnings name it.
func (s *simulation) openTable(c *call, file string) (in io.ReadCloser, name string, err error) {
	s.reading.Warn = func(warning string) { c.Note("warning: %s: %s", name, warning) }
	if file == "-" {
		return io.NopCloser(c.In), "stdin", nil
	}
	in, err = os.Open(c.Path(file))
	return in, file, app.FileError(file, err)
}

// prometheusTimeout is longer than that of other requests: a range of days takes a while.
const prometheusTimeout = 2 * time.Minute

func (s *simulation) readPrometheus(ctx context.Context, c *call) (recordedLoad, error) {
	t, err := trace.Query{
		URL: s.prometheus, Expression: s.query, End: c.Now(), Since: s.since, Timeout: cmp.Or(c.Flags.Timeout, prometheusTimeout),
	}.Read(ctx)
	if _, unreachable := errors.AsType[*url.Error](err); unreachable && ctx.Err() == nil {
		err = app.Exit{Code: app.ExitUnavailable, Err: err}
	}
	return recordedLoad{Trace: t, name: s.query}, err
}

// readGroup takes the load that a rule of the live group has seen. It also sets the launch time.
func (s *simulation) readGroup(ctx context.Context, c *call) (load recordedLoad, _ error) {
	if s.since > autoscaling.HistoryRetention {
		return load, app.Usagef("--since: the history of a group has %d days; use --prometheus or --trace for more",
			autoscaling.HistoryRetention/(24*time.Hour))
	}
	group, err := c.FullName(resource.Groups, s.group)
	if err != nil {
		return load, app.Usagef("--group: %w", err)
	}
	rule, err := s.measuringRule(ctx, c, group)
	if err != nil {
		return load, err
	}
	if own := rule.GetStatus().GetLaunchTime(); own != nil && !c.command.Flags().Changed("launch-time") {
		s.model.LaunchTime = own.AsDuration()
	}
	period := autoscaling.Slot
	if s.since <= autoscaling.MinutesKept {
		period = time.Minute
	}
	end := c.Now().Truncate(period)
	query := func(source, metric string) ([]*pb.QueryMetricsResponse_Point, error) {
		m, err := c.Call(ctx, "QueryMetrics", &pb.QueryMetricsRequest{
			Parent: group, Source: source, Metric: metric, Period: durationpb.New(period),
			StartTime: timestamppb.New(end.Add(-s.since).Truncate(period)), EndTime: timestamppb.New(end),
		})
		response, _ := m.(*pb.QueryMetricsResponse)
		return response.GetPoints(), err
	}
	points, err := query("rule", output.Last(rule.Name)+"/load")
	if err != nil {
		return load, err
	}
	load.name = "rule " + resource.ShortName(rule.Name)
	if len(points) < 2 {
		return load, fmt.Errorf("%s has recorded too little load in this time: try again in ten minutes", load.name)
	}
	for _, p := range points {
		trace.Append(&load.Trace, p.GetTime().AsTime(), p.GetValue(), period)
	}
	sizes, err := query("group", "in_service")
	load.actual = actualHours(sizes, load.Times[0].Add(s.model.Skip), load.Times[len(load.Times)-1], period)
	return load, err
}

// measuringRule returns the rule that --rule names, or the only enabled one with a metric.
func (s *simulation) measuringRule(ctx context.Context, c *call, group string) (*pb.Rule, error) {
	conn, err := c.Connect()
	if err != nil {
		return nil, err
	}
	_, all, err := resource.Rules.List(ctx, conn, resource.Query{Parent: group}, 0)
	if err != nil {
		return nil, err
	}
	var found *pb.Rule
	var ids []string
	for _, m := range all {
		r := m.(*pb.Rule)
		wanted := output.Last(r.Name) == s.rule || s.rule == "" && (r.Enabled == nil || *r.Enabled)
		recordsLoad := r.GetTargetTracking() != nil || r.GetLoad() != nil || r.GetLatency() != nil
		if wanted && recordsLoad {
			found, ids = r, append(ids, output.Last(r.Name))
		}
	}
	switch {
	case len(ids) > 1:
		return nil, app.Usagef("group %s has several rules that record load: choose one of %s with --rule", s.group, strings.Join(ids, ", "))
	case found != nil:
		return found, nil
	case s.rule != "":
		return nil, app.Exit{Code: app.ExitNotFound, Err: fmt.Errorf("group %s has no targetTracking or load rule %s", s.group, s.rule)}
	}
	return nil, app.Exit{Code: app.ExitConflict, Err: fmt.Errorf(
		"group %s records no load: give it a targetTracking or load rule; one with mode OBSERVE changes nothing", s.group)}
}

// actualHours describes the instances that a group had in service between two times.
func actualHours(sizes []*pb.QueryMetricsResponse_Point, from, to autoscaling.Time, period time.Duration) string {
	hours := 0.0
	for _, p := range sizes {
		if at := autoscaling.TimeOf(p.GetTime().AsTime()); at >= from && at < to {
			hours += p.GetValue() * period.Hours()
		}
	}
	if hours == 0 {
		return ""
	}
	return fmt.Sprintf("The live group had %.1f instance-hours in service in the time that is scored.", hours)
}
