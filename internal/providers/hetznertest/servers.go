package hetznertest

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"time"

	"github.com/hetznercloud/hcloud-go/v2/hcloud"
	"github.com/hetznercloud/hcloud-go/v2/hcloud/schema"
)

// Server is a server and the request that has created it.
type Server struct {
	schema.Server
	Request        schema.ServerCreateRequest `json:"-"`
	MetricRequests int                        `json:"-"`
	busyUntil      time.Time
}

type action struct {
	schema.Action
	end    time.Time
	finish func()
}

func (a *API) newID() int64 {
	a.lastID++
	return a.lastID
}

// begin queues an action. If it fails, the server is off, or vanishes if it was being created.
func (a *API) begin(s *Server, command string, effect func()) *action {
	s.busyUntil = time.Now().Add(max(0, time.Until(s.busyUntil)) + a.project.Durations[command])
	x := &action{end: s.busyUntil, finish: effect, Action: schema.Action{
		ID: a.newID(), Command: command, Status: "running", Started: time.Now(),
		Resources: []schema.ActionResourceReference{{ID: s.ID, Type: "server"}},
	}}
	if failure, fails := a.project.FailNext[command]; fails {
		delete(a.project.FailNext, command)
		x.finish = func() {
			x.Status, x.Error, s.Status = "error", &failure, "off"
			if command == "create_server" {
				a.remove(s)
			}
		}
	}
	a.actions = append(a.actions, x)
	return x
}

func (a *API) finishActions() {
	for _, x := range a.actions {
		if x.Finished == nil && !time.Now().Before(x.end) {
			x.Status, x.Progress, x.Finished = "success", 100, &x.end
			x.finish()
		}
	}
}

func (a *API) remove(s *Server) {
	a.project.Servers = slices.DeleteFunc(a.project.Servers, func(other *Server) bool { return other == s })
}

func (a *API) routeServers() {
	a.route("POST /v1/servers", a.create)
	routeList(a, "servers", &a.project.Servers, func(r *http.Request, s *Server) bool {
		return allows(r, "name", s.Name) && selects(r.FormValue("label_selector"), s.Labels)
	})
	routeList(a, "servers/actions", &a.actions, func(r *http.Request, x *action) bool {
		return allows(r, "status", x.Status)
	})
	a.routeServer("GET /v1/servers/{id}", func(_ *http.Request, s *Server) (int, object) {
		return http.StatusOK, object{"server": s}
	})
	a.routeServer("PUT /v1/servers/{id}", update)
	a.routeServer("GET /v1/servers/{id}/metrics", a.metrics)
	a.routeServer("DELETE /v1/servers/{id}", func(_ *http.Request, s *Server) (int, object) {
		if s.Protection.Delete {
			return refuse(http.StatusLocked, "protected", "server is protected")
		}
		s.Status = "deleting"
		return http.StatusOK, object{"action": a.begin(s, "delete_server", func() { a.remove(s) })}
	})
	for path, change := range map[string]struct{ command, during, after string }{
		"poweron":  {"start_server", "starting", "running"},
		"shutdown": {"shutdown_server", "", "off"},
		"poweroff": {"stop_server", "stopping", "off"},
	} {
		a.routeServer("POST /v1/servers/{id}/actions/"+path, func(_ *http.Request, s *Server) (int, object) {
			s.Status = cmp.Or(change.during, s.Status)
			return http.StatusCreated, object{"action": a.begin(s, change.command, func() { s.Status = change.after })}
		})
	}
}

// update replaces all labels, if the request has any set of them.
func update(r *http.Request, s *Server) (int, object) {
	var q schema.ServerUpdateRequest
	if err := json.NewDecoder(r.Body).Decode(&q); err != nil {
		return refuse(http.StatusBadRequest, "json_error", err.Error())
	}
	labels := *cmp.Or(q.Labels, &s.Labels)
	for key, value := range labels {
		if _, err := hcloud.ValidateResourceLabels(object{key: value}); err != nil {
			return invalid("labels", err.Error())
		}
	}
	s.Name = cmp.Or(q.Name, s.Name)
	s.Labels = labels
	return http.StatusOK, object{"server": s}
}

