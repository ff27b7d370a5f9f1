package fsm

import (
	"iter"

	"github.com/asctl/as/internal/autoscaling"
)

var volumeHomes = withMountIndex(flat(
	func(st *state) *table[string, *autoscaling.VolumeHome] { return &st.volumeHomes },
	func(v *autoscaling.VolumeHome) key { return key{a: v.Provider, b: v.Name} },
))

// withMountIndex keeps the table volumeMounts in step with the records.
func withMountIndex(plain records[autoscaling.VolumeHome]) records[autoscaling.VolumeHome] {
	keyOf := func(v *autoscaling.VolumeHome) string {
		return name(v.Mount.Namespace, v.Mount.Group, v.Provider, v.Name)
	}
	indexed := plain
	indexed.put = func(st *state, v *autoscaling.VolumeHome) (*autoscaling.VolumeHome, error) {
		replaced, err := plain.put(st, v)
		if replaced != nil {
			st.volumeMounts.delete(st.mutable, keyOf(replaced))
		}
		if v.Mount.Group != "" {
			edit(&st.volumeMounts, st.mutable).set(keyOf(v), v)
		}
		return replaced, err
	}
	indexed.remove = func(st *state, id key) *autoscaling.VolumeHome {
		removed := plain.remove(st, id)
		if removed != nil {
			st.volumeMounts.delete(st.mutable, keyOf(removed))
		}
		return removed
	}
	return indexed
}

// VolumeHome returns where a volume is, or nil if no exclusive group has mounted it.
func (r Reader) VolumeHome(provider, volume string) *autoscaling.VolumeHome {
	v, _ := r.st.volumeHomes.get(name(provider, volume))
	return v
}

// VolumeHomes returns the records of all volumes, by provider and name.
func (r Reader) VolumeHomes() iter.Seq[*autoscaling.VolumeHome] { return volumeHomes.all(r.st) }

// VolumesMountedBy returns the records whose Mount is of a group with that name, by provider and name.
func (r Reader) VolumesMountedBy(namespace, group string) iter.Seq[*autoscaling.VolumeHome] {
	return values(withPrefix(&r.st.volumeMounts, r.st.mutable, name(namespace, group, "")))
}

func (tx *Tx) DeleteVolumeHome(provider, volume string) {
	tx.delete(kindVolumeHome, key{a: provider, b: volume})
}

func (tx *Tx) PutVolumeHome(v *autoscaling.VolumeHome) { tx.put(kindVolumeHome, v) }

var volumeOwners = permanent(flat(
	func(st *state) *table[string, *autoscaling.VolumeOwner] { return &st.volumeOwners },
	func(o *autoscaling.VolumeOwner) key { return key{a: o.Provider, b: name(o.Name, o.Host)} },
))

// VolumeOwner returns whose a host's volume is, or nil if no group is known to have mounted it.
func (r Reader) VolumeOwner(provider, volume, host string) *autoscaling.VolumeOwner {
	o, _ := r.st.volumeOwners.get(name(provider, volume, host))
	return o
}

// VolumeOwners returns the owners of all volumes, by provider, name and host.
func (r Reader) VolumeOwners() iter.Seq[*autoscaling.VolumeOwner] { return volumeOwners.all(r.st) }

func (tx *Tx) PutVolumeOwner(o *autoscaling.VolumeOwner) { tx.put(kindVolumeOwner, o) }
