package v1

import (
	"cmp"
	"context"
	"fmt"
	"hash/fnv"
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/explain"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/rpc"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

type decisionService struct {
	pb.UnimplementedDecisionServiceServer
	*api
	shortages   explain.Shortages
	missingKeys func(namespace string, m autoscaling.Metric) []string
	objection   func(fsm.Reader, *autoscaling.Group) note.Note
	recheck     func(context.Context, *explain.Recheck) error
	unpassed    explain.UnpassedChecks
	poll        func(context.Context, fsm.Reader, *autoscaling.MetricSource, string) (float64, []string, error)
	// isImageMissing may be nil.
	isImageMissing func(*autoscaling.PushedImage) bool
}

func (s decisionService) ExplainGroup(ctx context.Context, req *pb.ExplainGroupRequest) (*pb.Explanation, error) {
	v, err := s.server.View(ctx, req.GetConsistency())
	if err != nil {
		return nil, err
	}
	g, err := control.FindGroup(v.Reader, groupName(req.GetName()))
	if err != nil {
		return nil, err
	}
	now := s.node.Now()
	statuses := s.ruleStatuses(g.UID)
	e := explain.Group(v.Reader, g, now, statuses...)
	findings := s.groupFindings(ctx, v.Reader, g, now)
	for n := range findings {
		findings[n].HideGroups(rpc.CallOf(ctx).Sees)
	}
	e.AddFindings(g, findings)
	e.AddDoubts(explain.ProviderDoubts(v.Reader, g, s.operations.Platform))
	if g.AnyBusyCheck() != nil || v.Counts(g.UID).Usage.Finishing > 0 {
		e.AddBusy(v.Instances(g.UID), s.lastAnswer, now)
	}
	if s.missingKeys != nil {
		e.AddMissingKeys(v.Reader, g, statuses, s.missingKeys)
	}
	if s.objection != nil {
		e.AddObjection(g, s.objection(v.Reader, g))
	}
	e.HideGroups(rpc.CallOf(ctx).Sees)
	m := explanationMessage(e, now)
	m.Readiness = s.readiness(ctx, v.Reader, g, req, findings, now)
	return s.redactExplanation(v.Reader, g.Namespace, m), nil
}

func (s decisionService) ExplainInstance(ctx context.Context, req *pb.ExplainInstanceRequest) (*pb.Explanation, error) {
	v, err := s.server.View(ctx, req.GetConsistency())
	if err != nil {
		return nil, err
	}
	g, i, err := control.FindInstance(v.Reader, childName(req.GetName()))
	if err != nil {
		return nil, err
	}
	now := s.node.Now()
	e := explain.Instance(v.Reader, i, now)
	e.AddBusy(slices.Values([]*autoscaling.Instance{i}), s.lastAnswer, now)
	e.HideGroups(rpc.CallOf(ctx).Sees)
	return s.redactExplanation(v.Reader, g.Namespace, explanationMessage(e, now)), nil
}

func (s decisionService) ListFindings(
	ctx context.Context, req *pb.ListFindingsRequest,
) (*pb.ListFindingsResponse, error) {
	v, err := s.server.View(ctx, req.GetConsistency())
	if err != nil {
		return nil, err
	}
	var all []explain.Finding
	call := rpc.CallOf(ctx)
	if req.GetGroup() == "" {
		namespace, err := listedNamespace(v.Reader, req.GetParent())
		if err != nil {
			return nil, err
		}
		reader := audience{
			namespace: namespace, sees: call.Sees, listsTokens: call.May(pb.Permission_ADMINISTER, ""),
			watcher: &explain.Watcher{},
		}
		found := s.findings(v, reader, s.node.Now())
		all = slices.Concat(found.Stored, found.Observed, s.held.findings(ctx, v, namespace))
	} else {
		g, err := control.FindGroup(v.Reader, control.GroupName{Namespace: namespaceOf(req.GetParent()), ID: req.GetGroup()})
		if err != nil {
			return nil, err
		}
		all = s.groupFindings(ctx, v.Reader, g, s.node.Now())
	}
	// Findings of the cluster are in the lists of all namespaces.
	all = slices.DeleteFunc(all, func(f explain.Finding) bool { return !call.Sees(cmp.Or(f.Group, f.Resource)) })
	for n := range all {
		all[n].HideGroups(call.Sees)
	}
	page, err := rpc.List(req, rpc.Lister[explain.Finding, *pb.Finding]{
		Records: rpc.SortedByKey(slices.Values(all), findingKey), Key: findingKey, Message: findingMessage,
	})
	return &pb.ListFindingsResponse{Findings: page.Rows, NextPageToken: page.Next, TotalSize: page.Total}, err
}

// findingKey puts the most severe findings first. It is part of page tokens, which are
// short: of the problem's text it has only enough to tell it from others.
func findingKey(f explain.Finding) rpc.Key {
	h := fnv.New64a()
	_, _ = h.Write([]byte(f.Problem)) // never fails
	return rpc.Key{
		Number: uint64(explain.Error - f.Severity),
		Text:   fmt.Sprintf("%s %s %.60s %016x", f.Resource, f.Kind, f.Problem, h.Sum64()),
	}
}
