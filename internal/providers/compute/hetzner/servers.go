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

type platform struct {
	settings  Settings
	api       *hcloud.Client
	launching sync.Map // cloud.Server by id, from Create or Start until it runs

	turn         chan struct{} // guards the rest
	token, store string        // that the lookups belong to
	lookups      map[string]lookup
}

var states = map[hcloud.ServerStatus]cloud.State{
	hcloud.ServerStatusInitializing: cloud.Building, hcloud.ServerStatusOff: cloud.Off,
	hcloud.ServerStatusStarting: cloud.Starting, hcloud.ServerStatusDeleting: cloud.Deleting,
}

// Lag implements cloud.EventuallyConsistent.
func (*platform) Lag() time.Duration { return 10 * time.Second }

func (p *platform) List(ctx context.Context, cluster string) ([]cloud.Server, error) {
	ours := hcloud.ListOpts{LabelSelector: cloud.ClusterLabel + "=" + cluster}
	return p.list(ctx, hcloud.ServerListOpts{ListOpts: ours, Sort: []string{"id:asc"}})
}

func (p *platform) Named(ctx context.Context, name string) ([]cloud.Server, error) {
	return p.list(ctx, hcloud.ServerListOpts{Name: name})
}

func (p *platform) list(ctx context.Context, filter hcloud.ServerListOpts) ([]cloud.Server, error) {
	found, err := p.api.Server.AllWithOpts(ctx, filter)
	servers := make([]cloud.Server, len(found))
	for n := 0; n < len(found) && err == nil; n++ {
		servers[n], err = p.describe(ctx, found[n])
	}
	return servers, translate(err)
}

// Get reports a server that Hetzner has removed after a failed creation as Failed, until Delete is called.
func (p *platform) Get(ctx context.Context, id string) (cloud.Server, error) {
	if number(id) <= 0 {
		return cloud.Server{}, providers.Errorf(providers.NotFound, "%q is not the id of a server", id)
	}
	found, _, err := p.api.Server.GetByID(ctx, number(id))
	if found != nil {
		return p.describe(ctx, found)
	}
	if launched, ok := p.launching.Load(id); ok && err == nil {
		if s, err := p.diagnose(ctx, launched.(cloud.Server), 0); err != nil || s.Err != nil {
			return s, err
		}
		p.launching.Delete(id)
	}
	return cloud.Server{}, cmp.Or[error](translate(err), providers.Errorf(providers.NotFound, "server %s is gone", id))
}

func (p *platform) describe(ctx context.Context, from *hcloud.Server) (cloud.Server, error) {
	s := cloud.Server{
		ID: strconv.FormatInt(from.ID, 10), Labels: from.Labels, State: cmp.Or(states[from.Status], cloud.Running),
		Type: from.ServerType.Name, Cores: from.ServerType.Cores, CreateTime: from.Created, Name: from.Name,
	}
	if from.Location != nil {
		s.Zone = from.Location.Name
	}
	if from.Image != nil {
		s.Image = strconv.FormatInt(from.Image.ID, 10)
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
		p.launching.Delete(s.ID)
	}
	s.PoweredOff = s.State == cloud.Off
	s.InDoubt = from.Status != hcloud.ServerStatusRunning
	awaitsNetwork := s.Labels[networkLabel] != "" && len(from.PrivateNet) == 0 && time.Since(s.CreateTime) < time.Hour
	if s.State == cloud.Off && awaitsNetwork {
		s.State = cloud.Building // it would boot without the interface
	} else if _, isNew := p.launching.Load(s.ID); !isNew || s.State != cloud.Off {
		return s, nil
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

func (p *platform) Start(ctx context.Context, s cloud.Server) error {
	p.launching.Store(s.ID, s)
	return translateChange(p.api.Server.Poweron(ctx, &hcloud.Server{ID: number(s.ID)}))
}

// WaitsForShutdown implements cloud.Patient.
func (*platform) WaitsForShutdown() {}

func (p *platform) Stop(ctx context.Context, s cloud.Server, force bool) error {
	if force {
		return translateChange(p.api.Server.Poweroff(ctx, &hcloud.Server{ID: number(s.ID)}))
	}
	return translateChange(p.api.Server.Shutdown(ctx, &hcloud.Server{ID: number(s.ID)}))
}

// Delete leaves the primary IPs to Hetzner, which deletes those that it has created with the server.
func (p *platform) Delete(ctx context.Context, s cloud.Server) error {
	p.launching.Delete(s.ID)
	result, response, err := p.api.Server.DeleteWithResult(ctx, &hcloud.Server{ID: number(s.ID)})
	if hcloud.IsError(err, hcloud.ErrorCodeProtected) {
		return providers.Errorf(providers.Failed,
			"server %s is protected at Hetzner: `hcloud server disable-protection %[1]s delete rebuild` lets it be deleted", s.ID)
	}
	if s.State == cloud.Failed && hcloud.IsError(err, hcloud.ErrorCodeNotFound) {
		return nil // Hetzner has removed it, and only Get still showed it
	}
	return translateChange(result, response, err)
}

// Relabel has to send all labels: Hetzner replaces them, and has no conditional request.
func (p *platform) Relabel(ctx context.Context, s cloud.Server, labels map[string]string) error {
	return translateChange(p.api.Server.Update(ctx, &hcloud.Server{ID: number(s.ID)}, hcloud.ServerUpdateOpts{Labels: labels}))
}
