package autoscaling

// Affinity is what a client of the built-in balancer stays with. "" is unset, and means AffinityVersion.
type Affinity string

// The kinds of affinity.
const (
	AffinityVersion  Affinity = "VERSION" // while a refresh runs
	AffinityInstance Affinity = "INSTANCE"
	AffinityNone     Affinity = "NONE"
)

// HTTPField returns the name of a field that is set and that needs the built-in balancer in mode http, or "".
func (b BalancerRef) HTTPField() string {
	if b.Affinity != "" && b.Affinity != AffinityNone {
		return "affinity"
	}
	if b.RequestHeaders {
		return "request_headers"
	}
	return b.QueueField()
}

func checkAffinity(at string, b BalancerRef) error {
	switch b.Affinity {
	case "", AffinityVersion, AffinityInstance, AffinityNone:
		return nil
	}
	return FieldErrorf(at+".affinity", "must be version, instance or none, not %.40q", b.Affinity)
}
