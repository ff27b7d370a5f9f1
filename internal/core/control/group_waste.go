package control

import (
	"reflect"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/fsm"
)

// mayEndWaste reports whether a group that wastes machines changes a setting that decides if a machine enters service.
// Its sizes are not among them: rules and schedules change those, and would end every pause.
func mayEndWaste(r fsm.Reader, g, was *autoscaling.Group) bool {
	deciding := func(g *autoscaling.Group) []any {
		acceptsPublic := g.HostGroup != nil && g.HostGroup.AllowPublicAddress
		return []any{g.HealthCheck, g.LaunchTimeout, g.Balancers, g.AccessLists, g.Zones, acceptsPublic}
	}
	return assess.HasWaste(r, was) && !reflect.DeepEqual(deciding(g), deciding(was))
}
