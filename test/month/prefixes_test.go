package month

import (
	"slices"
	"strings"
)

// prefixes are those that a service can get. Each service responds to all of them.
var prefixes = []string{"/api", "/api/v2", "/admin"}

func (w *world) knowsPrefixes() bool { return w.applyHasFlag("[/PATH]") }

// namePrefix gives a service a path of a host that the project has. That may be its own host, or another's prefix.
func namePrefix(m *month, p *project, s *service) {
	var hosts []string
	for _, other := range p.services {
		if host, _ := splitPrefix(other.hostname); host != "" {
			hosts = append(hosts, host)
		}
	}
	if len(hosts) > 0 && m.knowsPrefixes() {
		s.hostname = pick(m, hosts...) + pick(m, prefixes...)
	}
}

func splitPrefix(hostname string) (host, prefix string) {
	host, _, _ = strings.Cut(hostname, "/")
	return host, hostname[len(host):]
}

// withPort returns a host name as --hostname and x-as take it.
func withPort(hostname string) string {
	host, prefix := splitPrefix(hostname)
	return host + ":8080" + prefix
}

// isForeignHost reports whether another project has the host of a name, with any prefix.
func (m *month) isForeignHost(p project, hostname string) bool {
	wanted, _ := splitPrefix(hostname)
	for taken, r := range m.routes {
		if host, _ := splitPrefix(taken); host == wanted && !r.belongsTo(p) {
			return true
		}
	}
	return false
}

// fallsBackTo reports whether a service may respond for a prefix that no group has at the moment.
func (r route) fallsBackTo(hostname string, i identity) bool {
	_, prefix := splitPrefix(hostname)
	return prefix != "" && !r.isSettled && i.project == r.project && i.namespace == r.namespace
}

// wantedPaths returns the host names, alone and with each prefix, that the files give to a service with replicas.
func (p project) wantedPaths() (paths []string) {
	for _, s := range p.services {
		host, _ := splitPrefix(p.hostnameOf(s))
		for _, prefix := range slices.Concat([]string{""}, prefixes) {
			if s.replicas > 0 && p.serverOf(host+prefix) == s {
				paths = append(paths, host+prefix)
			}
		}
	}
	return paths
}

// serverOf returns the service with the longest prefix of a path, or the zero value.
func (p project) serverOf(path string) (server service) {
	for _, s := range p.services {
		if strings.HasPrefix(path, p.hostnameOf(s)) && len(s.hostname) > len(server.hostname) {
			server = s
		}
	}
	return server
}
