package command

import (
	"context"
	"errors"
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/asctl/as/cmd/asctl/output"
	"github.com/asctl/as/cmd/asctl/resource"
	"github.com/asctl/as/internal/sys/units"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

func metricVerbs() []verb { return []verb{putMetricsVerb(), queryMetricsVerb()} }

func putMetricsVerb() verb {
	at, instance := "", ""
	return verb{
		name: "put", short: "Add samples of metrics, for alarm tasks with the source push",
		examples: []string{"metric put web requests=120.5 errors=0"},
		method:   "PutMetrics",
		args:     []argument{nameIn("parent", resource.Groups), {label: "METRIC=VALUE", many: true, read: readSamples}},
		setup: func(c *call) {
			c.command.Flags().StringVar(&at, "time", "", "`time` of the samples (default: now)")
			c.command.Flags().StringVar(&instance, "instance", "",
				"`instance` that the samples are about (default: the group as a whole)")
		},
		check: func(c *call) error {
			var taken *timestamppb.Timestamp
			if at != "" {
				var err error
				if taken, err = resource.ParseTime(at); err != nil {
					return fmt.Errorf("--time: %w", err)
				}
			}
			for _, sample := range c.request.(*pb.PutMetricsRequest).Samples {
				sample.Time, sample.Instance = taken, instance
			}
			return nil
		},
		show: func(_ context.Context, c *call, m proto.Message) error {
			if c.AsDocument() {
				return c.Printer().One(m, nil)
			}
			accepted := m.(*pb.PutMetricsResponse).GetAccepted()
			noun := "samples"
			if accepted == 1 {
				noun = "sample"
			}
			c.Done("group", c.request.(*pb.PutMetricsRequest).Parent, fmt.Sprintf("accepted %d %s", accepted, noun))
			return nil
		},
	}
}

func readSamples(c *call, words []string) error {
	r := c.request.(*pb.PutMetricsRequest)
	for _, word := range words {
		metric, text, _ := strings.Cut(word, "=")
		value, err := strconv.ParseFloat(text, 64)
		if metric == "" || err != nil || math.IsInf(value, 0) || math.IsNaN(value) {
			return fmt.Errorf("%q is not a sample: expected METRIC=NUMBER", word)
		}
		r.Samples = append(r.Samples, &pb.Sample{Metric: metric, Value: value})
	}
	return nil
}

func queryMetricsVerb() verb {
	var since time.Duration
	metric := valueIn("METRIC", resource.Field{Path: "metric"})
	metric.optional = true
	return verb{
		name: "query", short: "Show the points of a metric, the oldest first",
		long: "A terminal shows a plot, or the points with -o table. -o csv writes a file for simulate --trace.",
		examples: []string{
			"metric query web cpu_utilization --source provider --since 10m",
			"metric query web in_service --source group --since 168h --period 5m",
			"metric query web cpu/recommendation --source rule",
			"metric query web requests --source balancer --since 1d -o csv",
			"metric query web --formula 'errors / requests' --input errors=balancer:errors --input requests=balancer:requests",
		},
		method: "QueryMetrics",
		args:   []argument{nameIn("parent", resource.Groups), metric},
		flags: []resource.Field{
			{Flag: "source", Path: "source",
				Usage: "metric `source`: provider, balancer, group, rule, push (the default) or one that the servers configure"},
			resource.FormulaField("formula"),
			resource.InputField("inputs"),
			{Flag: "statistic", Path: "statistic", Usage: "statistic that makes a point of a period's samples (default AVERAGE)"},
			{Flag: "period", Path: "period", Usage: "time that each point covers (default 60s)"},
			{Flag: "start", Path: "start_time", Usage: "time of the first point (default: an hour before the last)"},
			{Flag: "end", Path: "end_time", Usage: "time of the last point (default: now)"},
		},
		setup: func(c *call) {
			c.command.Flags().DurationVar(&since, "since", 0, "age of the first point, instead of --start")
			units.AcceptDays(c.command.Flags().Lookup("since"))
			c.command.Annotations = map[string]string{ownFormats: traceFormat}
		},
		check: func(c *call) error {
			if r := c.request.(*pb.QueryMetricsRequest); r.Metric == "" && r.Formula == "" {
				return errors.New("missing METRIC or --formula")
			}
			if since > 0 {
				c.request.(*pb.QueryMetricsRequest).StartTime = timestamppb.New(c.Now().Add(-since))
			}
			return nil
		},
		show: func(_ context.Context, c *call, m proto.Message) error {
			points := resource.ItemsIn(m)
			if r := c.request.(*pb.QueryMetricsRequest); len(points) == 0 && r.Source == "provider" {
				c.Note("no samples in this time: instances count once they are in service and warm")
			} else if len(points) == 0 {
				c.Note("no samples in this time")
			}
			if c.Flags.Format == traceFormat {
				return writeTrace(c, m.(*pb.QueryMetricsResponse).Points)
			}
			if len(points) > 1 && showsPlots(c) {
				return plotPoints(c, m.(*pb.QueryMetricsResponse).Points)
			}
			return c.Printer().List(m, points, pointColumns)
		},
	}
}

var pointColumns = []output.Column{
	output.Col("TIME", func(p *pb.QueryMetricsResponse_Point) string { return output.Time(p.Time) }),
	output.Col("VALUE", func(p *pb.QueryMetricsResponse_Point) string {
		if p.Value == nil {
			return ""
		}
		return strconv.FormatFloat(math.Round(*p.Value*1e4)/1e4, 'f', -1, 64)
	}),
	output.Col("SAMPLES", func(p *pb.QueryMetricsResponse_Point) string {
		if p.Samples == nil {
			return ""
		}
		return strconv.Itoa(int(*p.Samples))
	}),
}
