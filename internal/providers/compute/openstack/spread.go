package openstack

import (
	"context"
	"net/http"
	"regexp"
	"slices"

	"github.com/asctl/as/internal/autoscaling/phrase"
	"github.com/asctl/as/internal/providers"
)

const spreadKey = "serverGroup"

var groupIsFull = regexp.MustCompile(`too many servers in group`)

// extras are the provider_config of a configuration.
type extras struct{ ServerGroup string }

func extrasOf(spec providers.MachineSpec) (x extras, err error) {
	err = spec.DecodeConfig(&x, "openstack", spreadKey)
	return x, err
}

// SpreadKey implements providers.Spreader.
func (*platform) SpreadKey() string { return spreadKey }

// serverGroups reads the groups with their present members. Nova pages them only on request.
func (p *platform) serverGroups(ctx context.Context) ([]resource, error) {
	var response struct {
		Groups []resource `json:"server_groups"`
	}
	err := p.request(ctx, "compute", http.MethodGet, "os-server-groups", nil, &response)
	return response.Groups, err
}

// blameGroup names the server's group in a lack of capacity, if that keeps it off the hosts of other servers. Nova says
// "No valid host" for both causes, and another zone may help against either.
func (p *platform) blameGroup(ctx context.Context, id string, noHost error) error {
	groups, _ := p.serverGroups(ctx) // otherwise Nova's words are all that is known
	for _, g := range groups {
		excludesHosts := slices.Contains(g.Policies, "anti-affinity") && len(g.Members) > 1
		if excludesHosts && slices.Contains(g.Members, id) {
			return providers.Errorf(providers.OutOfCapacity, "the "+phrase.SpreadIsFull+
				": no host of the zone has both capacity and none of its servers: %w", spreadKey, g.Name, noHost)
		}
	}
	return noHost
}
