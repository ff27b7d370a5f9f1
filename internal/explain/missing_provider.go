package explain

import (
	"fmt"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
)

// ProviderDoubts names a provider that has an instance of the group in service, and is not in the node's settings. Its
// hosts are never asked, so the state says nothing about them.
func ProviderDoubts(r fsm.Reader, g *autoscaling.Group, isConfigured func(provider string) bool) []Doubt {
	for i := range r.Instances(g.UID) {
		if i.State == autoscaling.InService && !isConfigured(i.Provider) {
			return []Doubt{{
				Code:   "HOST_NEEDED",
				Reason: fmt.Sprintf("provider %s is not in the node's settings, so instance %s may have ended", i.Provider, i.ID),
				Advice: "put the provider back under that name; a --dev node gets the provider containers from --docker",
			}}
		}
	}
	return nil
}

// AddMissingProvider adds what ProviderDoubts finds to the explanation of a group.
func (e *Explanation) AddMissingProvider(r fsm.Reader, g *autoscaling.Group, isConfigured func(provider string) bool) {
	for _, d := range ProviderDoubts(r, g, isConfigured) {
		text := d.Reason + "; " + d.Advice
		e.Statements = append(e.Statements, Statement{Topic: Problem, Text: sentence(text)})
		e.say(text)
	}
}
