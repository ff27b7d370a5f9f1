package v1

import (
	"cmp"
	"context"
	"encoding/base64"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/rpc"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// This file serves QueryCosts: what the machines of each group have cost, in one row for each currency and period. A period is a
// day or a month in UTC. The range is widened to whole days, and by default is the current month. A page ends only between two
// groups, so its token is the path of the next group.

// fullCostPage is the number of rows after which a page takes no further group.
const fullCostPage = 10_000

type costService struct {
	pb.UnimplementedCostServiceServer
	*api
}

func (s costService) QueryCosts(ctx context.Context, req *pb.QueryCostsRequest) (*pb.QueryCostsResponse, error) {
	v, err := s.server.View(ctx, pb.Consistency_LINEARIZABLE)
	if err != nil {
		return nil, err
	}
	prefix, err := listedNamespace(v.Reader, req.GetParent())
	if err != nil {
		return nil, err
	}
	if prefix != "" {
		prefix += "/" + req.GetGroup()
	}
	first, err := base64.RawURLEncoding.DecodeString(req.GetPageToken())
	if err != nil {
		return nil, autoscaling.FieldErrorf("page_token", "is not the next_page_token of a response")
	}
	now := s.node.Now()
	bounds, err := costPeriods(ctx, req, now)
	if err != nil {
		return nil, err
	}
	response := &pb.QueryCostsResponse{}
	var previous autoscaling.GroupPath
	for days := range v.CostDays(prefix, autoscaling.GroupPath(first)) {
		group := days[0].Group
		namespace, id := group.Split()
		if cmp.Or(req.GetGroup(), id) != id || !rpc.CallOf(ctx).Sees(autoscaling.GroupResource(namespace, id)) {
			continue
		}
		if len(response.Costs) >= fullCostPage && group != previous {
			response.NextPageToken = base64.RawURLEncoding.EncodeToString([]byte(group))
			break
		}
		response.Costs = append(response.Costs, costRows(v.Reader, days, bounds, now)...)
		previous = group
	}
	return response, nil
}

// costPeriods returns the start of each period of a query, and then the end of the last one.
func costPeriods(ctx context.Context, req *pb.QueryCostsRequest, now autoscaling.Time) (bounds []autoscaling.Time, _ error) {
	const day = autoscaling.CostDayLength
	end := now + 1
	if req.GetEndTime() != nil {
		end = autoscaling.TimeOf(req.GetEndTime().AsTime())
	}
	start := monthStart(min(end-1, now), 0)
	if req.GetStartTime() != nil {
		start = autoscaling.TimeOf(req.GetStartTime().AsTime())
	}
	if start >= end {
		return nil, autoscaling.FieldErrorf("start_time", "must be before end_time, which is now by default")
	}
	oldest := now.Add(-autoscaling.CostRetention).Truncate(day)
	if start < oldest && req.GetPageToken() == "" {
		rpc.Warn(ctx, "costs are kept for 400 days: those before "+oldest.Std().Format(time.DateOnly)+" are left out")
	}
	end = min(end-1, now).Truncate(day).Add(day)
	for at := max(start, oldest).Truncate(day); at < end; {
		bounds = append(bounds, at)
		if req.GetPeriod() == pb.QueryCostsRequest_DAY {
			at = at.Add(day)
		} else {
			at = monthStart(at, 1)
		}
	}
	return append(bounds, end), nil
}

// monthStart returns the start of the month that is a number of months after that of t.
func monthStart(t autoscaling.Time, after time.Month) autoscaling.Time {
	year, month, _ := t.Std().Date()
	return autoscaling.TimeOf(time.Date(year, month+after, 1, 0, 0, 0, 0, time.UTC))
}

// costRows returns a row for each period in which a group had costs. All days are of one group and one currency. If a provider
// bills in whole units of time, such as hours, the current period also includes the rest of each unit that a machine has begun.
func costRows(r fsm.Reader, days []*autoscaling.CostDay, bounds []autoscaling.Time, now autoscaling.Time) (rows []*pb.PeriodCost) {
	namespace, id := days[0].Group.Split()
	name := autoscaling.GroupResource(namespace, id)
	currency := days[0].Currency
	g := r.GroupByID(namespace, id)
	for n, end := range bounds[1:] {
		cost := autoscaling.CostBetween(days, bounds[n], min(end, now))
		if end > now && g != nil {
			cost = cost.Plus(r.Prepaid(g.UID, currency, now))
		}
		cost = autoscaling.Cost{Hours: roundCost(cost.Hours), UnpricedHours: roundCost(cost.UnpricedHours), Amount: roundCost(cost.Amount)}
		if cost == (autoscaling.Cost{}) {
			continue
		}
		row := &pb.PeriodCost{
			Group: name, StartTime: timestamp(bounds[n]), Currency: currency,
			InstanceHours: cost.Hours, UnpricedHours: cost.UnpricedHours,
		}
		if cost.Amount > 0 {
			row.Amount = new(cost.Amount)
		}
		rows = append(rows, row)
	}
	return rows
}
