package hetzner

import (
	"cmp"
	"context"
	"crypto/rand"
	"strconv"
	"time"

	"github.com/hetznercloud/hcloud-go/v2/hcloud"

	"github.com/asctl/as/internal/autoscaling"
)

const (
	lookupAge    = 5 * time.Minute
	markerName   = "as-project"
	networkLabel = "as.network" // tells any leader that the server is to get a private network
)

type lookup struct {
	value any
	time  time.Time
}

// cached returns a recent result of fetch under the current token. Callers take turns, and so share a request.
func cached[T any](ctx context.Context, p *platform, key string, maxAge time.Duration,
	fetch func() (T, error)) (value T, err error) {
	select {
	case p.turn <- struct{}{}:
		defer func() { <-p.turn }()
	case <-ctx.Done():
		return value, ctx.Err()
	}
	if token, _ := p.settings.Token.Read(); token != p.token || p.lookups == nil { // fetch reports the error
		p.token, p.lookups, p.store = token, map[string]lookup{}, ""
	}
	if last := p.lookups[key]; time.Since(last.time) < maxAge {
		return last.value.(T), nil
	}
	if value, err = fetch(); err == nil {
		p.lookups[key] = lookup{value, time.Now()}
	}
	return value, translate(err)
}

func plain[T any](value T, _ *hcloud.Response, err error) (T, error) { return value, err }

func number(id string) int64 {
	n, _ := strconv.ParseInt(id, 10, 64) // 0 for a name
	return n
}

// Store reads a label of an empty placement group, which is free: the API has no id of a project.
func (p *platform) Store(ctx context.Context) (string, error) {
	return cached(ctx, p, "store", lookupAge, func() (string, error) {
		marker, _, err := p.api.PlacementGroup.GetByName(ctx, markerName)
		if err == nil && marker == nil {
			marker = &hcloud.PlacementGroup{Labels: map[string]string{"id": cmp.Or(p.store, rand.Text())}}
			_, _, err = p.api.PlacementGroup.Create(ctx,
				hcloud.PlacementGroupCreateOpts{Name: markerName, Type: "spread", Labels: marker.Labels})
		}
		if err == nil {
			p.store = cmp.Or(marker.Labels["id"], markerName)
		}
		return p.store, err
	})
}

// architectures has the names that images use.
var architectures = map[hcloud.Architecture]string{hcloud.ArchitectureX86: "amd64", hcloud.ArchitectureARM: "arm64"}

func (p *platform) Catalog(ctx context.Context) (autoscaling.Catalog, error) {
	types, err := p.api.ServerType.All(ctx)
	pricing, _, pricingErr := p.api.Pricing.Get(ctx)
	c := autoscaling.Catalog{Currency: pricing.Currency, BillingPeriod: time.Hour}
	for _, t := range types {
		for _, offer := range t.Pricings {
			price, _ := strconv.ParseFloat(offer.Hourly.Net, 64) // 0 is unknown
			c.Types = append(c.Types, autoscaling.MachineType{
				Name: t.Name, Zone: offer.Location.Name, HourlyPrice: price,
				CPUMillis: int32(t.Cores * 1000), MemoryMiB: int32(t.Memory * 1024),
				Retired: !isSupported(t, offer.Location.Name), Architecture: architectures[t.Architecture],
			})
		}
	}
	return c, translate(cmp.Or(err, pricingErr))
}
