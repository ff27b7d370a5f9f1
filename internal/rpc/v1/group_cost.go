package v1

import (
	"math"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// groupCost is what the machines of a group cost. It is comparable, for groupCache.
type groupCost struct {
	hourly   float64
	currency string
	unpriced int32
}

func costOf(r fsm.Reader, g *autoscaling.Group) groupCost {
	if !hasCatalogs(r) { // which spares most clusters the walk over the instances
		return groupCost{}
	}
	var cost groupCost
	for i := range r.Instances(g.UID) {
		catalog := r.Catalog(i.Provider)
		price, sameCurrency := catalog.HourlyPrice(i), cost.hourly == 0 || cost.currency == catalog.Currency
		switch {
		case i.MachineID == "":
		case price > 0 && sameCurrency:
			cost.hourly, cost.currency = cost.hourly+price, catalog.Currency
		default:
			cost.unpriced++
		}
	}
	return cost
}

func hasCatalogs(r fsm.Reader) bool {
	for s := range r.ProviderStores() {
		if s.Catalog != nil {
			return true
		}
	}
	return false
}

func (c groupCost) message() *pb.Cost {
	if c.hourly == 0 {
		return nil
	}
	const precision = 1e8 // hides the rounding errors of the sum
	return &pb.Cost{Hourly: math.Round(c.hourly*precision) / precision, Currency: c.currency, UnpricedMachines: c.unpriced}
}
