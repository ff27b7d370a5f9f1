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
