package openstack

import (
	"context"
	"net/http"
	"regexp"
	"slices"

	"github.com/asctl/as/internal/autoscaling/phrase"
	"github.com/asctl/as/internal/providers"
)

// spreadKey is the key of provider_config that names a Nova server group, which can keep servers on different hosts.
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

// blameGroup returns noHost with the name of the server's anti-affinity group, if that group has other members. Nova says "No
// valid host" both when the hosts are full and when the group excludes them. Another zone may help in either case.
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
