package main

import (
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// trackedTier has a rule of each kind.
func trackedTier() *fake {
	const rules = webGroup + "/rules/"
	on, minute := new(true), durationpb.New(time.Minute)
	scaled := activity(webGroup, 43, pb.Activity_SCALE_OUT, pb.Activity_IN_PROGRESS)
	decided := activity(webGroup, 44, pb.Activity_SCALE_OUT, pb.Activity_IN_PROGRESS)
	decided.Trigger, decided.Cause = &pb.Activity_Trigger{Kind: pb.Activity_Trigger_RULE, Rule: "cpu"}, "rule cpu recommends 6"
	decided.Decision = &pb.Activity_Decision{Winner: "cpu", Clamp: "MAX_SIZE", Recommendations: []*pb.Activity_Decision_Recommendation{
		{Rule: "cpu", Value: new(91.256), Load: new(182.5), Forecast: new(400.0), Reserve: new(0.012345), Recommendation: new(int32(6))},
	}}
	return newFake(webTier()[1], decided,
		&pb.Rule{Name: rules + "queue", Enabled: on, Mode: pb.Rule_OBSERVE, Kind: &pb.Rule_Load{Load: &pb.LoadRule{
			Metric: &pb.Metric{Name: "jobs"}, PerInstance: new(20.0), ScaleInWindow: minute,
		}}},
		&pb.Rule{Name: rules + "cpu", Enabled: on, Kind: &pb.Rule_TargetTracking{TargetTracking: &pb.TargetTrackingRule{
			Metric: &pb.Metric{Source: "provider", Name: "cpu_utilization"}, Target: new(80.0), ScaleInWindow: minute,
		}}, Status: &pb.Rule_Status{
			Time: at(0), State: pb.Rule_Status_TRACKING, Value: new(61.004), Load: new(183.0), Forecast: new(200.0), Reserve: new(30.0),
			Recommendation: new(int32(3)), LaunchTime: minute, Reason: "230 / 80 needs 3",
		}},
		&pb.Rule{Name: rules + "office", Enabled: on, Kind: &pb.Rule_Window{Window: &pb.WindowRule{Cron: "@daily", Capacity: new(int32(6))}}},
		&pb.Rule{Name: rules + "surge", Enabled: on, Kind: &pb.Rule_Step{Step: &pb.StepRule{Steps: []*pb.StepRule_Step{
			{LowerBound: new(0.0), UpperBound: new(10.0), Adjustment: new(int32(1))}, {LowerBound: new(10.0), Adjustment: new(int32(3))},
		}}}},
	).answer("SetDesiredCapacity", scaled, nil).answer("AdjustGroup", scaled, nil).answer("ResetRule", &pb.Rule{Name: rules + "cpu"}, nil)
}

func TestCommandsForAllKindsOfRule(t *testing.T) {
	var b strings.Builder
	for _, line := range []string{
		"rule list web", "rule list web -o wide", "rule describe web/cpu", "rule describe web/surge", "activity describe web/44",

		"rule create web/new --source provider --metric cpu_utilization --target 80",
		"rule create web/new --metric busy --target 8 --predictive=false --headroom 0 --ceiling 10 --period 5s --scale-in-window 0s --disable-scale-in",
		"rule create web/new --source prom --metric-query sum(jobs) --per-instance 20 --period 5s --idle-after 1m",
		"rule create web/new --metric jobs --per-instance 1 --spare 1 --max-scale-in 10%,window=5m --when-blind fallback,capacity=4,after=1m --mode observe",
		"rule create web/new --cron @daily --time-zone Europe/Berlin --duration 10h --capacity 6 --max-scale-in 2",
		"rule create web/new --step :-10=-2 --step -10:0=-1 --warmup 30s",
		"rule create web/new --step 0:=50 --adjustment-type percent-change-in-capacity --min-adjustment-magnitude 2",
		"rule create web/new --metric jobs", "rule create web/new --metric jobs --target 1 --per-instance 1", "rule create web/new --metric jobs --adjustment 1",
		"rule create web/new --step 10", "rule create web/new --step x:=1", "rule create web/new --max-scale-in 2,per=1m", "rule create web/new --when-blind min",

		"rule update web/cpu --target 70 --period 5s", "rule update web/cpu --mode observe --clear max-scale-in", "rule update web/queue --period 5s",
		"rule update web/queue --clear scale-in-window", "rule update web/surge --adjustment-type exact-capacity",
		"rule update web/cpu --metric jobs --per-instance 5", "rule update web/office --period 5s", "rule update web/cpu --target 1 --clear idle-after",
		"rule update web/cpu --time-zone Europe/Berlin", "rule update web/office --time-zone Europe/Berlin", "rule reset web/cpu",

		"group set-desired web 5", "group set-desired web 5 -o name", "group adjust web +3", "group update web --desired 5", "group update web --min 1",
		"scheduled-task create web/day --cron @daily --desired 5", "scheduled-task create web/day --cron @daily --min 5",
	} {
		b.WriteString(run(t, trackedTier(), "", strings.Fields(line)...).record(line))
	}
	golden(t, "rule_kinds.txt", b.String())
}
