package v1

import (
	"context"
	"fmt"
	"reflect"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/metrics"
	"github.com/asctl/as/internal/rpc"
	"github.com/asctl/as/internal/rpc/convert"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// QueryMetrics can evaluate a formula, such as "queue / workers", so that a user can try it before a rule or an alarm uses it.
// Its variables are its inputs: series of this group or of another, which the caller must be allowed to view. Each input is
// queried by itself, and the formula has a point for each period in which all inputs have one and the result is finite.

// checkSeesInputs refuses a new or changed metric that names a group which the caller may not view. was is the metric before the
// change. Both may be nil.
func checkSeesInputs(ctx context.Context, m, was *autoscaling.Metric) error {
	if reflect.DeepEqual(m, was) {
		return nil
	}
	for input := range m.Reads() {
		if input.Group == "" {
			continue
		}
		if err := rpc.CallOf(ctx).CheckSeesGroup(input.Group); err != nil {
			return err
		}
	}
	return nil
}

// formulaOf returns the checked formula of a query.
func (s metricService) formulaOf(ctx context.Context, r fsm.Reader, g *autoscaling.Group, req *pb.QueryMetricsRequest,
) (autoscaling.Metric, error) {
	m := convert.Metric(&pb.Metric{
		Formula: req.GetFormula(), Inputs: req.GetInputs(), Source: req.GetSource(), Name: req.GetMetric(), Statistic: req.GetStatistic(),
	})
	err := autoscaling.ValidateFormula(m)
	if err == nil {
		err = s.operations.CheckMetricSources(r, g, m)
	}
	if err != nil {
		return m, autoscaling.Relocate("metric.", "", err)
	}
	return m, checkSeesInputs(ctx, &m, nil)
}

// formulaPoints returns the result of a query's formula for each period in which it has one.
func (s metricService) formulaPoints(ctx context.Context, v fsm.View, g *autoscaling.Group, req *pb.QueryMetricsRequest, q metrics.Query,
) (points []metrics.Point, _ error) {
	m, err := s.formulaOf(ctx, v.Reader, g, req)
	if err != nil {
		return nil, err
	}
	f, err := m.Compile(nil)
	if err != nil {
		return nil, err
	}
	// Inputs are matched by the times of their points. Stored samples may be rounded to whole minutes, while the points of a
	// group's sizes begin at q.From, so that has to be a whole minute too.
	if q.Period >= time.Minute {
		q.From = autoscaling.TimeOf(q.From.Std().Truncate(time.Minute))
	}
	values := map[autoscaling.Time][]float64{}
	fewest := map[autoscaling.Time]int32{}
	var ofInput []metrics.Point
	for n, input := range m.Inputs {
		if ofInput, err = s.inputPoints(ctx, v, g, input, q, req.GetEndTime() == nil); err != nil {
			return nil, err
		}
		for _, p := range ofInput {
			if len(values[p.Time]) != n { // an earlier input lacks the period
				continue
			}
			values[p.Time] = append(values[p.Time], p.Value)
			if n == 0 || p.Samples < fewest[p.Time] {
				fewest[p.Time] = p.Samples
			}
		}
	}
	for _, p := range ofInput {
		if len(values[p.Time]) < len(m.Inputs) {
			continue
		}
		if result, isFinite := f.Evaluate(values[p.Time]); isFinite {
			points = append(points, metrics.Point{Time: p.Time, Value: result, Samples: fewest[p.Time]})
		}
	}
	return points, nil
}

// inputPoints returns the points of one input, and warns if it has none. A formula that is only being tried out may have no
// stored samples. So if the query ends now, the metric source is polled once, provided that the caller may edit that source, as
// TestMetricSource requires.
func (s metricService) inputPoints(
	ctx context.Context, v fsm.View, g *autoscaling.Group, input autoscaling.MetricInput, q metrics.Query, endsNow bool,
) ([]metrics.Point, error) {
	owner := assess.InputGroup(v.Reader, g, input)
	if owner == nil {
		return nil, autoscaling.FieldErrorf("inputs["+input.ID+"].group", "group %s does not exist", input.Group)
	}
	q.Source = input.Source
	q.Metric = input.Metric().Series()
	q.Statistic = input.Statistic
	points, err := s.points(v, owner, q)
	if err != nil || len(points) > 0 {
		return points, err
	}
	source := v.MetricSource(g.Namespace, input.Source)
	mayTest := rpc.CallOf(ctx).May(pb.Permission_EDIT, autoscaling.MetricSourceResource(g.Namespace, input.Source))
	if source == nil || s.poll == nil || !endsNow || !mayTest {
		rpc.Warn(ctx, fmt.Sprintf("input %s has no samples in this time", input.ID))
		return nil, nil
	}
	value, _, err := s.poll(ctx, v.Reader, source, input.Query)
	if err != nil {
		rpc.Warn(ctx, fmt.Sprintf("input %s: metric source %s fails: %v", input.ID, source.ID, err))
		return nil, nil
	}
	return []metrics.Point{{Time: newestPeriod(q), Value: value, Samples: 1}}, nil
}

// newestPeriod returns the start of a query's last period. Periods start at whole seconds.
func newestPeriod(q metrics.Query) autoscaling.Time {
	from := q.From.Std().Truncate(time.Second)
	span := q.To.Std().Truncate(time.Second).Sub(from) - time.Second
	return autoscaling.TimeOf(from.Add(span.Truncate(q.Period.Truncate(time.Second))))
}
