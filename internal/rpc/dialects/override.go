package dialects

import pb "github.com/asctl/as/proto/autoscaling/v1"

// An override replaces a group's size bounds for a time. The clouds' APIs have no such thing: their clients read the configured
// bounds together with the present desired capacity, which may lie outside of them. A client that sends back what it has read
// must not be refused for that.

// OnlyOverrideAllows reports whether desired, which may be nil, is within the bounds of the group's override but outside its
// configured bounds. An update then skips the dialect's check of the range.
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
