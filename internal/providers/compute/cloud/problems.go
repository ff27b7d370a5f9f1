package cloud

import (
	"fmt"
	"time"

	"github.com/asctl/as/internal/autoscaling/phrase"
	"github.com/asctl/as/internal/providers"
)

// problemAfter is how long the answers about a server may be of no use before users are told.
const problemAfter = 5 * time.Minute

// Problems implements providers.ProblemReporter.
func (p *Provider) Problems() (problems []string) {
	if reporter, ok := p.platform.(providers.ProblemReporter); ok {
		problems = append(problems, reporter.Problems()...)
	}
	least := max(problemAfter, p.Lag())
	if ids := p.servers.lasting(least, func(h *history) streak { return h.unknown }); len(ids) > 0 {
		problems = append(problems, describeProblem(phrase.ServerIsUnknown, ids))
	}
	if ids := p.servers.lasting(least, func(h *history) streak { return h.omitted }); len(ids) > 0 {
		problems = append(problems, describeProblem(phrase.ListingsOmit, ids))
	}
	return problems
}

func describeProblem(words string, ids []string) string {
	problem := fmt.Sprintf(words, ids[0])
	if len(ids) > 1 {
		problem += fmt.Sprintf("; this holds for %d servers", len(ids))
	}
	return problem
}
