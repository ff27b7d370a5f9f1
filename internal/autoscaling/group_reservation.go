package autoscaling

// Reservation is the capacity of one host that a group keeps between the end of an instance and the launch of the next.
type Reservation struct {
	Provider  string `cbor:"1,keyasint,omitempty"`
	Host      string `cbor:"2,keyasint,omitempty"`
	CPUMillis int32  `cbor:"3,keyasint,omitempty"`
	MemoryMiB int32  `cbor:"4,keyasint,omitempty"`
	// Further is the number of instances of that size beyond the first.
	Further int32 `cbor:"5,keyasint,omitempty"`
}

// Size returns all that is reserved.
func (r *Reservation) Size() Resources {
	one := Resources{CPUMillis: int64(r.CPUMillis), MemoryMiB: int64(r.MemoryMiB), Instances: 1}
	return one.Plus(one, int64(r.Further))
}

// Served is what a group has had in service. It tells the group's repairs from its growth, and keeps the growth of other
// groups out of its places.
type Served struct {
	// Capacity is the most that was in service since desired last fell.
	Capacity int32 `cbor:"1,keyasint,omitempty"`
	// Places are where it has served: behind a pool with all its instances, and otherwise up to its floor.
	Places []Reservation `cbor:"2,keyasint,omitempty"`
	// StartTime is not used. A state of 0.8.0 may have it.
	StartTime Time `cbor:"3,keyasint,omitempty" time:"since"`
}
