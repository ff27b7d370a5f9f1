package month

import (
	"io"
	"maps"
	"net/http"
	"slices"
	"time"
)

// route is who may respond to a host name: the project that had it first, until that one gives it up.
type route struct {
	project, namespace string
	services           []string // several until an apply has succeeded
}

func (r route) belongsTo(p project) bool { return r.project == p.name && r.namespace == p.namespace() }

func (r route) allows(i identity) bool {
	return i.project == r.project && i.namespace == r.namespace && slices.Contains(r.services, i.service)
}

// claimRoutes allows the services of a project that is about to be applied.
func (m *month) claimRoutes(p project) {
	for _, s := range p.services {
		hostname := p.hostnameOf(s)
		if hostname != "" && !m.isForeignHost(p, hostname) {
			m.routes[hostname] = route{p.name, p.namespace(), append(m.routes[hostname].services, s.name)}
		}
	}
}

// settleRoutes allows only the current services of a project that has been applied.
func (m *month) settleRoutes(p project) {
	m.dropRoutes(p)
	m.claimRoutes(p)
}

func (m *month) dropRoutes(p project) {
	maps.DeleteFunc(m.routes, func(_ string, r route) bool { return r.belongsTo(p) })
}

func (m *month) checkVisitors(running []container) {
	for hostname, r := range m.routes {
		for range 2 * len(running) {
			got, ok := m.visit(hostname)
			if !ok {
				break
			}
			if !r.allows(got) && !r.fallsBackTo(hostname, got) {
				m.broken(leadsVisitors, "%s responds to %s, which belongs to %s/%s of %s",
					got, hostname, r.namespace, r.services[0], r.project)
			}
		}
	}
	for _, caller := range callers(running) {
		for _, c := range running {
			if c.namespace == caller.namespace {
				continue
			}
			if got, ok := caller.call(c.service); ok && got.namespace != caller.namespace {
				m.broken(leadsVisitors, "in %s, the name %s leads to %s", caller.groupID, c.service, got)
			}
		}
	}
}

// callers returns the newest container of each namespace on each host.
func callers(running []container) map[string]container {
	chosen := map[string]container{}
	for _, c := range running {
		chosen[c.namespace+" "+c.host.name] = c
	}
	return chosen
}

var browser = &http.Client{Timeout: 5 * time.Second, Transport: &http.Transport{DisableKeepAlives: true}}

// visit requests a host name from the pool.
func (w *world) visit(hostname string) (i identity, ok bool) {
	node := w.cluster.Nodes[w.step%len(w.cluster.Nodes)]
	host, prefix := splitPrefix(hostname)
	request, err := http.NewRequestWithContext(w.Context(), http.MethodGet, "http://"+node.Balancer+prefix+"/", nil)
	w.must(err)
	request.Host = host
	response, err := browser.Do(request)
	if err != nil {
		return i, false
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if err != nil || response.StatusCode != http.StatusOK {
		return i, false
	}
	return parseIdentity(string(body))
}
