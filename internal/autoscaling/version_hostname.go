package autoscaling

import (
	"encoding/json"
)

// Hostname returns the "hostname" of the version's provider_config, or "".
func (v *ConfigurationVersion) Hostname() string {
	var config struct {
		Hostname string `json:"hostname"`
	}
	_ = json.Unmarshal(v.Template.ProviderConfig, &config) // an empty one names nothing
	return config.Hostname
}
