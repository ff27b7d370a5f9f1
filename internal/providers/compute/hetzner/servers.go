package hetzner

import (
	"cmp"
	"context"
	"net"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/hetznercloud/hcloud-go/v2/hcloud"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/compute/cloud"
)

// maxLaunch is the age from which a server that is off is no longer taken for an unfinished launch.
const maxLaunch = time.Hour

type platform struct {
	settings  Settings
	api       *hcloud.Client
	launching sync.Map // cloud.Server by id and by name: Hetzner removes a server whose creation fails

	turn    chan struct{} // guards the rest
	token   string        // that the rest belongs to
	lookups map[string]lookup
	store   string
}

var states = map[hcloud.ServerStatus]cloud.State{
	hcloud.ServerStatusInitializing: cloud.Building, hcloud.ServerStatusOff: cloud.Off,
	hcloud.ServerStatusStarting: cloud.Starting, hcloud.ServerStatusDeleting: cloud.Deleting,
}

func (p *platform) List(ctx context.Context, cluster string) (servers []cloud.Server, err error) {
	filter := hcloud.ListOpts{LabelSelector: cloud.ClusterLabel + "=" + cluster}
	found, err := p.api.Server.AllWithOpts(ctx, hcloud.ServerListOpts{ListOpts: filter, Sort: []string{"id:asc"}})
	servers = make([]cloud.Server, len(found))
	for n := 0; n < len(found) && err == nil; n++ {
		servers[n], err = p.describe(ctx, found[n])
	}
	return servers, translate(err)
}

func (p *platform) Named(ctx context.Context, name string) ([]cloud.Server, error) {
	found, _, err := p.api.Server.GetByName(ctx, name)
	s, err := p.result(ctx, name, found, err)
	if providers.ClassOf(err) == providers.NotFound {
		return nil, nil
	}
	return []cloud.Server{s}, err
}

func (p *platform) Get(ctx context.Context, id string) (cloud.Server, error) {
	found, _, err := p.api.Server.GetByID(ctx, number(id))
	return p.result(ctx, id, found, err)
}

// result reports a server that has vanished in a failed creation as Failed, until Delete is called.
func (p *platform) result(ctx context.Context, key string, found *hcloud.Server, err error) (cloud.Server, error) {
	if err != nil {
		return cloud.Server{}, translate(err)
	}
	if found != nil {
		return p.describe(ctx, found)
	}
	if launched, ok := p.launching.Load(key); ok {
		if s, err := p.diagnose(ctx, launched.(cloud.Server), 0); err != nil || s.Err != nil {
			return s, err
		}
		p.forget(launched.(cloud.Server))
	}
	return cloud.Server{}, providers.Errorf(providers.NotFound, "server %s does not exist", key)
}

func (p *platform) describe(ctx context.Context, from *hcloud.Server) (cloud.Server, error) {
	s := cloud.Server{
		ID: strconv.FormatInt(from.ID, 10), Labels: from.Labels, State: cmp.Or(states[from.Status], cloud.Running),
		Type: from.ServerType.Name, CreateTime: from.Created,
	}
	for _, private := range from.PrivateNet {
		s.Addresses = append(s.Addresses, private.IP.String())
	}
	if public := from.PublicNet; !public.IPv4.IsUnspecified() {
		s.Addresses = append(s.Addresses, public.IPv4.IP.String())
	} else if len(public.IPv6.IP) == net.IPv6len { // a server takes the first address of its /64
		s.Addresses = append(s.Addresses, append(public.IPv6.IP[:net.IPv6len-1], 1).String())
	}
	if s.State == cloud.Running {
		p.forget(s)
	}
	if s.State != cloud.Off || time.Since(s.CreateTime) > maxLaunch {
		return s, nil
	}
	if s.Labels[networkLabel] != "" && len(from.PrivateNet) == 0 {
		s.State = cloud.Building // it would boot without the interface
	}
	return p.diagnose(ctx, s, time.Minute)
}

// diagnose marks a server as Failed if an action of its launch has failed. One request serves all servers.
func (p *platform) diagnose(ctx context.Context, s cloud.Server, maxAge time.Duration) (cloud.Server, error) {
	failed, err := cached(ctx, p, "failed actions", maxAge, func() ([]*hcloud.Action, error) {
		return plain(p.api.Server.Action.List(ctx, hcloud.ActionListOpts{
			ListOpts: hcloud.ListOpts{PerPage: 50}, Status: []hcloud.ActionStatus{"error"}, Sort: []string{"id:desc"},
		}))
	})
	isServer := func(r *hcloud.ActionResource) bool { return r.Type == "server" && r.ID == number(s.ID) }
	for _, a := range failed {
		launches := a.Command == "create_server" || a.Command == "attach_to_network" || a.Command == "start_server"
		if launches && slices.ContainsFunc(a.Resources, isServer) {
			class := classes[hcloud.ErrorCode(a.ErrorCode)]
			if class != providers.OutOfCapacity && class != providers.QuotaExceeded {
				class = providers.Failed
			}
			s.State, s.Err = cloud.Failed, providers.Errorf(class, "%s: %s (%s)", a.Command, a.ErrorMessage, a.ErrorCode)
		}
	}
	return s, err
}

func (p *platform) forget(s cloud.Server) {
	p.launching.Delete(s.ID)
	p.launching.Delete(cloud.Name(s.Labels[cloud.InstanceLabel]))
}

func (p *platform) Start(ctx context.Context, s cloud.Server) error {
	return translateChange(p.api.Server.Poweron(ctx, &hcloud.Server{ID: number(s.ID)}))
}

func (p *platform) Stop(ctx context.Context, s cloud.Server, force bool) error {
	if force {
		return translateChange(p.api.Server.Poweroff(ctx, &hcloud.Server{ID: number(s.ID)}))
	}
	return translateChange(p.api.Server.Shutdown(ctx, &hcloud.Server{ID: number(s.ID)}))
}

// Delete leaves the primary IPs to Hetzner, which deletes those that it has created with the server.
func (p *platform) Delete(ctx context.Context, s cloud.Server) error {
	p.forget(s)
	return translateChange(p.api.Server.DeleteWithResult(ctx, &hcloud.Server{ID: number(s.ID)}))
}
