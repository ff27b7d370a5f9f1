package translate

import (
	"slices"
	"strings"
)

// assignNames gives each group the names by which Compose's services reach it.
func (t *translator) assignNames() {
	owners := map[string]*service{}
	add := func(s *service, name string, key []string) {
		name = strings.ToLower(name)
		switch other := owners[name]; {
		case name == "" || other == s:
		case other != nil:
			s.refuse(key, "the service %s has the name %s too, and a name leads to one group: rename one", other.Name, name)
		default:
			owners[name] = s
			s.Group.ServiceNames = append(s.Group.ServiceNames, name)
		}
	}
	var named []*service
	for _, s := range t.services {
		given := s.Group.ServiceNames
		s.Group.ServiceNames = nil
		for _, name := range given {
			add(s, name, at("x-as", "group", "serviceNames"))
		}
		if s.getsNames() {
			named = append(named, s)
			add(s, s.Name, nil)
		}
	}
	for _, s := range named {
		add(s, s.compose.ContainerName, at("container_name"))
		for _, network := range sortedKeys(s.compose.Networks) {
			for _, alias := range valueOf(s.compose.Networks[network]).Aliases {
				add(s, alias, at("networks", network, "aliases"))
			}
		}
		for _, alias := range t.linkAliases(s.Name) {
			add(s, alias, nil)
		}
	}
	// Docker resolves a container's host name too. One with a dot is rather the public name, which must reach the pool.
	for _, s := range named {
		name := strings.ToLower(s.compose.Hostname)
		if owners[name] == nil && !strings.Contains(name, ".") {
			add(s, name, at("hostname"))
		}
	}
}

// getsNames reports whether the group gets the names that Compose would resolve. x-as may list others in their place.
func (s *service) getsNames() bool {
	switch {
	case s.Once || slices.Contains(s.GroupPaths, "service_names"):
		return false
	case s.ScalesToZero():
		s.warn(at("x-as", "group", "scaleToZero"), "a service with scaleToZero has no name: only its pool can wake it")
		return false
	}
	return true
}

// linkAliases returns the names that the links of all services give one of them.
func (t *translator) linkAliases(name string) (aliases []string) {
	for _, s := range t.services {
		for _, link := range s.compose.Links {
			if target, alias, _ := strings.Cut(link, ":"); target == name {
				aliases = append(aliases, alias)
			}
		}
	}
	return aliases
}
