package reports

import (
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
)

// maxRetired bounds the types that a catalog keeps after its provider has dropped them.
const maxRetired = 1000

// CatalogToRecord returns what the provider offers, followed by the types that it has dropped, the latest first. These
// stay as retired, since machines that were rented with them need their size and price.
func CatalogToRecord(r fsm.Reader, provider string, offered autoscaling.Catalog) autoscaling.Catalog {
	c := offered
	c.Types = slices.Clone(offered.Types)
	type offer struct{ name, zone string }
	isOffered := map[offer]bool{}
	for _, t := range offered.Types {
		isOffered[offer{t.Name, t.Zone}] = hasSize(t)
	}
	var retired []autoscaling.MachineType
	isRetired := map[string]bool{}
	for _, t := range r.Catalog(provider).Types {
		isDropped := !isOffered[offer{t.Name, t.Zone}] && !isOffered[offer{name: t.Name}]
		if isDropped && hasSize(t) && len(retired) < maxRetired {
			t.Retired = true
			retired = append(retired, t)
			isRetired[t.Name] = true
		}
	}
	isLeftOver := func(t autoscaling.MachineType) bool { return isRetired[t.Name] && !hasSize(t) }
	c.Types = append(slices.DeleteFunc(c.Types, isLeftOver), retired...)
	return c
}

// hasSize reports false for a type that is only a price in the provider's settings.
func hasSize(t autoscaling.MachineType) bool { return t.CPUMillis > 0 || t.MemoryMiB > 0 }
