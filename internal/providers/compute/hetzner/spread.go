package hetzner

import (
	"context"
	"regexp"

	"github.com/hetznercloud/hcloud-go/v2/hcloud"

	"github.com/asctl/as/internal/providers"
)

const spreadKey = "placementGroup"

// groupIsFull matches Hetzner's error for a full placement group. It matches the text, since the error has had several
// codes.
var groupIsFull = regexp.MustCompile(`contains already \d+ servers|placement_group_member_limit_reached`)

// extras are the provider_config of a configuration.
type extras struct{ PlacementGroup string }

func extrasOf(spec providers.MachineSpec) (x extras, err error) {
	err = spec.DecodeConfig(&x, "hetzner", spreadKey)
	return x, err
}

// SpreadKey implements providers.Spreader.
func (*platform) SpreadKey() string { return spreadKey }

// placementGroup returns the group that the specification names, or nil.
func (p *platform) placementGroup(ctx context.Context, spec providers.MachineSpec) (*hcloud.PlacementGroup, error) {
	x, err := extrasOf(spec)
	if err != nil || x.PlacementGroup == "" {
		return nil, err
	}
	found, err := resolve(ctx, p, "placement group", p.api.PlacementGroup.Get, x.PlacementGroup)
	if err != nil {
		return nil, err
	}
	return found[0], nil
}
