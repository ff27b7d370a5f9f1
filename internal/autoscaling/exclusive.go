package autoscaling

import (
	"encoding/json"
	"maps"
	"path"
	"slices"
	"strings"
)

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

// Inherits reports whether a machine of the version may get the volume that its group had at the path before: the
// version names none there, and does not list the path in "disposablePaths".
func (v *ConfigurationVersion) Inherits(target string) bool {
	var config struct {
		Volumes         []string `json:"volumes"`
		DisposablePaths []string `json:"disposablePaths"`
	}
	_ = json.Unmarshal(v.Template.ProviderConfig, &config) // an empty one names nothing
	taken := config.DisposablePaths
	for _, volume := range config.Volumes {
		if parts := strings.Split(volume, ":"); len(parts) > 1 {
			taken = append(taken, parts[1])
		}
	}
	return !slices.ContainsFunc(taken, func(other string) bool { return path.Clean(other) == target })
}

// WritableVolumes returns the names of the volumes that machines of the version write, in order. v may be nil.
func (v *ConfigurationVersion) WritableVolumes() []string {
	if v == nil {
		return nil
	}
	writable := Volumes(v.Template.ProviderConfig)
	return slices.DeleteFunc(slices.Sorted(maps.Keys(writable)), func(name string) bool { return !writable[name] })
}

// FailsOver reports whether the group is exclusive, except for machines without data on lost hosts.
func (g *GroupSpec) FailsOver() bool { return g.Exclusive && g.Failover }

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

// MountPath returns where machines of the version have a named volume, preferably for writing; or "".
func (v *ConfigurationVersion) MountPath(name string) (found string) {
	var config struct{ Volumes []string }
	_ = json.Unmarshal(v.Template.ProviderConfig, &config) // an empty one names nothing
	for _, volume := range config.Volumes {
		place, isNamed := strings.CutPrefix(volume, name+":")
		if !isNamed {
			continue
		}
		target, mode, _ := strings.Cut(place, ":")
		found = path.Clean(target)
		if mode != "ro" {
			break
		}
	}
	return found
}
