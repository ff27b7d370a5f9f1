package autoscaling

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"
)

// VolumeHome records the host that has the data of a named volume. It outlasts the group.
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
	Namespace string `cbor:"7,keyasint,omitempty" level:"4"`
}

// IsOn reports whether the host has the volume's data.
func (v *VolumeHome) IsOn(h *Host) bool {
	sameStore := v.Store == "" || v.Store == h.Store
	return v.Host == h.ID && sameStore
}

// Volumes returns the named volumes of a provider_config, and whether each is writable. Its key "volumes" has
// NAME:PATH, with :ro or :rw or neither.
func Volumes(providerConfig []byte) map[string]bool {
	var config struct {
		Volumes []string `json:"volumes"`
	}
	if json.Unmarshal(providerConfig, &config) != nil {
		return nil
	}
	writable := map[string]bool{}
	for _, volume := range config.Volumes {
		if name, path, ok := strings.Cut(volume, ":"); ok {
			writable[name] = writable[name] || !strings.HasSuffix(path, ":ro")
		}
	}
	return writable
}

// WritableVolumes returns the names of the volumes that machines of the version write, in order. v may be nil.
func (v *ConfigurationVersion) WritableVolumes() []string {
	if v == nil {
		return nil
	}
	writable := Volumes(v.Template.ProviderConfig)
	return slices.DeleteFunc(slices.Sorted(maps.Keys(writable)), func(name string) bool { return !writable[name] })
}

// HealthyPercents returns the bounds that replacements keep. An exclusive group has no surge.
func (g *GroupSpec) HealthyPercents() (least, most int32) {
	if g.Exclusive {
		return 0, 100
	}
	return g.Maintenance.Percents()
}

// ValidateExclusive refuses the settings that a group cannot have if it is exclusive or shares volumes.
func ValidateExclusive(g *GroupSpec) error {
	if err := checkSharedVolumes(g); err != nil {
		return err
	}
	switch {
	case !g.Exclusive:
		return nil
	case g.Max != 1:
		return FieldErrorf("max_size", "is %d, and must be 1 in an exclusive group", g.Max)
	case g.HasWarmPool():
		return FieldErrorf("warm_pool", "an exclusive group cannot have one: it never has two machines")
	case g.Maintenance.MinHealthyPercent >= 100:
		return FieldErrorf("maintenance.min_healthy_percent",
			"must be below 100 in an exclusive group: its instance stops before the successor starts")
	}
	return nil
}
