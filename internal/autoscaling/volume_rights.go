package autoscaling

// VolumeOwner records whose a volume of one host is. It outlasts the group, and a restore.
type VolumeOwner struct {
	Provider string `cbor:"1,keyasint,omitempty"`
	Name     string `cbor:"2,keyasint,omitempty"`
	Host     string `cbor:"3,keyasint,omitempty"`
	// Namespace and Group name the group by its id, as grants do.
	Namespace string `cbor:"4,keyasint,omitempty"`
	Group     string `cbor:"5,keyasint,omitempty"`
	// Cleanup is set from the end of a move until the host has done it.
	Cleanup VolumeCleanup `cbor:"6,keyasint,omitempty"`
}

// Is reports whether the group is the owner.
func (o *VolumeOwner) Is(g *Group) bool { return o.Namespace == g.Namespace && o.Group == g.ID }

// VolumeRights says with whom a group may share volumes. It keeps the rights of its editors for its launches.
type VolumeRights struct {
	// Scope is what all callers could edit who have chosen the group's volumes or hosts.
	Scope EditScope `cbor:"1,keyasint,omitempty"`
	// Shares are the exceptions that an editor of both groups has set up.
	Shares []VolumeShare `cbor:"2,keyasint,omitempty"`
}

// EditScope is the set of groups that a caller may edit. A greater value is narrower.
type EditScope uint8

// The scopes of grants.
const (
	ScopeCluster EditScope = iota
	ScopeNamespace
	ScopeGroup
)

// VolumeShare lets a group mount a volume that another group has, too.
type VolumeShare struct {
	Provider  string `cbor:"1,keyasint,omitempty"`
	Volume    string `cbor:"2,keyasint,omitempty"`
	Namespace string `cbor:"3,keyasint,omitempty"`
	Group     string `cbor:"4,keyasint,omitempty"`
	Writable  bool   `cbor:"5,keyasint,omitempty"`
}
