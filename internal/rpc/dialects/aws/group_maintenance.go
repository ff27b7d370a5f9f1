package aws

import (
	"cmp"
	"fmt"

	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// In AWS a refresh has healthy percentages of its own. Natively it has those of its group, so it borrows them, and the next
// refresh or edit of the group gives them back.

// The notes of a group about its healthy percentages.
const (
	groupHasMaintenance = "maintenance_policy" // set if it was sent an InstanceMaintenancePolicy; natively each group has one
	maintenanceBorrowed = "maintenance_own"    // its own two, and the two that a refresh has put in their place
)

type groupMaintenance struct {
	MinHealthyPercentage int32 `as:"required"`
	MaxHealthyPercentage int32 `as:"required"`
}

// maintenanceOf returns the group's own percentages: the native ones, unless those are still the ones of a refresh.
func maintenanceOf(c *call, g *pb.Group) groupMaintenance {
	native := groupMaintenance{g.GetMaintenance().GetMinHealthyPercent(), g.GetMaintenance().GetMaxHealthyPercent()}
	var own, borrowed groupMaintenance
	if _, err := fmt.Sscan(c.Note(g, maintenanceBorrowed), &own.MinHealthyPercentage, &own.MaxHealthyPercentage,
		&borrowed.MinHealthyPercentage, &borrowed.MaxHealthyPercentage); err == nil && borrowed == native {
		return own
	}
	return native
}

// write makes the percentages the group's own.
func (m groupMaintenance) write(c *call, g *pb.Group) {
	g.Maintenance = &pb.Group_Maintenance{MinHealthyPercent: &m.MinHealthyPercentage, MaxHealthyPercent: &m.MaxHealthyPercentage}
	c.SetNote(g, maintenanceBorrowed, "")
}

// apply sets or removes an InstanceMaintenancePolicy.
func (m groupMaintenance) apply(c *call, g *pb.Group) {
	m.write(c, g)
	c.SetNote(g, groupHasMaintenance, "sent")
	if m == (groupMaintenance{groupCleared, groupCleared}) {
		g.Maintenance = nil
		c.SetNote(g, groupHasMaintenance, "")
	}
}

// borrowMaintenance gives a group the percentages of a refresh. They outlast the refresh, so they replace those of an
// InstanceMaintenancePolicy only if they keep more instances in service.
func borrowMaintenance(c *call, g *pb.Group, low, high *int32) {
	own, hasPolicy := maintenanceOf(c, g), c.Note(g, groupHasMaintenance) != ""
	if low != nil && !hasPolicy {
		high = cmp.Or(high, new(int32(100))) // the default of AWS
	}
	wanted := groupMaintenance{*cmp.Or(low, &own.MinHealthyPercentage), *cmp.Or(high, &own.MaxHealthyPercentage)}
	switch own.write(c, g); {
	case wanted == own:
	case hasPolicy && wanted.MinHealthyPercentage <= own.MinHealthyPercentage:
		if wanted.MinHealthyPercentage != own.MinHealthyPercentage {
			c.Keep(g, "Preferences.MinHealthyPercentage", fmt.Sprint(wanted.MinHealthyPercentage))
		}
		if wanted.MaxHealthyPercentage != own.MaxHealthyPercentage {
			c.Keep(g, "Preferences.MaxHealthyPercentage", fmt.Sprint(wanted.MaxHealthyPercentage))
		}
	default:
		wanted.write(c, g)
		c.SetNote(g, maintenanceBorrowed,
			fmt.Sprint(own.MinHealthyPercentage, own.MaxHealthyPercentage, wanted.MinHealthyPercentage, wanted.MaxHealthyPercentage))
	}
}
