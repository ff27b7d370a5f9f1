package autoscaling

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"
)

// DefaultMachineType names the machines of a configuration without instance types.
const DefaultMachineType = "default"

// Catalog is what a provider that rents machines offers, and how it bills.
type Catalog struct {
	Currency string `cbor:"1,keyasint,omitempty"`
	// BillingPeriod is paid in full once it has begun. 0: by the second.
	BillingPeriod time.Duration `cbor:"2,keyasint,omitempty"`
	Types         []MachineType `cbor:"3,keyasint,omitempty"`
	// HasConsoles is set if the provider shows the consoles of its machines.
	HasConsoles bool `cbor:"4,keyasint,omitempty"`
}

// MachineType is an instance type of a catalog. A number that is 0 is unknown.
type MachineType struct {
	Name        string  `cbor:"1,keyasint,omitempty"`
	Zone        string  `cbor:"2,keyasint,omitempty"` // "": all zones
	CPUMillis   int32   `cbor:"3,keyasint,omitempty"`
	MemoryMiB   int32   `cbor:"4,keyasint,omitempty"`
	HourlyPrice float64 `cbor:"5,keyasint,omitempty"`
	// Retired says that the type can no longer be rented in the zone. Machines that have it keep its size and price.
	Retired bool `cbor:"6,keyasint,omitempty"`
	// Architecture is as in Host.
	Architecture string `cbor:"7,keyasint,omitempty"`
}

// Type returns the type as the zone has it, or else as another one does, if possible one that has not retired it. It is
// zero if none has it.
func (c Catalog) Type(name, zone string) (found MachineType) {
	for _, t := range c.Types {
		if t.Name != cmp.Or(name, DefaultMachineType) {
			continue
		}
		isSubstitute := found.Retired && found.Zone != zone
		if found.Name == "" || t.Zone == zone || isSubstitute {
			found = t
		}
	}
	return found
}

// Equal reports whether the catalogs are the same, with their types in the same order.
func (c Catalog) Equal(other Catalog) bool {
	hasSameBilling := c.Currency == other.Currency && c.BillingPeriod == other.BillingPeriod
	return hasSameBilling && c.HasConsoles == other.HasConsoles && slices.Equal(c.Types, other.Types)
}

// HourlyPrice returns the price of the instance's machine, or 0 if it is unknown.
func (c Catalog) HourlyPrice(i *Instance) float64 { return c.Type(i.InstanceType, i.Zone).HourlyPrice }

// PaidUntil returns when the running billing period of the instance's machine ends. Without a period or a machine,
// that is now.
func (c Catalog) PaidUntil(i *Instance, now Time) Time {
	if c.BillingPeriod <= 0 || i.MachineCreateTime == 0 {
		return now
	}
	age := max(0, now.Sub(i.MachineCreateTime)) // the platform's clock may be ahead
	return now.Add(c.BillingPeriod - age%c.BillingPeriod)
}

// DescribePrice returns words such as "0.05 EUR an hour". The currency may be empty.
func DescribePrice(hourly float64, currency string) string {
	return strings.TrimSpace(fmt.Sprintf("%g %s", hourly, currency)) + " an hour"
}
