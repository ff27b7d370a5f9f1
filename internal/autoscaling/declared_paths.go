package autoscaling

import "encoding/json"

// An exclusive group keeps a volume for each VOLUME of its image. Such a group should not start on a rented host, which takes
// its volumes with it when it is given back. But a launch may learn what the image declares only after it was placed on such a
// host. The group then remembers the paths, so that no host is rented for that image again.

// DeclaredPaths are the paths that Image declares as VOLUME. They say nothing about a version with another image.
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
