package server

import (
	"fmt"
	"reflect"
	"slices"
	"strings"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/ownership"
	"github.com/asctl/as/internal/providers/compute/docker"
	"github.com/asctl/as/internal/providers/compute/process"
	"github.com/asctl/as/internal/providers/compute/sim"
)

// ownership returns what the settings say about the things that groups share.
func (p *Providers) ownership() ownership.Policy {
	policy := ownership.Policy{
		Pools: p.Balancer.namespaces("Pools"), Lists: p.AccessList.namespaces("Lists"),
		Volumes: map[string]func([]byte) map[string]bool{}, OnNodes: map[string]bool{}, Locked: map[string]bool{},
		Clouds: map[string][]string{}, Sources: map[string]string{},
	}
	for name, settings := range p.MetricSource {
		if s, ok := settings.(interface{ ReservedFor() string }); ok {
			policy.Sources[name] = s.ReservedFor()
		}
	}
	for name, settings := range p.Compute {
		switch s := settings.(type) {
		case *docker.Settings, *sim.Settings:
			policy.Volumes[name] = autoscaling.Volumes
		case *process.Settings:
			policy.OnNodes[name], policy.Locked[name] = true, s.LockCommands
		case interface{ ServedNamespaces() []string }:
			policy.Clouds[name] = s.ServedNamespaces()
		}
	}
	return policy
}

// takesBoughtHosts implements control.Operations.TakesHosts. Nothing may log in to a simulated machine's address.
func (p *Providers) takesBoughtHosts(provider, machines string) bool {
	s, isSim := p.Compute[provider].(*sim.Settings)
	_, isDocker := p.Compute[provider].(*docker.Settings)
	simulatesHosts := isSim && len(s.Hosts) > 0
	switch p.Compute[machines].(type) {
	case nil:
		return isDocker || simulatesHosts
	case *sim.Settings:
		return simulatesHosts
	case *docker.Settings, *process.Settings:
		return false
	}
	return isDocker
}

// namespaces returns the key namespaces of each pool or list. Every type of provider has these in a map in that field
// of its settings.
func (n Named[P]) namespaces(field string) map[ownership.Name][]string {
	all := map[ownership.Name][]string{}
	for provider, settings := range n {
		for id, entry := range reflect.ValueOf(settings).Elem().FieldByName(field).Seq2() {
			name := ownership.Name{Provider: provider, ID: id.String()}
			all[name] = entry.FieldByName("Namespaces").Interface().([]string)
		}
	}
	return all
}

// validateNamespaces returns the mistakes in these keys. place is a format for the provider and the pool or list.
func validateNamespaces(place string, all map[ownership.Name][]string) (errs []error) {
	for name, namespaces := range all {
		key := fmt.Sprintf(place, name.Provider, name.ID) + ".namespaces"
		if namespaces != nil && len(namespaces) == 0 {
			errs = append(errs, fmt.Errorf("%s: name at least one, or remove the key to allow all", key))
		}
		for _, id := range namespaces {
			if !autoscaling.ValidID(id) {
				errs = append(errs, fmt.Errorf("%s: %q must be %s", key, id, autoscaling.IDSyntax))
			}
		}
	}
	slices.SortFunc(errs, func(a, b error) int { return strings.Compare(a.Error(), b.Error()) })
	return errs
}
