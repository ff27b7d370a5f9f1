package compose

import (
	"cmp"
	"encoding/json"
	"maps"
	"path"
	"slices"
)

// model is what `docker compose config` prints, as far as the stand-ins need it. The test does not load files as asctl
// does, or it would share asctl's mistakes.
type model struct {
	Name                                string
	Services                            map[string]*service
	Volumes, Networks, Secrets, Configs map[string]resource
}

type resource struct {
	Name, File string
	External   bool
}

type service struct {
	Image, User, Restart string
	WorkingDir           string `json:"working_dir"`
	Entrypoint, Command  []string
	Profiles, Expose     []string
	Ports                []struct{ Target int }
	Volumes              []volume
	Secrets, Configs     []struct{ Source, Target string }
	Ulimits              map[string]json.RawMessage
	Healthcheck          struct {
		Test          []string
		StartInterval string `json:"start_interval"`
	}

	pushed string // replaces an Image with a digest
}

type volume struct {
	Type, Source, Target string
	ReadOnly             bool `json:"read_only"`
}

func (m *model) serviceNames() []string { return slices.Sorted(maps.Keys(m.Services)) }

// imageOf returns the service's image, or the name that Compose gives the one that it builds.
func (m *model) imageOf(name string) string { return cmp.Or(m.Services[name].Image, m.Name+"-"+name) }

// fileTargets returns the paths in the container that have files from outside its image and its volumes.
func (s *service) fileTargets() (targets []string) {
	for _, v := range s.Volumes {
		if v.Type == "bind" {
			targets = append(targets, path.Clean(v.Target))
		}
	}
	for _, secret := range s.Secrets {
		targets = append(targets, below("/run/secrets", cmp.Or(secret.Target, secret.Source)))
	}
	for _, config := range s.Configs {
		targets = append(targets, below("/", cmp.Or(config.Target, config.Source)))
	}
	return targets
}

// below returns the absolute path of a name, which may be relative to the directory.
func below(directory, name string) string {
	if path.IsAbs(name) {
		return path.Clean(name)
	}
	return path.Join(directory, name)
}
