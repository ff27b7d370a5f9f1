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
	isSettled          bool     // an apply has succeeded, and none has tried to take it from its service since
}

func (r route) belongsTo(p project) bool { return r.project == p.name && r.namespace == p.namespace() }

func (r route) allows(i identity) bool {
	return i.project == r.project && i.namespace == r.namespace && slices.Contains(r.services, i.service)
}

// claimRoutes allows the services of a project that is about to be applied.
func (m *month) claimRoutes(p project) {
	m.unsettleRoutes(p, p.services)
	for _, s := range p.services {
		hostname := p.hostnameOf(s)
		if hostname != "" && !m.isForeignHost(p, hostname) {
			r := m.routes[hostname]
			m.routes[hostname] = route{p.name, p.namespace(), append(r.services, s.name), r.isSettled}
		}
	}
}

// settleRoutes allows only the current services of a project that has been applied.
func (m *month) settleRoutes(p project) {
	m.dropRoutes(p)
	m.claimRoutes(p)
	for hostname, r := range m.routes {
		r.isSettled = r.isSettled || r.belongsTo(p)
		m.routes[hostname] = r
	}
}

// unsettleRoutes notes that the project's routes may go, except those that stay with one of the services.
func (m *month) unsettleRoutes(p project, staying []service) {
	for hostname, r := range m.routes {
		keepsIt := func(s service) bool { return p.hostnameOf(s) == hostname && s.name == r.services[0] }
		if r.belongsTo(p) && !slices.ContainsFunc(staying, keepsIt) {
			r.isSettled = false
			m.routes[hostname] = r
		}
	}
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

// servedPaths returns the host names and paths at which a project responds, and which its files do not give up.
func (m *month) servedPaths(p project) (served []string) {
	if m.hasSilentHost() { // it may count as lost at any moment
		return nil
	}
	for _, path := range p.wantedPaths() {
		if got, ok := m.visit(path); ok && got.namespace == p.namespace() {
			served = append(served, path)
		}
	}
	return served
}

// checkStillServed gives a rollback its time.
func (m *month) checkStillServed(paths []string, after string) {
	down := slices.Clone(paths)
	within(*waitTimeout, func() bool {
		down = slices.DeleteFunc(down, func(path string) bool {
			_, ok := m.visit(path)
			return ok
		})
		return len(down) == 0
	})
	if len(down) > 0 {
		m.broken(leadsVisitors, "after %s in step %d, nothing serves %v any more", after, m.step, down)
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
