package explain

import (
	"fmt"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/upkeep"
	"github.com/asctl/as/internal/explain/readiness"
	"github.com/asctl/as/internal/fsm"
)

// ProviderDoubts names the first instance that is in service although its provider cannot show that it runs. No host
// falls silent then, so the state says nothing about it.
func ProviderDoubts(r fsm.Reader, g *autoscaling.Group, platform assess.Platform) []Doubt {
	for i := range r.Instances(g.UID) {
		switch {
		case i.State != autoscaling.InService:
		case !platform.HasCompute(i.Provider):
			return []Doubt{{
				Code:   readiness.HostNeeded,
				Reason: fmt.Sprintf("provider %s is not in the node's settings, so instance %s may have ended", i.Provider, i.ID),
				Advice: "put the provider back under that name; a --dev node gets the provider containers from --docker",
				Since:  i.StateTime,
			}}
		case platform.IsUnreachable(i) && !upkeep.PassesCheck(r, platform, i):
			return []Doubt{{
				Code:    readiness.HostSilent,
				Reason:  fmt.Sprintf("the machine of instance %s is frozen or unreachable", i.ID),
				Advice:  "`asctl doctor` has the cause and its remedy",
				Command: asctl(g.Namespace, "doctor"),
			}}
		}
	}
	return nil
}

// AddDoubts adds the doubts to the explanation of a group, as problems.
func (e *Explanation) AddDoubts(doubts []Doubt) {
	for _, d := range doubts {
		text := d.Reason + "; " + d.Advice
		e.Statements = append(e.Statements, Statement{Topic: Problem, Text: sentence(text)})
		e.say(text)
	}
}
