package resource

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"time"

	"golang.org/x/sync/errgroup"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/asctl/as/cmd/asctl/output"
	"github.com/asctl/as/internal/autoscaling"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

const (
	// overviewTimeout bounds the time by which overviews delay a list.
	overviewTimeout = 4 * time.Second
	// overviewReaders is the number of requests that are under way at a time.
	overviewReaders = 8
	// Traffic is averaged over trafficWindow, from points of trafficPeriod, as in the web console.
	trafficWindow = time.Minute
	trafficPeriod = 5 * time.Second

	unread     = "?"
	unmeasured = "-"
)

// Overview says what a group runs and what traffic it gets, as cells of a table. A cell is empty if it does not apply
// to the group, "-" if there are no samples, and "?" if it was not read.
type Overview struct {
	// Image is that of the version which the group launches. During a refresh it is a change: shop:1.4->1.5.
	Image     string
	Hostnames string
	// Requests and Errors are per second, and Latency is the 99th percentile.
	Requests, Errors, Latency string
}

// Overviews has overviews by the full name of the group.
type Overviews map[string]Overview

// Of returns the overview of a group. If it was not read, it has only what the group itself tells.
func (all Overviews) Of(g *pb.Group) Overview {
	if o, ok := all[g.Name]; ok {
		return o
	}
	o := Overview{Hostnames: firstHostname(g)}
	if g.LaunchConfiguration != nil {
		o.Image = unread
	}
	if len(g.Balancers) > 0 {
		o.Requests = unread
		o.Errors = unread
		o.Latency = unread
	}
	return o
}

// Columns returns the columns that follow those of Groups.
func (all Overviews) Columns() []output.Column {
	return []output.Column{
		imageColumn(func(g *pb.Group) string { return all.Of(g).Image }),
		output.ExtraCol("HOSTNAMES", func(g *pb.Group) string { return all.Of(g).Hostnames }),
		output.ExtraCol("REQ/S", func(g *pb.Group) string { return all.Of(g).Requests }),
		output.ExtraCol("ERR/S", func(g *pb.Group) string { return all.Of(g).Errors }),
		output.ExtraCol("P99", func(g *pb.Group) string { return all.Of(g).Latency }),
	}
}

// firstHostname returns a group's first host name, and the number of the others: shop.example.com,+2.
func firstHostname(g *pb.Group) string {
	var first string
	names := map[string]bool{}
	for _, b := range g.Balancers {
		for _, name := range b.Hostnames {
			if len(names) == 0 {
				first = name
			}
			names[name] = true
		}
	}
	if len(names) > 1 {
		return fmt.Sprintf("%s,+%d", first, len(names)-1)
	}
	return first
}

// ReadOverviews makes up to five requests for each group, so the caller must bound the groups. After an error it still
// returns what it has read. A stale read has no traffic, because only a leader answers queries of metrics.
func ReadOverviews(
	ctx context.Context, conn grpc.ClientConnInterface, groups []*pb.Group, c pb.Consistency, now time.Time,
) (Overviews, error) {
	ctx, cancel := context.WithTimeout(ctx, overviewTimeout)
	defer cancel()
	all := Overviews{}
	cells := make([]Overview, len(groups))
	var versions []version
	for _, g := range groups {
		versions = append(versions, currentVersions(g)...)
	}
	images, err := readImages(ctx, conn, versions, c)
	for i, g := range groups {
		cells[i] = all.Of(g)
		cells[i].Image = images.ofGroup(g)
	}
	if c != pb.Consistency_STALE {
		trafficErr := readEach(ctx, len(groups), func(ctx context.Context, i int) error {
			return cells[i].readTraffic(ctx, conn, groups[i], now)
		})
		err = errors.Join(err, trafficErr)
	}
	for i, g := range groups {
		all[g.Name] = cells[i]
	}
	return all, err
}

// readEach calls read with 0 to n-1, a few at a time. It stops at the first error, since a token that is denied or over
// its rate limit would be refused for the other groups, too.
func readEach(ctx context.Context, n int, read func(context.Context, int) error) error {
	readers, ctx := errgroup.WithContext(ctx)
	readers.SetLimit(overviewReaders)
	for i := range n {
		readers.Go(func() error {
			if ctx.Err() != nil {
				return ctx.Err()
			}
			err := read(ctx, i)
			if status.Code(err) == codes.NotFound { // deleted meanwhile
				return nil
			}
			return err
		})
	}
	return readers.Wait()
}

func (o *Overview) readTraffic(ctx context.Context, conn grpc.ClientConnInterface, g *pb.Group, now time.Time) error {
	if len(g.Balancers) == 0 {
		return nil
	}
	for _, figure := range []struct {
		metric string
		cell   *string
		format func(float64) string
	}{
		{autoscaling.MetricRequests, &o.Requests, rateCell},
		{autoscaling.MetricErrors, &o.Errors, rateCell},
		{autoscaling.MetricLatencyP99, &o.Latency, latencyCell},
	} {
		response, err := pb.NewMetricServiceClient(conn).QueryMetrics(ctx, &pb.QueryMetricsRequest{
			Parent: g.Name, Source: autoscaling.MetricSourceBalancer, Metric: figure.metric,
			StartTime: timestamppb.New(now.Add(-trafficWindow)), Period: durationpb.New(trafficPeriod),
		})
		if err != nil {
			return err
		}
		*figure.cell = unmeasured
		if mean, ok := meanOf(response.Points); ok {
			*figure.cell = figure.format(mean)
		}
	}
	return nil
}

// meanOf returns the mean of the samples that the points average, and whether there are any.
func meanOf(points []*pb.QueryMetricsResponse_Point) (float64, bool) {
	var sum, samples float64
	for _, p := range points {
		sum += p.GetValue() * float64(p.GetSamples())
		samples += float64(p.GetSamples())
	}
	return sum / max(samples, 1), samples > 0
}

// rateCell formats a rate with enough digits to show one error in a minute: 0.017, 4.2, 1250.
func rateCell(perSecond float64) string {
	if perSecond >= 10 {
		return strconv.FormatFloat(perSecond, 'f', 0, 64)
	}
	return strconv.FormatFloat(perSecond, 'g', 2, 64)
}

func latencyCell(seconds float64) string {
	latency := time.Duration(seconds * float64(time.Second))
	if latency < time.Millisecond {
		return "<1ms"
	}
	return output.Took(latency)
}
