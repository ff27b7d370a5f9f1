package autoscaling

// Reservation is the capacity that an exclusive group keeps between the end of one instance and the launch of the next.
type Reservation struct {
	Provider  string `cbor:"1,keyasint,omitempty" level:"6"`
	Host      string `cbor:"2,keyasint,omitempty" level:"6"`
	CPUMillis int32  `cbor:"3,keyasint,omitempty" level:"6"`
	MemoryMiB int32  `cbor:"4,keyasint,omitempty" level:"6"`
}
