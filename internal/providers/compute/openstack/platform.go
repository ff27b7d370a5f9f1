package openstack

import (
	"cmp"
	"context"
	"maps"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"time"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/compute/cloud"
)

const (
	tagPrefix                   = cloud.ClusterLabel + "=" // users can filter by tags, not by metadata
	maxUserData                 = 65535 / 4 * 3            // Nova bounds the base64
	maxShutdown                 = 10 * time.Minute         // on a dead hypervisor a stop never ends, but a delete does
	powerShutdown, powerCrashed = 4, 6
)

type platform struct {
	settings Settings
	client   *http.Client
	sessions cache[session]
	lookups  cache[[]resource]
}

func (p *platform) UsedFields() []string {
	return []string{"image", "instance_types", "ports", "user_data"}
}

func (p *platform) ValidateSpec(spec providers.MachineSpec) error {
	if spec.InstanceType == "" {
		return invalid("instance_types: OpenStack needs a flavor")
	}
	if len(spec.UserData) > maxUserData {
		return invalid("user_data: has %d bytes, and Nova accepts at most %d", len(spec.UserData), maxUserData)
	}
	_, err := extrasOf(spec)
	return err
}

// Lag implements cloud.EventuallyConsistent.
func (*platform) Lag() time.Duration { return 10 * time.Second }

func (p *platform) Store(ctx context.Context) (string, error) {
	s, err := p.sessions.get(ctx, "", sessionAge, p.login)
	return s.store, err
}

func (p *platform) List(ctx context.Context, cluster string) ([]cloud.Server, error) {
	return p.servers(ctx, "tags="+url.QueryEscape(tagPrefix+cluster))
}

func (p *platform) Named(ctx context.Context, name string) ([]cloud.Server, error) {
	return p.servers(ctx, "name="+url.QueryEscape("^"+regexp.QuoteMeta(name)+"$"))
}

func (p *platform) servers(ctx context.Context, filter string) (all []cloud.Server, err error) {
	found, err := list(ctx, p, "compute", "servers", "/detail?"+filter, func(s server) string { return s.ID })
	for _, s := range slices.DeleteFunc(found, server.isDeleted) {
		listed := s.convert()
		listed.Err = nil // Get knows more about the cause
		all = append(all, listed)
	}
	return all, err
}

var idSyntax = regexp.MustCompile(`^[0-9a-f-]+$`)

func (p *platform) Get(ctx context.Context, id string) (cloud.Server, error) {
	if !idSyntax.MatchString(id) { // a name may be another path, such as "detail"
		return cloud.Server{}, providers.Errorf(providers.NotFound, "%q is not the id of a server", id)
	}
	var response struct{ Server server }
	err := p.request(ctx, "compute", http.MethodGet, "servers/"+url.PathEscape(id), nil, &response)
	if response.Server.isDeleted() {
		err = providers.Errorf(providers.NotFound, "server %s is deleted", id)
	}
	s := response.Server.convert()
	if providers.ClassOf(s.Err) == providers.OutOfCapacity {
		s.Err = p.blameGroup(ctx, id, s.Err)
	}
	return s, err
}

func (p *platform) Create(ctx context.Context, name string, spec providers.MachineSpec) (cloud.Server, error) {
	flavor, flavorErr := p.resolve(ctx, "flavor", spec.InstanceType)
	image, imageErr := p.resolve(ctx, "image", spec.Image)
	network, networkErr := p.resolve(ctx, "network", cmp.Or(spec.Network, p.settings.Network))
	x, extrasErr := extrasOf(spec)
	serverGroup, groupErr := p.resolve(ctx, "server group", x.ServerGroup)
	if err := cmp.Or(flavorErr, imageErr, networkErr, extrasErr, groupErr); err != nil {
		return cloud.Server{}, err
	}
	groups := []map[string]string{}
	for _, group := range p.settings.SecurityGroups {
		groups = append(groups, map[string]string{"name": group})
	}
	body := map[string]any{
		"name": name, "metadata": spec.Labels, "tags": []string{tagPrefix + spec.Labels[cloud.ClusterLabel]},
		"flavorRef": flavor, "imageRef": image, "networks": "auto", "security_groups": groups,
		"user_data": []byte(spec.UserData),
	}
	if p.settings.KeyName != "" {
		body["key_name"] = p.settings.KeyName
	}
	if cmp.Or(spec.Zone, "default") != "default" {
		body["availability_zone"] = spec.Zone
	}
	if network != "" {
		body["networks"] = []map[string]string{{"uuid": network}}
	}
	request := map[string]any{"server": body}
	if serverGroup != "" {
		request["os:scheduler_hints"] = map[string]string{"group": serverGroup}
	}
	var response struct{ Server server }
	err := p.request(ctx, "compute", http.MethodPost, "servers", request, &response)
	if err != nil && groupIsFull.MatchString(err.Error()) {
		err = cloud.SpreadIsFull(spreadKey, x.ServerGroup, err)
	}
	return cloud.Server{ID: response.Server.ID, State: cloud.Building}, err
}

// Start has nothing to do: Nova boots on create, so no server is cloud.Off.
func (p *platform) Start(context.Context, cloud.Server) error { return nil }

