package cloud

import (
	"github.com/asctl/as/internal/autoscaling/phrase"
	"github.com/asctl/as/internal/providers"
)

// SpreadKey implements providers.Spreader.
func (p *Provider) SpreadKey() string {
	if spreader, ok := p.platform.(providers.Spreader); ok {
		return spreader.SpreadKey()
	}
	return ""
}

// SpreadIsFull returns the error for a placement group, which keeps servers on separate hardware, that has as many servers
// as the cloud allows. Its class is QuotaExceeded, since no other type or zone would help.
func SpreadIsFull(key, group string, refusal error) error {
	return providers.Errorf(providers.QuotaExceeded, "the "+phrase.SpreadIsFull+": %w", key, group, refusal)
}
