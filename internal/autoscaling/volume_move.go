package autoscaling

// VolumeMove is a copy of a volume to another host, which then becomes its home.
type VolumeMove struct {
	Target string `cbor:"1,keyasint,omitempty" level:"5"` // the id of a host
}
