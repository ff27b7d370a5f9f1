package v1

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/explain"
	"github.com/asctl/as/internal/explain/readiness"
	"github.com/asctl/as/internal/fsm"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// confirmTimeout bounds the wait for the engines. Docker delays an inspection while it cleans up after the container's exit.
const confirmTimeout = 2 * time.Second

// readiness gives the verdict. Without a demand it has only the doubts.
func (s decisionService) readiness(
	ctx context.Context, r fsm.Reader, g *autoscaling.Group, req *pb.ExplainGroupRequest, findings []explain.Finding, now autoscaling.Time,
) *pb.Readiness {
	if req.GetDemand() == pb.Readiness_DEMAND_UNSPECIFIED {
		doubts := append(s.readinessDoubts(ctx, r, g, g.Desired, now), explain.KeptDoubts(r, g)...)
		return &pb.Readiness{Doubts: convertAll(doubts, doubtMessage)}
	}
	q := readiness.Request{Demand: readiness.Demand(req.GetDemand()), IsApplied: req.GetApplied()} // the same numbers
	if start := req.GetGraceStartTime(); start != nil {
		q.GraceStart = min(now, autoscaling.Time(start.AsTime().UnixMicro()))
	}
	needed, growth := explain.NeededCapacity(r, g, req.GetSize(), now)
	doubts := slices.Concat(s.readinessDoubts(ctx, r, g, needed, now), s.sourceDoubts(ctx, r, g, req.GetRule()),
		explain.WorkerDoubts(r, g, s.lastAnswer), s.inheritedCheckDoubts(ctx, r, g),
		growth, explain.KeptDoubts(r, g), explain.FindingDoubts(findings))
	v := readiness.Judge(explain.ReadinessOf(r, g, needed, now), doubts, q, now)
	return &pb.Readiness{State: pb.Readiness_State(v.State), Usable: v.IsUsable, Doubts: convertAll(v.Doubts, doubtMessage)}
}

// inheritedCheckDoubts asks a worker that fails its image's health check. The next call reads an answer that comes too late.
func (s decisionService) inheritedCheckDoubts(ctx context.Context, r fsm.Reader, g *autoscaling.Group) []explain.Doubt {
	if s.busy == nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, confirmTimeout)
	defer cancel()
	return explain.InheritedCheckDoubts(r, g, func(i *autoscaling.Instance) autoscaling.BusyAnswer {
		s.busy.CheckBusy(ctx, []*autoscaling.Instance{i})
		return s.lastAnswer(i)
	})
}

// sourceDoubts polls the sources of the namespace that the rule reads. The rule's status may be a period old.
func (s decisionService) sourceDoubts(ctx context.Context, r fsm.Reader, g *autoscaling.Group, id string) []explain.Doubt {
	if id == "" {
		return nil
	}
	rule := r.Rule(g.UID, id)
	if rule == nil {
		return []explain.Doubt{readiness.RuleDoubt(id)}
	}
	if !rule.IsActive() || s.poll == nil {
		return nil
	}
	metric, _ := rule.Measures()
	for input := range metric.Reads() {
		source := r.MetricSource(g.Namespace, input.Source)
		if source == nil {
			continue
		}
		if _, _, err := s.poll(ctx, r, source, input.Query); err != nil {
			d := readiness.SourceDoubt(id, source.ID, err.Error())
			d.Since = max(rule.UpdateTime, source.UpdateTime)
			return []explain.Doubt{d}
		}
	}
	return nil
}

// readinessDoubts returns what the state and the instances' hosts have against the group.
func (s decisionService) readinessDoubts(
	ctx context.Context, r fsm.Reader, g *autoscaling.Group, needed int32, now autoscaling.Time,
) []explain.Doubt {
	if s.operations.IsWindingDown() {
		return []explain.Doubt{{Code: readiness.HostNeeded, Reason: "the node is ending, and deletes its groups"}}
	}
	doubts := slices.Concat(explain.ProviderDoubts(r, g, s.operations.Platform), explain.Doubts(r, g, needed, now, s.unpassed))
	ctx, cancel := context.WithTimeout(ctx, confirmTimeout)
	defer cancel()
	if i := explain.Unconfirmed(r, g, now); i != nil && len(doubts) == 0 && s.hasEnded != nil {
		if hasEnded, err := s.hasEnded(ctx, i); hasEnded || err != nil {
			return []explain.Doubt{{Code: readiness.Unproven}}
		}
	}
	if s.recheck == nil {
		return doubts
	}
	rechecks := explain.Rechecks(r, g, needed, now)
	var calls sync.WaitGroup
	for _, recheck := range rechecks {
		calls.Go(func() { recheck.IsAnswered = s.recheck(ctx, recheck) == nil })
	}
	calls.Wait()
	return append(doubts, explain.RecheckDoubts(r, g, needed, now, rechecks)...)
}
