package hetzner

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/hetznercloud/hcloud-go/v2/hcloud"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/compute/cloud"
)

func (*platform) UsedFields() []string {
	return []string{"image", "instance_types", "ports", "user_data"}
}

func (*platform) ValidateSpec(spec providers.MachineSpec) error {
	if spec.InstanceType == "" {
		return providers.Errorf(providers.InvalidConfiguration, "instance_types: name a server type, such as cx23")
	}
	for _, key := range slices.Sorted(maps.Keys(spec.Labels)) {
		if _, err := hcloud.ValidateResourceLabels(map[string]any{key: spec.Labels[key]}); err != nil {
			return providers.Errorf(providers.InvalidConfiguration, "labels: %w for Hetzner", err)
		}
	}
	_, err := extrasOf(spec)
	return err
}

func (p *platform) Create(ctx context.Context, name string, spec providers.MachineSpec) (s cloud.Server, err error) {
	o := hcloud.ServerCreateOpts{
		Name: name, UserData: spec.UserData, Labels: maps.Clone(spec.Labels), StartAfterCreate: new(false),
		PublicNet: &hcloud.ServerCreatePublicNet{EnableIPv4: p.settings.PublicIPv4, EnableIPv6: true},
	}
	if spec.Zone != autoscaling.DefaultZone {
		o.Location = &hcloud.Location{Name: spec.Zone}
	}
	if o.ServerType, err = p.serverType(ctx, spec.InstanceType, o.Location); err == nil {
		o.Image, err = p.image(ctx, spec.Image, o.ServerType.Architecture)
	}
	if network := cmp.Or(spec.Network, p.settings.Network); network != "" && err == nil {
		o.Labels[networkLabel] = "private"
		o.Networks, err = resolve(ctx, p, "network", p.api.Network.Get, network)
	}
	keys, keysErr := resolve(ctx, p, "SSH key", p.api.SSHKey.Get, p.settings.SSHKeys...)
	firewalls, firewallsErr := resolve(ctx, p, "firewall", p.api.Firewall.Get, p.settings.Firewalls...)
	group, groupErr := p.placementGroup(ctx, spec)
	if err = cmp.Or(err, keysErr, firewallsErr, groupErr); err != nil {
		return s, err
	}
	o.SSHKeys = keys
	o.PlacementGroup = group
	for _, f := range firewalls {
		o.Firewalls = append(o.Firewalls, &hcloud.ServerCreateFirewall{Firewall: *f})
	}
	created, _, err := p.api.Server.Create(ctx, o)
	if err != nil && group != nil && groupIsFull.MatchString(err.Error()) {
		return s, cloud.SpreadIsFull(spreadKey, group.Name, err)
	}
	if err == nil {
		s, err = p.describe(ctx, created.Server)
		p.launching.Store(s.ID, s)
	}
	return s, translate(err)
}

// serverType returns OutOfCapacity also for an unknown type: Hetzner retires types, and the next one may work.
func (p *platform) serverType(ctx context.Context, name string, at *hcloud.Location) (*hcloud.ServerType, error) {
	t, err := cached(ctx, p, "type "+name, lookupAge, func() (*hcloud.ServerType, error) {
		return plain(p.api.ServerType.GetByName(ctx, name))
	})
	isHere := func(o hcloud.ServerTypeLocationPricing) bool {
		isWanted := at == nil || at.Name == o.Location.Name
		return isWanted && isSupported(t, o.Location.Name)
	}
	isOffered := t != nil && slices.ContainsFunc(t.Pricings, isHere)
	if isOffered || err != nil {
		return t, err
	}
	return nil, providers.Errorf(providers.OutOfCapacity, "Hetzner offers no server type %s in this zone", name)
}

// isSupported reports whether a type that has a price at the location can still be ordered there. It ignores Available,
// which can be wrong in both directions: only an order tells whether a type is sold out.
func isSupported(t *hcloud.ServerType, location string) bool {
	for _, l := range t.Locations {
		if l.Location.Name == location {
			return !l.IsDeprecated() || time.Now().Before(l.UnavailableAfter())
		}
	}
	return len(t.Locations) == 0 // the API does not tell
}

// image returns the image with that name or id, or the newest snapshot with that description.
func (p *platform) image(ctx context.Context, name string, arch hcloud.Architecture) (*hcloud.Image, error) {
	all, err := cached(ctx, p, "images for "+name, lookupAge, func() ([]*hcloud.Image, error) {
		all, err := p.api.Image.AllWithOpts(ctx, hcloud.ImageListOpts{
			Status: []hcloud.ImageStatus{"available"}, Sort: []string{"id:desc"}, IncludeDeprecated: true,
		})
		isOther := func(i *hcloud.Image) bool { return cmp.Or(i.Name, i.Description) != name && i.ID != number(name) }
		return slices.DeleteFunc(all, isOther), err
	})
	if n := slices.IndexFunc(all, func(i *hcloud.Image) bool { return i.Architecture == arch }); n >= 0 {
		return all[n], nil
	}
	if len(all) > 0 {
		err = providers.Errorf(providers.OutOfCapacity, "image %s does not exist for %s server types", name, arch)
	}
	return &hcloud.Image{ID: number(name), Name: name}, err // Hetzner has the last word
}

func resolve[T any](ctx context.Context, p *platform, kind string,
	get func(context.Context, string) (*T, *hcloud.Response, error), names ...string) (all []*T, err error) {
	return cached(ctx, p, fmt.Sprint(kind, names), lookupAge, func() ([]*T, error) {
		for _, name := range names {
			found, _, err := get(ctx, name)
			if found == nil {
				return nil, cmp.Or[error](err, providers.Errorf(providers.InvalidConfiguration, "no %s %q exists", kind, name))
			}
			all = append(all, found)
		}
		return all, nil
	})
}
