package v1

import (
	"context"

	"google.golang.org/protobuf/types/known/emptypb"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/fsm"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

type ruleService struct {
	pb.UnimplementedRuleServiceServer
	children[autoscaling.Rule, *pb.Rule]
}

func newRuleService(a *api) ruleService {
	return ruleService{children: newChildren(a, ruleKind(a.operations))}
}

// reads adds the status. The response to a change has none: it is made on the writer, and the status is still that of the
// former settings.
func (s ruleService) reads(statusesWith func(*autoscaling.Rule) []autoscaling.RuleStatus) children[autoscaling.Rule, *pb.Rule] {
	reads := s.children
	reads.kind.message = func(r fsm.Reader, g *autoscaling.Group, rule *autoscaling.Rule) *pb.Rule {
		m := ruleMessage(r, g, rule)
		if !rule.IsContinuous() {
			return m
		}
		if status := rule.StatusIn(statusesWith(rule)); status != nil {
			m.Status = ruleStatusMessage(rule, *status)
		}
		return m
	}
	return reads
}

func ruleKind(o control.Operations) childKind[autoscaling.Rule, *pb.Rule] {
	return childKind[autoscaling.Rule, *pb.Rule]{
		find:    control.FindRule,
		all:     fsm.Reader.Rules,
		id:      func(r *autoscaling.Rule) string { return r.ID },
		message: ruleMessage,
		spec:    ruleSpec,
		fields:  ruleFields,
		read:    readRule,
		metric:  ruleMetric,
		create:  o.CreateRule,
		update:  o.UpdateRule,
		remove:  o.DeleteRule,
	}
}

func ruleMetric(r *autoscaling.Rule) *autoscaling.Metric {
	m, _ := r.Measures()
	return m
}

func (s ruleService) CreateRule(ctx context.Context, req *pb.CreateRuleRequest) (*pb.Rule, error) {
	m, err := s.createChild(ctx, req, req.GetRuleId(), req.GetRule())
	s.warn(ctx, m)
	return m, err
}

func (s ruleService) GetRule(ctx context.Context, req *pb.GetRuleRequest) (*pb.Rule, error) {
	own := func(rule *autoscaling.Rule) []autoscaling.RuleStatus { return s.ruleStatuses(rule.Group, rule.ID) }
	return s.reads(own).getChild(ctx, req)
}

func (s ruleService) ListRules(ctx context.Context, req *pb.ListRulesRequest) (*pb.ListRulesResponse, error) {
	statuses := map[autoscaling.UID][]autoscaling.RuleStatus{}
	ofGroup := func(rule *autoscaling.Rule) []autoscaling.RuleStatus {
		if _, isRead := statuses[rule.Group]; !isRead {
			statuses[rule.Group] = s.ruleStatuses(rule.Group)
		}
		return statuses[rule.Group]
	}
	page, err := s.reads(ofGroup).listChildren(ctx, req)
	return &pb.ListRulesResponse{Rules: page.Rows, NextPageToken: page.Next, TotalSize: page.Total}, err
}

func (s ruleService) UpdateRule(ctx context.Context, req *pb.UpdateRuleRequest) (*pb.Rule, error) {
	m, err := s.updateChild(ctx, req, req.GetRule())
	s.warn(ctx, m)
	return m, err
}

func (s ruleService) DeleteRule(ctx context.Context, req *pb.DeleteRuleRequest) (*emptypb.Empty, error) {
	return s.deleteChild(ctx, req)
}

func (s ruleService) ResetRule(ctx context.Context, req *pb.ResetRuleRequest) (*pb.Rule, error) {
	name := childName(req.GetName())
	return change(ctx, s.api, req, s.operations.ResetRule, control.ChildRequest{Name: name}, s.answer(groupOf(name)))
}

func (s ruleService) ExecuteRule(ctx context.Context, req *pb.ExecuteRuleRequest) (*pb.Activity, error) {
	return startActivity(ctx, s.api, req, s.operations.ExecuteRule, control.ExecuteRuleRequest{
		Caller: caller(ctx, req), ARI: req.GetAri(), Name: childName(req.GetName()),
		Trigger: autoscaling.TriggerCustom, HonorCooldown: req.GetHonorCooldown(),
		MetricValue: req.MetricValue, BreachThreshold: req.BreachThreshold,
	})
}

// ruleMessage shows a rule of the group.
func ruleMessage(r fsm.Reader, g *autoscaling.Group, rule *autoscaling.Rule) *pb.Rule {
	m := ruleSpec(rule)
	m.Name = autoscaling.RuleResource(g.Namespace, g.ID, rule.ID)
	m.Ari = autoscaling.RuleARI(r.ClusterName(), g.Namespace, g.ID, rule.ID)
	m.Uid = string(rule.UID)
	m.CreateTime, m.UpdateTime = timestamp(rule.CreateTime), timestamp(rule.UpdateTime)
	m.Etag = rule.Etag()
	return m
}
