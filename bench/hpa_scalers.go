package main

import (
	"slices"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/asctl/as/bench/hpamodel"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// scaler is a setting of AS or of the HPA.
type scaler struct {
	name   string
	isAS   bool
	target int // for CPU, in percent

	// These have what differs from the defaults of AS, or are nil.
	tracking *pb.TargetTrackingRule
	queue    *pb.LoadRule

	// These are for the HPA.
	window      time.Duration
	growsFreely bool
}

var (
	asDefaults  = scaler{name: "AS", isAS: true, target: asTarget}
	hpaDefaults = scaler{name: "HPA", target: hpaTarget, window: hpamodel.DefaultWindow}
	hpaTuned    = scaler{name: "tuned HPA, 60 s", target: hpaTarget, window: time.Minute, growsFreely: true}

	commonScalers = []scaler{
		asDefaults, hpaDefaults,
		{name: "HPA, 60 s", target: hpaTarget, window: time.Minute},
		hpaTuned,
		{name: "tuned HPA, 30 s", target: hpaTarget, window: 30 * time.Second, growsFreely: true},
		{name: "tuned HPA, 0 s", target: hpaTarget, growsFreely: true},
	}

	leanRule     = &pb.TargetTrackingRule{Headroom: new(0.0), Period: durationpb.New(5 * time.Second)}
	reactiveRule = &pb.TargetTrackingRule{Predictive: new(false), Period: durationpb.New(5 * time.Second), ScaleInWindow: durationpb.New(0)}

	// scalersOf has the contenders for each kind of load. The HPAs at the target of AS show what the target alone is worth.
	scalersOf = map[string][]scaler{
		"queue": slices.Concat(commonScalers, []scaler{
			{name: "AS, 0 s", isAS: true, queue: &pb.LoadRule{ScaleInWindow: durationpb.New(0)}},
		}),
		"cpu": slices.Concat(commonScalers, []scaler{
			{name: "HPA at 80 %", target: asTarget, window: hpamodel.DefaultWindow},
			{name: "tuned HPA at 80 %", target: asTarget, window: time.Minute, growsFreely: true},
			{name: "AS, headroom 1", isAS: true, target: asTarget, tracking: &pb.TargetTrackingRule{Headroom: new(1.0)}},
			{name: "AS, lean", isAS: true, target: asTarget, tracking: leanRule},
			{name: "AS, reactive", isAS: true, target: asTarget, tracking: reactiveRule},
			{name: "AS, reactive at 90 %", isAS: true, target: 90, tracking: reactiveRule},
		}),
	}
)
