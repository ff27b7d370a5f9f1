package docker

import (
	"encoding/json"
	"slices"
	"strings"

	"github.com/moby/moby/api/types/container"

	"github.com/asctl/as/internal/providers"
)

// labelSecrets names the variables of a container that are secrets, separated by commas.
const labelSecrets = ownLabels + "secrets"

// labelSecretFiles has the secrets of a container's files, sealed, as JSON by path.
const labelSecretFiles = ownLabels + "secret-files"

func sealedFiles(spec providers.MachineSpec) string {
	sealed := map[string]providers.Secret{}
	for _, f := range spec.Files {
		if f.Secret != "" {
			sealed[f.Path] = spec.Secrets[f.Path]
		}
	}
	text, _ := json.Marshal(sealed) // leaves out the values
	return string(text)
}

// maskOf returns the mask for the secrets that a container was created with.
func (e *engine) maskOf(c *container.InspectResponse) *providers.Mask {
	mask := &providers.Mask{}
	if c.Config == nil || c.Config.Labels[labelSecrets] == "" {
		return mask
	}
	var sealed map[string]providers.Secret
	_ = json.Unmarshal([]byte(c.Config.Labels[labelSecretFiles]), &sealed) // older containers have none
	for path, s := range sealed {
		value, err := e.node.OpenSecret(s.Name, s.KeyID, s.Sealed)
		if err != nil && e.node.SecretsOf != nil { // the master key was replaced, and the secret set again
			value = e.node.SecretsOf(c.Config.Labels[labelInstance])[path].Value
		}
		mask.Add(value)
	}
	names := strings.Split(c.Config.Labels[labelSecrets], ",")
	for _, variable := range c.Config.Env {
		if name, value, _ := strings.Cut(variable, "="); slices.Contains(names, name) {
			mask.Add(value)
		}
	}
	return mask
}