func (a *API) routeServer(pattern string, serve func(*http.Request, *Server) (int, object)) {
	a.route(pattern, func(r *http.Request) (int, object) {
		id, _ := strconv.ParseInt(r.PathValue("id"), 10, 64)
		n := slices.IndexFunc(a.project.Servers, func(s *Server) bool { return s.ID == id })
		if n < 0 {
			return refuse(http.StatusNotFound, "not_found", "server not found")
		}
		if r.Method != http.MethodGet && time.Now().Before(a.project.Servers[n].busyUntil) {
			return refuse(http.StatusLocked, "locked", "server is locked")
		}
		return serve(r, a.project.Servers[n])
	})
}

func (a *API) create(r *http.Request) (int, object) {
	q := schema.ServerCreateRequest{
		Location: "fsn1", StartAfterCreate: new(true), Labels: &map[string]string{},
		PublicNet: &schema.ServerCreatePublicNet{EnableIPv4: true, EnableIPv6: true},
	}
	if err := json.NewDecoder(r.Body).Decode(&q); err != nil {
		return refuse(http.StatusBadRequest, "json_error", err.Error())
	}
	for key, value := range *q.Labels {
		if _, err := hcloud.ValidateResourceLabels(object{key: value}); err != nil {
			return invalid("labels", err.Error())
		}
	}
	serverTypes := a.project.ServerTypes
	kind := slices.IndexFunc(serverTypes, func(t schema.ServerType) bool {
		return t.ID == q.ServerType.ID || t.Name == q.ServerType.Name
	})
	image := slices.IndexFunc(images, func(i schema.Image) bool { return i.ID == q.Image.ID })
	isHere := func(p schema.PricingServerTypePrice) bool { return p.Location == q.Location }
	switch {
	case kind < 0 || !slices.ContainsFunc(serverTypes[kind].Prices, isHere),
		slices.Contains(a.project.Unsupported, serverTypes[kind].Name+"@"+q.Location):
		return invalid("server_type", "unsupported location for server type")
	case image < 0 || images[image].Architecture != serverTypes[kind].Architecture:
		return invalid("image", "image not found")
	case len(q.UserData) > 32<<10:
		return invalid("user_data", "Length must be between 0 and 32768.")
	case slices.ContainsFunc(a.project.Servers, func(s *Server) bool { return s.Name == q.Name }):
		return refuse(http.StatusConflict, "uniqueness_error", "server name is already used")
	case a.isFull(q.PlacementGroup):
		return refuse(http.StatusForbidden, "placement_group_member_limit_reached",
			fmt.Sprintf("placement group with ID %d contains already %d servers", q.PlacementGroup, MaxPlaced))
	case len(a.project.Servers) >= a.project.Quota:
		return refuse(http.StatusForbidden, "resource_limit_exceeded", "server limit reached")
	case slices.Contains(a.project.SoldOut, serverTypes[kind].Name+"@"+q.Location):
		return refuse(http.StatusPreconditionFailed, "resource_unavailable", "error during placement")
	}
	s := &Server{Request: q, Server: schema.Server{
		ID: a.newID(), Name: q.Name, Status: "initializing", Created: time.Now(), Labels: *q.Labels,
		ServerType: serverTypes[kind], Image: &images[image], Location: schema.Location{Name: q.Location},
	}}
	a.project.Servers = append(a.project.Servers, s)
	// The addresses are on the loopback interface, so that no health check leaves the machine.
	address := func(network int64) string { return fmt.Sprintf("127.%d.%d.%d", network, s.ID>>8&255, s.ID&255) }
	if q.PublicNet.EnableIPv4 {
		s.PublicNet.IPv4.IP = address(1)
	}
	if q.PublicNet.EnableIPv6 {
		s.PublicNet.IPv6.IP = "::/64"
	}
	created, next := a.begin(s, "create_server", func() { s.Status = "off" }), []*action{}
	for _, id := range q.Networks {
		next = append(next, a.begin(s, "attach_to_network", func() {
			s.PrivateNet = append(s.PrivateNet, schema.ServerPrivateNet{Network: id, IP: address(id)})
		}))
	}
	if *q.StartAfterCreate {
		next = append(next, a.begin(s, "start_server", func() { s.Status = "running" }))
	}
	return http.StatusCreated, object{"server": s, "action": created, "next_actions": next}
}
