package server

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/accesslist/file"
	"github.com/asctl/as/internal/providers/accesslist/mariadb"
	"github.com/asctl/as/internal/providers/accesslist/nftables"
	"github.com/asctl/as/internal/providers/accesslist/postgres"
	"github.com/asctl/as/internal/providers/balancer/builtin"
	"github.com/asctl/as/internal/providers/balancer/haproxy"
	"github.com/asctl/as/internal/providers/balancer/targetfiles"
	"github.com/asctl/as/internal/providers/compute/cli"
	"github.com/asctl/as/internal/providers/compute/docker"
	"github.com/asctl/as/internal/providers/compute/hetzner"
	"github.com/asctl/as/internal/providers/compute/incus"
	"github.com/asctl/as/internal/providers/compute/libvirt"
	"github.com/asctl/as/internal/providers/compute/openstack"
	"github.com/asctl/as/internal/providers/compute/plugin"
	"github.com/asctl/as/internal/providers/compute/process"
	"github.com/asctl/as/internal/providers/compute/proxmox"
	"github.com/asctl/as/internal/providers/compute/sim"
	"github.com/asctl/as/internal/providers/configfile"
	"github.com/asctl/as/internal/providers/metricsource/httpjson"
	"github.com/asctl/as/internal/providers/metricsource/prometheus"
	"github.com/asctl/as/internal/providers/metricsource/redis"
	"github.com/asctl/as/internal/providers/metricsource/sql"
)

// The types of providers, by their name in the configuration file. A new type is a package and one line here.
var (
	computeTypes = types[providers.Compute]{
		"cli":       &cli.Settings{},
		"docker":    &docker.Settings{},
		"hetzner":   &hetzner.Settings{},
		"incus":     &incus.Settings{},
		"libvirt":   &libvirt.Settings{},
		"openstack": &openstack.Settings{},
		"plugin":    &plugin.Settings{},
		"process":   &process.Settings{},
		"proxmox":   &proxmox.Settings{},
		"sim":       &sim.Settings{},
	}
	balancerTypes = types[providers.Balancer]{
		"builtin":      &builtin.Settings{},
		"haproxy":      &haproxy.Settings{},
		"target-files": &targetfiles.Settings{},
	}
	accessListTypes = types[providers.AccessList]{
		"file":     &file.Settings{},
		"mariadb":  &mariadb.Settings{},
		"nftables": &nftables.Settings{},
		"postgres": &postgres.Settings{},
	}
	metricSourceTypes = types[providers.MetricSource]{
		"http-json":  &httpjson.Settings{},
		"prometheus": &prometheus.Settings{},
		"redis":      &redis.Settings{},
		"sql":        &sql.Settings{},
	}
)

// types are the types of providers of the contract P. Their settings are only looked at and never changed.
type types[P any] map[string]providers.Settings[P]

// Named are the settings of providers of the contract P, by the providers' names.
type Named[P any] map[string]providers.Settings[P]

// Providers are the providers in the configuration file.
type Providers struct {
	Compute    Named[providers.Compute]
	Balancer   Named[providers.Balancer]
	AccessList Named[providers.AccessList]
	// MetricSource are asked for the values that alarms compare.
	MetricSource Named[providers.MetricSource]
}

// Read reads the key "providers" of a configuration file. Relative paths start at the directory.
func (p *Providers) Read(node *yaml.Node, directory string) error {
	r := &configfile.Reader{Directory: directory}
	for kind, node := range r.Mapping(node, "providers") {
		switch place := "providers." + kind; kind {
		case "compute":
			p.Compute = computeTypes.read(r, &node, place)
		case "balancer":
			p.Balancer = balancerTypes.read(r, &node, place)
		case "access-list":
			p.AccessList = accessListTypes.read(r, &node, place)
		case "metric-source":
			p.MetricSource = metricSourceTypes.read(r, &node, place)
		default:
			r.Errorf(&node, place, "unknown key; the keys are compute, balancer, access-list, metric-source")
		}
	}
	return r.Err()
}

