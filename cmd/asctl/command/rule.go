package command

import (
	"strings"

	"github.com/asctl/as/cmd/asctl/resource"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

func ruleVerbs() []verb {
	rule := nameIn("name", resource.Rules)
	readName := rule.read
	rule.label = "GROUP/RULE|ARI"
	rule.read = func(c *call, words []string) error {
		if strings.HasPrefix(words[0], "ari:") {
			c.request.(*pb.ExecuteRuleRequest).Ari = words[0]
			return nil
		}
		return readName(c, words)
	}
	return []verb{{
		name: "execute", short: "Change the capacity of a group as a rule says",
		examples: []string{"rule execute web/add-two --wait"},
		method:   "ExecuteRule", args: []argument{rule},
		flags: []resource.Field{
			honorCooldown,
			{Flag: "metric-value", Path: "metric_value", Usage: "measured value that led to this; required for a step rule"},
			{Flag: "breach-threshold", Path: "breach_threshold", Usage: "threshold that the value crossed; required for a step rule"},
		},
	}, {
		name: "reset", short: "Make a target tracking or latency rule forget what it has learned",
		examples: []string{"rule reset web/cpu"},
		method:   "ResetRule", args: []argument{nameIn("name", resource.Rules)}, done: "reset",
	}}
}

func alarmTaskVerbs() []verb {
	task := nameIn("name", resource.AlarmTasks)
	return []verb{
		{
			name: "enable", short: "Evaluate an alarm task again", examples: []string{"alarm-task enable web/cpu-high"},
			method: "EnableAlarmTask", args: []argument{task}, done: "enabled",
		},
		{
			name: "disable", short: "Stop evaluating an alarm task",
			examples: []string{"alarm-task disable web/cpu-high"},
			method:   "DisableAlarmTask", args: []argument{task}, done: "disabled",
		},
	}
}
