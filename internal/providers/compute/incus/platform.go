package incus

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/compute/cloud"
)

// platform implements cloud.Platform. The id of a server is its name.
type platform struct {
	settings *Settings
	client   *http.Client
	base     string

	mu     sync.Mutex
	seen   map[string]sighting // by name
	counts map[string]counters // by name, of the last call of Measure

	consoles map[string]console // by instance; guarded by mu
}

func (*platform) Catalog(context.Context) (autoscaling.Catalog, error) {
	return autoscaling.Catalog{}, nil
}

// Store goes by the certificate, which the members of a cluster share. That of a public authority changes too often.
func (p *platform) Store(ctx context.Context) (string, error) {
	if p.settings.isRemote() && p.settings.TLS.CAFile == "" {
		return p.base + "/" + p.settings.Project, nil
	}
	var server struct{ Environment object }
	err := p.call(ctx, http.MethodGet, "", nil, &server)
	return fmt.Sprint(server.Environment["certificate_fingerprint"], "/", p.settings.Project), err
}

func (p *platform) List(ctx context.Context, _ string) (servers []cloud.Server, err error) {
	var all []instance
	var ops operations
	err = p.call(ctx, http.MethodGet, "/instances?recursion=2", nil, &all)
	if err == nil && slices.ContainsFunc(all, instance.mayBeChanging) {
		err = p.call(ctx, http.MethodGet, "/operations?recursion=1", nil, &ops)
	}
	if err != nil {
		return nil, err
	}
	for _, i := range all {
		servers = append(servers, p.observe(i, ops))
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	maps.DeleteFunc(p.seen, func(_ string, s sighting) bool { return time.Since(s.time) > time.Minute })
	return servers, nil
}

func (p *platform) Named(ctx context.Context, name string) ([]cloud.Server, error) {
	s, err := p.Get(ctx, name)
	if isGone(err) {
		return nil, nil
	}
	return []cloud.Server{s}, err
}

var nameSyntax = regexp.MustCompile(`^[A-Za-z0-9-]+$`)

func (p *platform) Get(ctx context.Context, name string) (s cloud.Server, err error) {
	if !nameSyntax.MatchString(name) {
		return s, providers.Errorf(providers.NotFound, "%q is not the name of an instance", name)
	}
	var i instance
	var ops operations
	err = p.call(ctx, http.MethodGet, "/instances/"+name+"?recursion=1", nil, &i)
	if matches(err, noProject) { // it has no machines, so a launch that has failed for that can be cleaned up
		return s, providers.Errorf(providers.NotFound, "%s", err)
	}
	if isGone(err) || i.mayBeChanging() {
		err = cmp.Or(p.call(ctx, http.MethodGet, "/operations?recursion=1", nil, &ops), err)
	}
	switch cause := find(ops.Failure, "Creating", name).Err; {
	case err == nil:
		s = p.observe(i, ops)
	case ops.runs("Creating", name): // it has no record yet, as while its image comes from another member
		err = &providers.Error{Class: providers.Throttled, Message: name + " is being created", RetryAfter: time.Second}
	case cause != "": // the server has deleted it again
		err = fmt.Errorf("%w: %s", err, cause)
	}
	return s, err
}

func isGone(err error) bool { return providers.ClassOf(err) == providers.NotFound }

var (
	noProject = regexp.MustCompile(`Project not found`)
	// noImage is what LXD and Incus say of an unknown image. Neither names it.
	noImage = regexp.MustCompile(`Image alias not found|Image not provided`)
)

func matches(err error, words *regexp.Regexp) bool {
	return err != nil && words.MatchString(err.Error())
}

type object = map[string]any

// extras are the provider_config of a configuration.
type extras struct{ VM bool }

var fingerprint = regexp.MustCompile(`^[0-9a-f]{12,64}$`)

func (*platform) UsedFields() []string {
	return []string{"image", "cpu_millis", "memory_mib", "ports", "user_data"}
}

func (*platform) ValidateSpec(spec providers.MachineSpec) error {
	var x extras
	err := spec.DecodeConfig(&x, "incus", "vm")
	if x.VM && spec.CPUMillis%1000 != 0 {
		return providers.Errorf(providers.InvalidConfiguration, "cpu_millis: a virtual machine needs a multiple of 1000")
	}
	return err
}

func (p *platform) Create(ctx context.Context, name string, spec providers.MachineSpec) (cloud.Server, error) {
	var x extras
	if err := spec.DecodeConfig(&x, "incus", "vm"); err != nil {
		return cloud.Server{}, err
	}
	path, body := "/instances", object{
		"name": name, "type": "container", "profiles": p.settings.Profiles, "config": configOf(spec),
		"source": object{"type": "image", "alias": spec.Image},
	}
	if fingerprint.MatchString(spec.Image) {
		body["source"] = object{"type": "image", "fingerprint": spec.Image}
	}
	if x.VM {
		body["type"] = "virtual-machine"
	}
	if spec.Network != "" {
		body["devices"] = object{"eth0": object{"type": "nic", "name": "eth0", "network": spec.Network}}
	}
	if spec.Zone != "default" {
		path += "?target=" + url.QueryEscape("@"+spec.Zone)
	}
	err := p.change(ctx, http.MethodPost, path, body)
	if matches(err, noImage) {
		err = providers.Errorf(providers.InvalidConfiguration, "the server has no image %q, so copy it there (%s)", spec.Image, err)
	}
	return cloud.Server{ID: name, State: cloud.Building}, err
}

const allowanceFormat = "%dms/100ms"

func configOf(spec providers.MachineSpec) map[string]string {
	config := map[string]string{}
	for key, value := range spec.Labels {
		config[labelPrefix+key] = value
	}
	if spec.UserData != "" {
		config["cloud-init.user-data"] = spec.UserData
	}
	if spec.MemoryMiB > 0 {
		config["limits.memory"] = fmt.Sprintf("%dMiB", spec.MemoryMiB)
	}
	if spec.CPUMillis > 0 {
		config["limits.cpu"] = strconv.Itoa(int(spec.CPUMillis+999) / 1000)
	}
	if spec.CPUMillis%1000 != 0 {
		config["limits.cpu.allowance"] = fmt.Sprintf(allowanceFormat, (spec.CPUMillis+9)/10)
	}
	return config
}

func (p *platform) Start(ctx context.Context, s cloud.Server) error {
	return p.change(ctx, http.MethodPut, "/instances/"+s.ID+"/state", object{"action": "start"})
}

// Resume implements cloud.Resumer.
func (p *platform) Resume(ctx context.Context, s cloud.Server) error { return p.Start(ctx, s) }

// WaitsForShutdown implements cloud.Patient.
func (*platform) WaitsForShutdown() {}

func (p *platform) Stop(ctx context.Context, s cloud.Server, force bool) error {
	path := "/instances/" + s.ID + "/state"
	if force {
		return p.change(ctx, http.MethodPut, path, object{"action": "stop", "force": true})
	}
	return p.call(ctx, http.MethodPut, path, object{"action": "stop", "timeout": -1}, &operation{})
}

// Delete stops the machine first, or else the server refuses.
func (p *platform) Delete(ctx context.Context, s cloud.Server) error {
	if err := p.Stop(ctx, s, true); err != nil {
		return err
	}
	return p.change(ctx, http.MethodDelete, "/instances/"+s.ID, nil)
}
