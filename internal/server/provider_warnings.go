package server

import (
	"fmt"
	"maps"
	"slices"

	"github.com/asctl/as/internal/autoscaling"
)

// doubting is implemented by the settings of compute providers that accept what is likely to fail.
type doubting interface {
	Mistakes() []error
	GroupWarnings(*autoscaling.GroupSpec) []string
}

// computeMistakes returns the doubtful settings of all compute providers.
func (p *Providers) computeMistakes() (errs []error) {
	for _, name := range slices.Sorted(maps.Keys(p.Compute)) {
		if s, ok := p.Compute[name].(doubting); ok {
			for _, err := range s.Mistakes() {
				errs = append(errs, fmt.Errorf("providers.compute.%s.%w", name, err))
			}
		}
	}
	return errs
}

// groupWarnings implements v1.Config.GroupWarnings.
func (p *Providers) groupWarnings(provider string, g *autoscaling.GroupSpec) []string {
	if s, ok := p.Compute[provider].(doubting); ok {
		return s.GroupWarnings(g)
	}
	return nil
}
