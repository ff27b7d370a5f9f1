package translate

import (
	"slices"
	"strings"

	"github.com/asctl/as/internal/autoscaling"
)

func (s *service) readRedirects(value any) {
	for _, item := range listOf(value) {
		name, _ := item.(string)
		if name == "" || strings.ContainsAny(name, ":/*") {
			s.refuse(at("x-as", "redirectHostnames"),
				"x-as.redirectHostnames must be a list of names without port, path or wildcard, such as [www.shop.example.com]")
			continue
		}
		s.x.redirectHostnames = append(s.x.redirectHostnames, autoscaling.NormalHostname(name))
	}
}

// checkRedirects refuses a redirected name that another service has in the same pool, in any way.
func (t *translator) checkRedirects() {
	for _, s := range t.services {
		for _, b := range s.Group.Balancers {
			for _, name := range b.RedirectHostnames {
				if other := t.otherWithHost(s, b.Provider, b.Pool, name); other != nil {
					s.refuse(at("x-as", "redirectHostnames"),
						"%s has the host name %s too: a name is either served, or redirected by one service", other.Name, name)
				}
			}
		}
	}
}

// otherWithHost returns a service beside s that serves or redirects the host in a pool, or nil.
func (t *translator) otherWithHost(s *service, balancer, pool, host string) *service {
	hasHost := func(name string) bool {
		return autoscaling.HostOf(autoscaling.NormalHostname(name)) == autoscaling.NormalHost(host)
	}
	for _, other := range t.services {
		for _, b := range other.Group.Balancers {
			isInPool := b.Provider == balancer && b.Pool == pool
			if other != s && isInPool && slices.ContainsFunc(slices.Concat(b.Hostnames, b.RedirectHostnames), hasHost) {
				return other
			}
		}
	}
	return nil
}
