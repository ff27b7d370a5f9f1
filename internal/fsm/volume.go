package fsm

import (
	"iter"

	"github.com/asctl/as/internal/autoscaling"
)

var volumeHomes = permanent(flat(
	func(st *state) *table[string, *autoscaling.VolumeHome] { return &st.volumeHomes },
	func(v *autoscaling.VolumeHome) key { return key{a: v.Provider, b: v.Name} },
)).fromLevel(3)

// VolumeHome returns where a volume is, or nil if no exclusive group has mounted it.
func (r Reader) VolumeHome(provider, volume string) *autoscaling.VolumeHome {
	v, _ := r.st.volumeHomes.get(name(provider, volume))
	return v
}

// VolumeHomes returns the records of all volumes, by provider and name.
func (r Reader) VolumeHomes() iter.Seq[*autoscaling.VolumeHome] { return volumeHomes.all(r.st) }

// PutVolumeHome panics below state level 3.
func (tx *Tx) PutVolumeHome(v *autoscaling.VolumeHome) { tx.put(kindVolumeHome, v) }

var volumeOwners = permanent(flat(
	func(st *state) *table[string, *autoscaling.VolumeOwner] { return &st.volumeOwners },
	func(o *autoscaling.VolumeOwner) key { return key{a: o.Provider, b: name(o.Name, o.Host)} },
)).fromLevel(4)

// VolumeOwner returns whose a host's volume is, or nil if no group is known to have mounted it.
func (r Reader) VolumeOwner(provider, volume, host string) *autoscaling.VolumeOwner {
	o, _ := r.st.volumeOwners.get(name(provider, volume, host))
	return o
}

// VolumeOwners returns the owners of all volumes, by provider, name and host.
func (r Reader) VolumeOwners() iter.Seq[*autoscaling.VolumeOwner] { return volumeOwners.all(r.st) }

// PutVolumeOwner panics below state level 4.
func (tx *Tx) PutVolumeOwner(o *autoscaling.VolumeOwner) { tx.put(kindVolumeOwner, o) }
