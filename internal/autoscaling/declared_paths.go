package autoscaling

import "encoding/json"

// DeclaredPaths are those that an image declares as VOLUME. They tell that an exclusive group will have kept volumes
// before it has any.
type DeclaredPaths struct {
	Image string   `cbor:"1,keyasint,omitempty"`
	Paths []string `cbor:"2,keyasint,omitempty" text:"verbatim"`
}

// KnownDataPaths returns the paths at which the version is known to have data before its first start: the "dataPaths"
// of its provider_config, and those that its image was found to declare.
func (g *Group) KnownDataPaths(v *ConfigurationVersion) []string {
	var config struct {
		DataPaths []string `json:"dataPaths"`
	}
	_ = json.Unmarshal(v.Template.ProviderConfig, &config) // an empty one names nothing
	if g.DeclaredPaths == nil || g.DeclaredPaths.Image != v.Template.Image {
		return config.DataPaths
	}
	return append(config.DataPaths, g.DeclaredPaths.Paths...)
}
