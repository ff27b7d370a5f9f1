package dialects

import pb "github.com/asctl/as/proto/autoscaling/v1"

// OnlyOverrideAllows reports whether desired, which may be nil, is within the group's override (temporary size bounds) but
// outside its configured bounds. Clients read the configured bounds with the present capacity, and may send both back.
func OnlyOverrideAllows(g *pb.Group, desired *int32) bool {
	o := g.GetOverride()
	if o == nil || desired == nil {
		return false
	}
	isWithin := func(low, high int32) bool { return low <= *desired && *desired <= high }
	return isWithin(o.GetMinSize(), o.GetMaxSize()) && !isWithin(g.GetMinSize(), g.GetMaxSize())
}

// LastingDesired returns the desired capacity that the group would have without an override.
func LastingDesired(g *pb.Group) int32 {
	if o := g.GetOverride(); o != nil {
		return o.GetReturnCapacity()
	}
	return g.GetDesiredCapacity()
}
