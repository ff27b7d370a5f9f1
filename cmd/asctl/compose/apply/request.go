package apply

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/asctl/as/cmd/asctl/compose/translate"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// The provider, the balancer and the pool of asctl cluster up.
const (
	DefaultProvider = "containers"
	DefaultBalancer = "edge"
	DefaultPool     = "web"
)

// Request is the command line of an apply.
type Request struct {
	// Flags are as typed. A value that ends in "=" confirms that something goes.
	Flags translate.Options
	// Files and EnvFiles are names without their directories, which differ between machines.
	Files, EnvFiles []string
	// HasProjectName reports that -p is given.
	HasProjectName bool
	RenameFrom     string
	RemoveOrphans  bool
	Restore        Restore
	// SkipDataCheck has the services that may start without their data.
	SkipDataCheck []string
}

// Additions returns the flags without the values that only confirm a removal.
func (r Request) Additions() translate.Options {
	isRemoval := func(value string) bool { return strings.HasSuffix(value, "=") }
	o := r.Flags
	o.Hostnames = slices.DeleteFunc(slices.Clone(o.Hostnames), isRemoval)
	o.Ports = slices.DeleteFunc(slices.Clone(o.Ports), isRemoval)
	o.Volumes = slices.DeleteFunc(slices.Clone(o.Volumes), isRemoval)
	return o
}

// valuesFor returns what follows the service and the separator in the values of a flag, in order.
func valuesFor(s *translate.Service, separator string, typed []string) (values []string) {
	for _, one := range typed {
		if name, value, _ := strings.Cut(one, separator); name == s.Name || name == s.ID {
			values = append(values, value)
		}
	}
	slices.Sort(values)
	return values
}

// keptPorts returns the ports that --port gave the service last time, unless the flag names the service again.
func (r Request) keptPorts(s *translate.Service, last record) []string {
	if len(valuesFor(s, "=", r.Flags.Ports)) > 0 {
		return nil
	}
	return last.ports
}

// Options returns those with which to translate a project for the cluster. A name that stays empty has its default.
func Options(outline *translate.Project, r Request, c *Cluster) (o translate.Options, err error) {
	p := &planner{Request: r, Cluster: c, project: outline}
	o = r.Additions()
	for _, s := range outline.Services {
		for _, port := range r.keptPorts(s, readRecord(c.Groups[s.ID].GetLabels())) {
			o.KeptPorts = append(o.KeptPorts, s.Name+"="+port)
		}
	}
	o.Built = p.assumedImages()
	found := p.findPool()
	o.Balancer = cmp.Or(o.Balancer, found.balancer)
	o.Pool = cmp.Or(o.Pool, found.name)
	if o.Provider == "" {
		o.Provider, err = p.findProvider()
	}
	return o, err
}

// findProvider returns the provider that the project runs on, or else the only one that suits it.
func (p *planner) findProvider() (string, error) {
	for _, id := range slices.Sorted(maps.Keys(p.Configurations)) {
		if p.owner().OwnsConfiguration(p.Cluster, id) {
			return p.Configurations[id].Provider, nil
		}
	}
	var withHosts []string
	for _, h := range p.Hosts {
		withHosts = Union(withHosts, []string{h.Provider})
	}
	docker := p.Settings.GetContainerProviders()
	for _, names := range [][]string{common(withHosts, docker), withHosts, docker} {
		switch {
		case slices.Contains(names, DefaultProvider):
			return DefaultProvider, nil
		case len(names) == 1:
			return names[0], nil
		case len(names) > 1 && p.lacksDocker():
			return "", errors.New(noDocker)
		case len(names) > 1:
			return "", fmt.Errorf("the providers %s have hosts: name the one of type docker with --provider",
				strings.Join(names, ", "))
		}
	}
	return "", nil
}

// findPool returns the pool that serves the project's host names, the only one that serves any, or the only one that
// can.
func (p *planner) findPool() pool {
	var own, used, listed []pool
	for _, g := range slices.Concat(p.groups(), p.Elsewhere) {
		for _, r := range routesOf(g) {
			used = Union(used, []pool{r.pool})
			if p.isOwn(g) {
				own = Union(own, []pool{r.pool})
			}
		}
	}
	for _, one := range p.Settings.GetPools() {
		if one.RoutesHostnames {
			listed = append(listed, pool{one.Balancer, one.Pool})
		}
	}
	for _, pools := range [][]pool{own, used, listed} {
		if len(pools) == 1 {
			return pools[0]
		}
	}
	return pool{}
}

func idOf(g *pb.Group) string { return path.Base(g.Name) }