// Resume implements cloud.Resumer.
func (p *platform) Resume(ctx context.Context, s cloud.Server) error {
	return p.request(ctx, "compute", http.MethodPost, "servers/"+s.ID+"/action", map[string]any{"os-start": nil}, nil)
}

// Stop cannot force. Nova cuts the power after its own timeout.
func (p *platform) Stop(ctx context.Context, s cloud.Server, _ bool) error {
	err := p.request(ctx, "compute", http.MethodPost, "servers/"+s.ID+"/action", map[string]any{"os-stop": nil}, nil)
	if providers.ClassOf(err) == providers.Conflict { // it is under way or done
		return nil
	}
	return err
}

func (p *platform) Delete(ctx context.Context, s cloud.Server) error {
	return p.request(ctx, "compute", http.MethodDelete, "servers/"+s.ID, nil, nil)
}

// Relabel sets the tag last and removes it first, so that a server that is listed has its metadata.
func (p *platform) Relabel(ctx context.Context, s cloud.Server, labels map[string]string) error {
	path := "servers/" + s.ID
	metadata := map[string]any{"metadata": labels}
	if cluster := labels[cloud.ClusterLabel]; cluster != "" {
		if err := p.request(ctx, "compute", http.MethodPut, path+"/metadata", metadata, nil); err != nil {
			return err
		}
		return p.request(ctx, "compute", http.MethodPut, path+"/tags/"+url.PathEscape(tagPrefix+cluster), nil, nil)
	}
	if !s.IsPartlyLabelled {
		tag := url.PathEscape(tagPrefix + s.Labels[cloud.ClusterLabel])
		if err := p.request(ctx, "compute", http.MethodDelete, path+"/tags/"+tag, nil, nil); err != nil {
			return err
		}
	}
	return p.request(ctx, "compute", http.MethodPut, path+"/metadata", metadata, nil)
}

type server struct {
	ID, Name, Status string
	Tags             []string
	Zone             string `json:"OS-EXT-AZ:availability_zone"`
	Created, Updated time.Time
	Metadata         map[string]string
	Task             string `json:"OS-EXT-STS:task_state"`
	Power            int    `json:"OS-EXT-STS:power_state"`
	Launched         string `json:"OS-SRV-USG:launched_at"`
	Fault            struct{ Message string }
	Addresses        map[string][]address // by network
	Image            any                  // an object, or "" for a server that boots from a volume
	Flavor           struct {
		Name string `json:"original_name"`
	}
}

type address struct {
	Addr    string
	Version int
	Type    string `json:"OS-EXT-IPS:type"` // "fixed" sorts before "floating"
}

func (s server) isDeleted() bool { return s.Status == "DELETED" || s.Status == "SOFT_DELETED" }

func (s server) state() cloud.State {
	hasLostPower := s.Power == powerShutdown || s.Power == powerCrashed
	switch {
	case s.Task == "deleting":
		return cloud.Deleting
	case s.Status == "BUILD":
		return cloud.Building
	case s.Task == "powering-on": // its status is still SHUTOFF
		return cloud.Starting
	case s.Status == "ERROR" && s.Launched == "":
		return cloud.Failed
	case s.Status == "ERROR" && hasLostPower, // after a failed migration, the guest often runs on
		s.Task == "powering-off" && time.Since(s.Updated) > maxShutdown,
		slices.Contains([]string{"SHUTOFF", "PAUSED", "SUSPENDED", "RESCUE", "SHELVED", "SHELVED_OFFLOADED"}, s.Status):
		return cloud.Stopped
	}
	return cloud.Running
}

func (s server) convert() cloud.Server {
	c := cloud.Server{ID: s.ID, Labels: s.Metadata, State: s.state(), Type: s.Flavor.Name, CreateTime: s.Created}
	c.Name = s.Name
	c.Zone = s.Zone
	c.InDoubt = s.Status != "ACTIVE" || s.Task == "powering-off"
	if cluster := s.Metadata[cloud.ClusterLabel]; cluster != "" && s.Launched != "" { // a build may lack its tags
		c.IsPartlyLabelled = !slices.Contains(s.Tags, tagPrefix+cluster)
	}
	if image, ok := s.Image.(map[string]any); ok {
		c.Image, _ = image["id"].(string)
	}
	if c.State == cloud.Stopped {
		c.Message = cmp.Or(s.Fault.Message, s.Task, "Nova reports "+s.Status)
		c.PoweredOff = s.Status == "SHUTOFF"
		c.IsResumable = c.PoweredOff
	}
	if c.State == cloud.Failed && s.Fault.Message != "" {
		c.Err = classify(s.Fault.Message, providers.Errorf(providers.Failed, "%s", s.Fault.Message))
	}
	all := slices.Concat(slices.Collect(maps.Values(s.Addresses))...)
	slices.SortFunc(all, func(a, b address) int {
		return cmp.Or(cmp.Compare(a.Type, b.Type), a.Version-b.Version, cmp.Compare(a.Addr, b.Addr))
	})
	for _, a := range all {
		c.Addresses = append(c.Addresses, a.Addr)
	}
	return c
}
