package providers

import (
	"cmp"
	"math"
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/text"
)

// Text from providers is repaired where it comes in, because it is recorded, compared with recorded text, and shown.

// Bounds of the text that is accepted from a provider.
const (
	maxMessage   = 2 << 10 // bytes
	maxAddresses = 64
	maxTypes     = 2000
	maxName      = 255 // bytes
)

// Clean returns the machine with its strings repaired and bounded.
func (m Machine) Clean() Machine {
	for _, s := range []*string{&m.ID, &m.Instance, &m.Cluster, &m.Incarnation, &m.Group, &m.Zone, &m.Host, &m.Type} {
		*s = text.Line(*s)
	}
	m.State = MachineState(text.Line(string(m.State)))
	m.Message = text.Short(m.Message, maxMessage)
	m.ImageID = text.Short(m.ImageID, maxName)
	m.ImageDigest = text.Short(m.ImageDigest, maxName)
	m.Addresses = m.Addresses[:min(len(m.Addresses), maxAddresses)]
	for n, a := range m.Addresses {
		if good := text.Line(a); good != a {
			m.Addresses = slices.Clone(m.Addresses) // the slice belongs to the provider
			m.Addresses[n] = good
		}
	}
	m.cleanEndpoints()
	return m
}

// CleanCatalog returns the catalog repaired, bounded and sorted, so that the same offers give an equal one.
func CleanCatalog(c autoscaling.Catalog) autoscaling.Catalog {
	c.Currency, c.Types = text.Short(c.Currency, maxName), slices.Clone(c.Types)
	for n := range c.Types {
		t := &c.Types[n]
		t.Name, t.Zone = text.Short(t.Name, maxName), text.Short(t.Zone, maxName)
		t.Architecture = text.Short(t.Architecture, maxName)
		if t.HourlyPrice <= 0 || math.IsNaN(t.HourlyPrice) || math.IsInf(t.HourlyPrice, 0) {
			t.HourlyPrice = 0
		}
	}
	slices.SortStableFunc(c.Types, func(a, b autoscaling.MachineType) int {
		return cmp.Or(cmp.Compare(a.Name, b.Name), cmp.Compare(a.Zone, b.Zone))
	})
	c.Types = c.Types[:min(len(c.Types), maxTypes)]
	return c
}
