package ownership

import (
	"encoding/json"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
)

// checkHostname refuses a caller that is limited to groups a container's hostname that was, which may be nil, does not
// have. Docker answers for it on the network of the namespace's service names, so it can take the place of any name.
func (p Policy) checkHostname(tx *fsm.Tx, v, was *autoscaling.ConfigurationVersion) error {
	runsContainers := p.Volumes[v.Template.Provider] != nil
	if !tx.LimitedToGroups || !runsContainers {
		return nil
	}
	name := hostnameOf(v)
	if name == "" || name == hostnameOf(was) {
		return nil
	}
	return denied(tx, "set the hostname %s, which other containers of the namespace may resolve: "+
		"the scope of its grant is limited to groups; an editor of the namespace may", name)
}

func hostnameOf(v *autoscaling.ConfigurationVersion) string {
	var config struct {
		Hostname string `json:"hostname"`
	}
	if v == nil || json.Unmarshal(v.Template.ProviderConfig, &config) != nil {
		return ""
	}
	return config.Hostname
}
