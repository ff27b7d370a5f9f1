package cloud

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"math"
	"net/http"
	"slices"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/providers"
)

// Common are the settings that every cloud has. Its own settings embed them.
type Common struct {
	// The most requests that the leader sends in an hour.
	RequestsPerHour int `json:"requests-per-hour,omitempty"`
	// The namespaces that may rent machines here. Other callers need admin@*.
	Namespaces []string `json:"namespaces,omitempty"`
	// The price of an hour by instance type, or under "default" without types. It overrides that of the platform.
	Prices map[string]float64 `json:"prices,omitempty"`
	// The currency of the prices, such as EUR.
	Currency string `json:"currency,omitempty"`
	// The time that is paid in full once it has begun. Default: that of the platform, or a second.
	BillingPeriod time.Duration `json:"billing-period,omitempty"`
	// Machines that callers may attach, besides those that were released in their namespace. Not set: no others.
	Attach providers.Attachable `json:"attach,omitzero"`
}

// Check returns the mistakes, each beginning with its key.
func (c *Common) Check() (errs []error) {
	if c.RequestsPerHour < providers.MinRequestsPerHour {
		errs = append(errs, fmt.Errorf("requests-per-hour: must be at least %d", providers.MinRequestsPerHour))
	}
	for _, name := range slices.Sorted(maps.Keys(c.Prices)) {
		if price := c.Prices[name]; price < 0 || math.IsNaN(price) || math.IsInf(price, 0) {
			errs = append(errs, fmt.Errorf("prices.%s: must be a number from 0", name))
		}
	}
	for _, id := range c.Namespaces {
		if !autoscaling.ValidID(id) {
			errs = append(errs, fmt.Errorf("namespaces: %q must be %s", id, autoscaling.IDSyntax))
		}
	}
	if c.BillingPeriod < 0 {
		errs = append(errs, errors.New("billing-period: must not be negative"))
	}
	return append(errs, c.Attach.Validate()...)
}

// ServedNamespaces marks the settings that embed Common as those of a cloud.
func (c *Common) ServedNamespaces() []string { return c.Namespaces }

// Open returns the provider of the platform that connect makes. The platform's requests go through base. Like
// providers.Settings.Open, connect makes no request.
func Open(c Common, d providers.Dependencies, base http.RoundTripper,
	connect func(*http.Client) (Platform, error)) (providers.Compute, error) {
	budget := providers.NewBudget(c.RequestsPerHour)
	platform, err := connect(&http.Client{Transport: &transport{base: base, budget: budget}})
	if err != nil {
		return nil, err
	}
	p := &Provider{platform: platform, settings: c, budget: budget, recorded: d.RecordedMachine}
	p.servers = &tracker{platform: platform, lag: LagOf(platform), histories: map[string]*history{}}
	if p.recorded == nil {
		p.recorded = func(string) string { return "" }
	}
	return p.withAbilities(), nil
}

// withAbilities returns the provider with the optional interfaces that its platform can serve.
func (p *Provider) withAbilities() providers.Compute {
	meter, isMeter := p.platform.(Meter)
	_, isPatient := p.platform.(Patient)
	switch {
	case isMeter && isPatient:
		return struct {
			metered
			signaller
		}{newMetered(p, meter), signaller{p}}
	case isPatient:
		return struct {
			*Provider
			signaller
		}{p, signaller{p}}
	case isMeter:
		return newMetered(p, meter)
	}
	return p
}

// Catalog returns the platform's catalog, with what the settings add.
func (p *Provider) Catalog(ctx context.Context) (autoscaling.Catalog, error) {
	c, err := p.platform.Catalog(ctx)
	if err != nil {
		return c, err
	}
	c.Currency, c.BillingPeriod = cmp.Or(p.settings.Currency, c.Currency), cmp.Or(p.settings.BillingPeriod, c.BillingPeriod)
	c.HasConsoles = p.HasConsoles()
	c.Types = slices.Clone(c.Types)
	for _, name := range slices.Sorted(maps.Keys(p.settings.Prices)) {
		if c.Type(name, "").Name == "" {
			c.Types = append(c.Types, autoscaling.MachineType{Name: name})
		}
	}
	for n, t := range c.Types {
		if price, ok := p.settings.Prices[t.Name]; ok {
			c.Types[n].HourlyPrice = price
		}
	}
	return c, nil
}
