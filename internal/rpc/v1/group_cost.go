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

func costOf(r fsm.Reader, g *autoscaling.Group) (sum groupCost) {
	machines := 0.0
	priced := 0.0
	for currency, cost := range r.HourlyCosts(g.UID) {
		machines += cost.Hours
		if cost.Amount > 0 && (sum.hourly == 0 || currency < sum.currency) {
			sum = groupCost{hourly: cost.Amount, currency: currency}
			priced = cost.Hours - cost.UnpricedHours
		}
	}
	if sum.hourly > 0 {
		sum.unpriced = int32(machines - priced)
	}
	return sum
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
	return &pb.Cost{Hourly: roundCost(c.hourly), Currency: c.currency, UnpricedMachines: c.unpriced}
}

// roundCost hides the rounding errors of a sum.
func roundCost(sum float64) float64 {
	const precision = 1e8
	return max(0, math.Round(sum*precision)/precision)
}
