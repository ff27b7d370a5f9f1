package explain

import (
	"encoding/json"
	"fmt"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/versions"
	"github.com/asctl/as/internal/core/disruption"
	"github.com/asctl/as/internal/explain/readiness"
	"github.com/asctl/as/internal/fsm"
)

// InheritedCheckDoubts returns a doubt (a reason not to call the group ready) if a worker answers its busy check, but fails the
// health check that it inherits from its image. That check is usually meant for a web server that shares the image. ask is called
// for at most one instance.
func InheritedCheckDoubts(r fsm.Reader, g *autoscaling.Group, ask disruption.Answers) []Doubt {
	i := failingInheritedCheck(r, g)
	if i == nil {
		return nil
	}
	answer := ask(i)
	hasAnswered := answer.State == autoscaling.Busy || answer.State == autoscaling.Idle
	if !hasAnswered || answer.AskTime < i.FailingSince() {
		return nil
	}
	line := "`healthcheck: false` to `providerConfig` in configuration " + g.Configuration.ID
	if service := g.Labels[autoscaling.ServiceLabel]; service != "" {
		line = "`healthcheck: {disable: true}` to service " + service
	}
	reason := fmt.Sprintf("instance %s answers its busy check, but fails the health check that it inherits from its image", i.ID)
	return []Doubt{{
		Code: readiness.ImageCheckFails, Reason: withReason(reason, i.HealthMessage().String()),
		Advice: "if that check is for another program, turn it off: add " + line,
	}}
}

func failingInheritedCheck(r fsm.Reader, g *autoscaling.Group) *autoscaling.Instance {
	named, _ := assess.NamedVersion(r, g)
	if g.BusyCheck == nil || named == nil || hasOwnHealthCommand(named) {
		return nil
	}
	version := versions.MatchVersion(r, named.Digest)
	for i := range r.Instances(g.UID) {
		fails := i.HeedsCheck && i.Check == autoscaling.CheckFailing
		if fails && assess.IsStaying(i) && version.Matches(i) {
			return i
		}
	}
	return nil
}

func hasOwnHealthCommand(v *autoscaling.ConfigurationVersion) bool {
	var config struct {
		HealthCommand struct {
			Test any `json:"test"`
		} `json:"healthCommand"`
	}
	return json.Unmarshal(v.Template.ProviderConfig, &config) == nil && config.HealthCommand.Test != nil
}
