package scheduler

import (
	"context"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/reports"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
)

const (
	catalogInterval = 6 * time.Hour
	catalogRetry    = 2 * time.Minute
)

// keepCatalog keeps the vendor's catalog in the state until ctx ends. It compares more often than it asks, since
// ForgetMachines drops the record. It asks only a provider that responds, so as not to repeat wrong credentials.
func (t *term) keepCatalog(ctx context.Context, provider string, vendor providers.Vendor) {
	var known *autoscaling.Catalog
	var due time.Time
	for providers.Pause(ctx, t.Limits.ObserveInterval) == nil {
		if h := t.observed[provider].host(""); !h.responds() {
			continue
		}
		if time.Now().After(due) {
			calling, cancel := context.WithTimeout(ctx, t.callTimeout(t.Compute[provider]))
			c, err := vendor.Catalog(calling)
			cancel()
			if err != nil {
				t.log.Warn("prices not read", "provider", provider, "error", err)
				due = time.Now().Add(catalogRetry)
				continue
			}
			known, due = new(providers.CleanCatalog(c)), time.Now().Add(catalogInterval)
		}
		v := t.State.View()
		c, s := known, v.ProviderStore(provider)
		if c == nil || s == nil {
			continue
		}
		if s.Catalog == nil || !reports.CatalogToRecord(v.Reader, provider, *c).Equal(*s.Catalog) {
			_ = t.record(ctx, func(tx *fsm.Tx) { reports.RecordCatalog(tx, provider, *c) }) // the next round is the retry
			t.updateAccounts(ctx)
		}
	}
}
