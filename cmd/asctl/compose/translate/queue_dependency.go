package translate

import (
	"slices"
	"strings"
)

// serviceAt returns the service that has the host as one of its names, or nil.
func (t *translator) serviceAt(host string) *service {
	for _, s := range t.services {
		if slices.Contains(s.Group.ServiceNames, strings.ToLower(host)) {
			return s
		}
	}
	return nil
}

// dependOnQueues adds the Redis of x-as.queue to the dependencies of its worker, unless that gives a loop. A version that
// starts while its Redis restarts would be rolled back. depends_on must have no loop.
func (t *translator) dependOnQueues() {
	for _, s := range t.services {
		if s.redis == nil {
			continue
		}
		_, isWritten := s.compose.DependsOn[s.redis.Name]
		isLoop := slices.Contains(t.appendAfterDependencies(nil, s.redis.ID), s.Service)
		if !isWritten && !isLoop {
			s.DependsOn = append(s.DependsOn, Dependency{s.redis.ID, Started, true})
		}
	}
	t.project.Services = nil
	for _, s := range t.services {
		t.project.Services = t.appendAfterDependencies(t.project.Services, s.ID)
	}
}

// appendAfterDependencies adds what the list lacks: all that the service with the id depends on, and then the service.
func (t *translator) appendAfterDependencies(list []*Service, id string) []*Service {
	s := t.services[slices.IndexFunc(t.services, func(s *service) bool { return s.ID == id })]
	if slices.Contains(list, s.Service) {
		return list
	}
	for _, d := range s.DependsOn {
		list = t.appendAfterDependencies(list, d.ID)
	}
	return append(list, s.Service)
}