// read reads {NAME: {type: TYPE, …}, …}.
func (t types[P]) read(r *configfile.Reader, node *yaml.Node, place string) Named[P] {
	named := Named[P]{}
	for name, node := range r.Mapping(node, place) {
		place := place + "." + name
		values := r.Mapping(&node, place)
		kind := values["type"].Value
		delete(values, "type")
		if t[kind] == nil {
			r.Errorf(&node, place+".type", "%q must be one of %s", kind, strings.Join(slices.Sorted(maps.Keys(t)), ", "))
			continue
		}
		named[name] = t.defaults(kind)
		r.Struct(values, place, named[name])
	}
	return named
}

// defaults returns new settings of a type.
func (t types[P]) defaults(kind string) providers.Settings[P] {
	settings := reflect.New(reflect.TypeOf(t[kind]).Elem()).Interface().(providers.Settings[P])
	if s, ok := settings.(interface{ SetDefaults() }); ok {
		s.SetDefaults()
	}
	return settings
}

// Validate returns the mistakes in all settings, each beginning with its key. The cluster starts with that many nodes.
func (p *Providers) Validate(nodes int) []error {
	errs := slices.Concat(
		p.Compute.validate("providers.compute", nodes),
		p.Balancer.validate("providers.balancer", nodes),
		p.AccessList.validate("providers.access-list", nodes),
		p.MetricSource.validate("providers.metric-source", nodes),
		validateNamespaces("providers.balancer.%s.pools.%s", p.Balancer.namespaces("Pools")),
		validateNamespaces("providers.access-list.%s.lists.%s", p.AccessList.namespaces("Lists")),
	)
	for name := range p.MetricSource {
		if autoscaling.HasNames(name) {
			errs = append(errs, fmt.Errorf("providers.metric-source.%s: this source always exists; choose another name", name))
		}
	}
	return errs
}

func (n Named[P]) validate(place string, nodes int) (errs []error) {
	for _, name := range slices.Sorted(maps.Keys(n)) {
		if !autoscaling.ValidID(name) {
			errs = append(errs, fmt.Errorf("%s.%s: the name must be %s", place, name, autoscaling.IDSyntax))
		}
		for _, err := range n[name].Validate(nodes) {
			errs = append(errs, fmt.Errorf("%s.%s.%w", place, name, err))
		}
	}
	return errs
}

// Digest returns a text that is equal on nodes whose providers mean the same. Listen addresses and directories are each
// node's own.
func (p *Providers) Digest() string {
	canonical, err := json.Marshal(struct {
		Compute    map[string]any `json:"compute,omitempty"`
		Balancer   map[string]any `json:"balancer,omitempty"`
		AccessList map[string]any `json:"access-list,omitempty"`
		Metrics    map[string]any `json:"metric-source,omitempty"`
	}{
		computeTypes.tag(p.Compute), balancerTypes.tag(p.Balancer), accessListTypes.tag(p.AccessList),
		metricSourceTypes.tag(p.MetricSource),
	})
	if err != nil {
		panic(err) // plain data always encodes
	}
	sum := sha256.Sum256(canonical)
	return hex.EncodeToString(sum[:8])
}

// tag returns {NAME: {TYPE: settings}}.
func (t types[P]) tag(named Named[P]) map[string]any {
	tagged := map[string]any{}
	for name, settings := range named {
		for kind, other := range t {
			if reflect.TypeOf(settings) == reflect.TypeOf(other) {
				tagged[name] = map[string]any{kind: settings}
			}
		}
	}
	return tagged
}

// ProviderType is a type of provider, for the reference of the configuration file.
type ProviderType struct {
	Kind, Name string // such as "compute" and "process"
	Settings   any    // a pointer to a struct with the defaults
}

// ProviderTypes returns all types in the order of the reference.
func ProviderTypes() []ProviderType {
	return slices.Concat(computeTypes.list("compute"), balancerTypes.list("balancer"), accessListTypes.list("access-list"),
		metricSourceTypes.list("metric-source"))
}

func (t types[P]) list(kind string) (all []ProviderType) {
	for _, name := range slices.Sorted(maps.Keys(t)) {
		all = append(all, ProviderType{Kind: kind, Name: name, Settings: t.defaults(name)})
	}
	return all
}
