package load

import (
	"slices"

	"github.com/compose-spec/compose-go/v2/types"

	"github.com/asctl/as/cmd/asctl/compose/translate"
)

// spendVariables charges a service's copy of its variables, wherever they come from.
func (r *reader) spendVariables(at translate.Position, service types.ServiceConfig) {
	var c cost
	for name, value := range service.Environment {
		if value != nil {
			c.copies++
			c.copiedBytes += len(name) + len(*value)
		}
	}
	if c.copies > maxServiceVariables {
		r.stop(at, "%s: %d variables are too many for a service: give it only its own", service.Name, c.copies)
	}
	r.spend(at, c)
}

// spendFiles charges a service's copy of its bound files, configs and secrets, although each is read only once.
func (r *reader) spendFiles(in *translate.Input, service types.ServiceConfig) {
	var c cost
	add := func(path, inline string) {
		c.copiedBytes += len(inline)
		if content := in.Contents[path]; content != nil {
			for _, f := range content.Files {
				c.copies++
				c.copiedBytes += len(f.Text)
			}
		}
	}
	for _, v := range service.Volumes {
		add(v.Source, "")
	}
	for _, use := range service.Configs {
		config := in.Project.Configs[use.Source]
		add(config.File, config.Content)
	}
	for _, use := range service.Secrets {
		secret := in.Project.Secrets[use.Source]
		add(secret.File, secret.Content)
	}
	at := in.Origin.Position("services", service.Name)
	if c.copies > maxServiceFiles {
		r.stop(at, "%s: it has %d files, and may have %d: put some into the image",
			service.Name, c.copies, translate.MaxFiles)
	}
	r.spend(at, c)
}

// dropCopies spares the translation the cost of a refused project. Its services and volumes stay, so that a project
// which runs can still be deleted.
func dropCopies(project *types.Project) {
	isBound := func(v types.ServiceVolumeConfig) bool { return v.Type == types.VolumeTypeBind }
	for name, service := range project.Services {
		service.Environment = nil
		service.Configs = nil
		service.Secrets = nil
		service.Volumes = slices.DeleteFunc(service.Volumes, isBound)
		project.Services[name] = service
	}
}
