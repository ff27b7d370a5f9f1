package main

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"

	"google.golang.org/protobuf/types/known/fieldmaskpb"

	pb "github.com/asctl/as/proto/autoscaling/v1"
)

const (
	formulasGoal = "FORMULAS"
	// formulasBar is the most that a formula of three inputs may cost, in CPU times of a plain metric.
	formulasBar = 3.5
)

// measureFormulas compares the leader's CPU time for load rules that read one polled series with that for formulas over
// three. It runs only if it is named.
func measureFormulas(ctx context.Context, o options, dir string, r *report) error {
	if !o.only[formulasGoal] {
		return nil
	}
	t, err := openTestbed(ctx, o, dir)
	if err != nil {
		return err
	}
	defer t.close()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, `{"n":0}`) }))
	defer server.Close()
	groups, window := o.size(idleGroups), o.window(idleWindow)
	if err := createGroups(ctx, t.conns[0], groups, simGroup(10)); err != nil {
		return err
	}
	inputs := map[string]*pb.Metric_Input{}
	for _, id := range []string{"db", "jobs", "workers"} {
		inputs[id] = &pb.Metric_Input{Source: id}
		source := &pb.MetricSource{External: true, Kind: &pb.MetricSource_HttpJson{HttpJson: &pb.HttpJsonSource{Url: server.URL, Jq: ".n"}}}
		request := &pb.CreateMetricSourceRequest{Parent: parent, MetricSourceId: id, MetricSource: source}
		if _, err := pb.NewMetricSourceServiceClient(t.conns[0]).CreateMetricSource(ctx, request); err != nil {
			return err
		}
	}

	rules := pb.NewRuleServiceClient(t.conns[0])
	phases := []func(group int) error{
		func(int) error { return nil },
		func(n int) error {
			rule := loadRuleOn(n, &pb.Metric{Source: "jobs"})
			_, err := rules.CreateRule(ctx, &pb.CreateRuleRequest{Parent: fmt.Sprint(parent, "/groups/g", n), RuleId: "load", Rule: rule})
			return err
		},
		func(n int) error {
			formula := fmt.Sprintf("db > %d ? min(jobs, workers * 20) : jobs", n) // no two rules share a compiled one
			rule := loadRuleOn(n, &pb.Metric{Formula: formula, Inputs: inputs})
			_, err := rules.UpdateRule(ctx, &pb.UpdateRuleRequest{Rule: rule, UpdateMask: &fieldmaskpb.FieldMask{Paths: []string{"load.metric"}}})
			return err
		},
	}
	var cpu []float64 // in each phase
	for _, change := range phases {
		if err := concurrently(groups, change); err != nil {
			return err
		}
		used := watchIdle(ctx, t.leader, window)
		if used.err != nil {
			return used.err
		}
		if err := checkNoRuleIsBlind(ctx, rules); err != nil {
			return err
		}
		cpu = append(cpu, 100*used.cpu)
	}
	return reportFormulas(r, groups, cpu[1]-cpu[0], cpu[2]-cpu[0])
}

func loadRuleOn(group int, m *pb.Metric) *pb.Rule {
	load := &pb.LoadRule{Metric: m, PerInstance: new(20.0)}
	return &pb.Rule{Name: fmt.Sprint(parent, "/groups/g", group, "/rules/load"), Kind: &pb.Rule_Load{Load: load}}
}

// checkNoRuleIsBlind looks at a sample of the rules. One without data would skip its formula.
func checkNoRuleIsBlind(ctx context.Context, rules pb.RuleServiceClient) error {
	page, err := rules.ListRules(ctx, &pb.ListRulesRequest{Parent: parent + "/groups/-", PageSize: 1000})
	for _, rule := range page.GetRules() {
		if rule.GetStatus() == nil || rule.Status.State == pb.Rule_Status_BLIND {
			return fmt.Errorf("%s has no data: %s", rule.Name, rule.GetStatus().GetReason())
		}
	}
	return err
}

func reportFormulas(r *report, groups int, plain, formulas float64) error {
	add := func(what, unit string, value float64) {
		r.add(row{Goal: formulasGoal, What: fmt.Sprintf("%d load rules: %s", groups, what), Unit: unit, OurRuns: []float64{value}})
	}
	add("CPU of the leader for plain metrics, of one core", "%", plain)
	add("CPU of the leader for formulas of three inputs, of one core", "%", formulas)
	add("CPU for formulas against plain metrics", "×", formulas/plain)
	if formulas > formulasBar*plain {
		return fmt.Errorf("formulas took %.1f times the CPU of plain metrics: the bar is %v", formulas/plain, formulasBar)
	}
	return nil
}
