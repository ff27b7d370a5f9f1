package server

import (
	"context"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/plan"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/metricsource/namespaced"
)

// pollSource asks a namespace's source once. The source and its secrets must come from one view of the state: editors
// can set a secret as soon as its source is no longer external.
func (n *Node) pollSource(ctx context.Context, r fsm.Reader, s *autoscaling.MetricSource, query string) (float64, []string, error) {
	secrets, err := plan.OpenSourceSecrets(r, s, n.keys.Open)
	if err != nil {
		return 0, nil, err
	}
	source := namespaced.Source{Record: s, Secrets: secrets, Node: providers.Dependencies{ServiceEndpoints: n.serviceEndpoints}}
	return source.Poll(ctx, query)
}
