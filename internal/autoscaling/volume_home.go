package autoscaling

import "github.com/asctl/as/internal/autoscaling/note"

// VolumeHome records the host that has the data of a volume. It outlasts the group. Package volumes has its states.
type VolumeHome struct {
	Provider string `cbor:"1,keyasint,omitempty"`
	Name     string `cbor:"2,keyasint,omitempty"`
	Host     string `cbor:"3,keyasint,omitempty"`
	// Store is the host's. With another one, the host has lost its data. Without one, Host is only where a launch was
	// placed, and the engines have not confirmed it.
	Store string `cbor:"4,keyasint,omitempty"`
	// Group is the exclusive group that mounted the volume last, or one of those that share it.
	Group UID `cbor:"5,keyasint,omitempty"`
	// Released lets the next launch go elsewhere if this host cannot take it.
	Released bool `cbor:"6,keyasint,omitempty"`
	// Namespace is set for a shared volume. All groups of that namespace which list the volume follow the record.
	Namespace string `cbor:"7,keyasint,omitempty"`
	// Mount is where an exclusive group had the volume last. A group of that name gets it there without naming it.
	Mount VolumeMount `cbor:"8,keyasint,omitempty"`
	// Kept is set if the provider has created the volume for a path that an image declares.
	Kept bool `cbor:"9,keyasint,omitempty"`
	// Left is set once the group of Mount has served without the volume.
	Left bool `cbor:"10,keyasint,omitempty"`
	// Doubt is set if the volume was created while hosts were silent, until none of them has one of that name.
	Doubt *VolumeDoubt `cbor:"11,keyasint,omitempty"`
	// Move is set while the volume is copied to another host. No group that follows it starts meanwhile.
	Move *VolumeMove `cbor:"12,keyasint,omitempty"`
	// Below is the volume in which a kept one lies. Whoever mounts that one gets this one, too.
	Below string `cbor:"13,keyasint,omitempty"`
	// Within is the path of a kept volume, relative to that of Below.
	Within string `cbor:"14,keyasint,omitempty"`
	// ID is what the volume's backups are filed under, whatever becomes of its names. It is set with its schedule.
	ID string `cbor:"15,keyasint,omitempty"`
	// Hostnames are those of the machines of its exclusive writers. Some programs file their data under them.
	Hostnames WriterHostnames `cbor:"16,keyasint,omitempty" text:"verbatim"`
}

// VolumeMount is a path of a group. It has the group's name, because it also holds for a successor of that name.
type VolumeMount struct {
	Namespace string `cbor:"1,keyasint,omitempty"`
	Group     string `cbor:"2,keyasint,omitempty"`
	Path      string `cbor:"3,keyasint,omitempty"`
}

// VolumeDoubt says where the data of a new volume may really be.
type VolumeDoubt struct {
	// Hosts are those that have not responded since, or have a volume of that name, in order.
	Hosts []string `cbor:"1,keyasint,omitempty"`
	// Copies are the new volume and its namesakes, once there is one.
	Copies []VolumeCopy `cbor:"2,keyasint,omitempty"`
}

// VolumeCopy is what a host has reported about a volume.
type VolumeCopy struct {
	Host       string `cbor:"1,keyasint,omitempty"`
	SizeBytes  int64  `cbor:"2,keyasint,omitempty"` // -1: unknown
	CreateTime Time   `cbor:"3,keyasint,omitempty" time:"history"`
	Name       string `cbor:"4,keyasint,omitempty"`
}

// IsOn reports whether the host has the volume's data.
func (v *VolumeHome) IsOn(h *Host) bool {
	sameStore := v.Store == "" || v.Store == h.Store
	return v.Host == h.ID && sameStore
}

// DescribeMove says what the groups of a volume with a Move wait for.
func (v *VolumeHome) DescribeMove() note.Note {
	if v.Move.IsRestore() {
		return note.VolumeAwaitsRestore(v.Name, v.Move.Target)
	}
	return note.VolumeAwaitsMove(v.Name, v.Host, v.Move.Target)
}
