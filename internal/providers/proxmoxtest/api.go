package proxmoxtest

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strconv"
	"sync"
	"time"
)

type object = map[string]any

// refusal is a response with an error.
type refusal struct {
	status int
	reason string
	errors object // by parameter
}

func fail(format string, args ...any) refusal {
	return refusal{status: http.StatusInternalServerError, reason: fmt.Sprintf(format, args...)}
}

func forbid(path, right string) refusal {
	return refusal{status: http.StatusForbidden, reason: fmt.Sprintf("Permission check failed (%s, %s)", path, right)}
}

func badParameter(key, why string) refusal {
	return refusal{http.StatusBadRequest, "Parameter verification failed.", object{key: why}}
}

// API serves a Cluster.
type API struct {
	mux *http.ServeMux

	mu      sync.Mutex
	cluster Cluster
}

// New returns a cluster with the nodes pve1, pve2 and so on, whose templates have the ids 9001, 9002 and so on.
func New(nodes int, taskTime time.Duration) *API {
	a := &API{mux: http.NewServeMux(), cluster: Cluster{
		Token: Token, Authority: "5A:1F:07", TaskTime: taskTime,
		Nodes: map[string]*Node{}, VMs: map[int]*VM{}, ISOs: map[string][]byte{},
	}}
	c := &a.cluster
	for n := 1; n <= nodes; n++ {
		name := fmt.Sprint("pve", n)
		c.Nodes[name] = &Node{MemoryMiB: 64 << 10, Booted: time.Now().Add(-time.Hour)}
		c.VMs[9000+n] = &VM{ID: 9000 + n, Node: name, Pool: Pool, Config: map[string]string{
			"name": Template, "template": "1", "memory": "512", "boot": "order=scsi0", "scsihw": "virtio-scsi-pci",
			"scsi0": Disks + ":base-disk-0,size=3G", "net0": "virtio=BC:24:11:10:58:8A,bridge=vmbr0",
		}}
	}
	const vm, storage = "/nodes/{node}/qemu/{vmid}", "/nodes/{node}/storage/" + Seeds
	a.route("GET", "/access/permissions", c.permissions)
	a.route("GET", "/cluster/resources", c.resources)
	a.route("GET", "/cluster/status", c.status)
	a.route("GET", "/cluster/nextid", c.nextID)
	a.route("GET", "/nodes/localhost/certificates/info", c.certificates)
	a.route("GET", "/nodes/{node}/status", c.nodeStatus)
	a.route("GET", "/nodes/{node}/version", c.nodeVersion)
	a.route("GET", "/nodes/{node}/syslog", c.readJournal)
	a.route("GET", "/nodes/{node}/qemu", c.listVMs)
	a.route("GET", "/nodes/{node}/tasks", c.listTasks)
	a.route("GET", "/nodes/{node}/tasks/{id}/{part}", c.readTask)
	a.route("GET", storage+"/content", c.onSeeds("Datastore.Audit", c.listISOs))
	a.route("POST", storage+"/upload", c.onSeeds("Datastore.AllocateTemplate", c.upload))
	a.route("DELETE", storage+"/content/{volume...}", c.onSeeds("Datastore.Allocate", c.deleteISO))
	a.route("GET", vm+"/config", c.onVM("VM.Audit", readConfig))
	a.route("GET", vm+"/status/current", c.onVM("VM.Audit", func(_ *http.Request, v *VM) any { return v.status() }))
	a.route("PUT", vm+"/config", c.onVM("VM.Config.Options", c.configure))
	a.route("POST", vm+"/config", c.onVM("VM.Config.Disk", c.deleteDisks))
	a.route("PUT", vm+"/resize", c.onVM("VM.Config.Disk", c.resize))
	a.route("POST", vm+"/clone", c.onVM("VM.Clone", c.clone))
	a.route("POST", vm+"/status/{verb}", c.onVM("VM.PowerMgmt", c.power))
	a.route("DELETE", vm, c.onVM("VM.Allocate", c.destroy))
	return a
}

// With reads or changes the cluster.
func (a *API) With(use func(*Cluster)) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.cluster.advance()
	use(&a.cluster)
}

func (a *API) ServeHTTP(w http.ResponseWriter, r *http.Request) { a.mux.ServeHTTP(w, r) }

// RoundTrip serves a request without a network, as virtual time requires. The reason of an error is then only in the
// status line, which a handler cannot write.
func (a *API) RoundTrip(r *http.Request) (*http.Response, error) {
	if err := r.Context().Err(); err != nil {
		return nil, err
	}
	w := httptest.NewRecorder()
	a.ServeHTTP(w, r.Clone(r.Context()))
	response := w.Result()
	var body object
	if w.Code != http.StatusOK && json.Unmarshal(w.Body.Bytes(), &body) == nil && body["errors"] == nil {
		response.Status = fmt.Sprint(w.Code, " ", body["message"])
		response.Body = http.NoBody
	}
	return response, nil
}

// handler returns the data of the response, or a refusal.
type handler func(*http.Request) any

func (a *API) route(method, path string, serve handler) {
	a.mux.HandleFunc(method+" /api2/json"+path, func(w http.ResponseWriter, r *http.Request) {
		a.With(func(c *Cluster) {
			c.Requests++
			w.Header().Set("Date", time.Now().Add(c.ClockLead).UTC().Format(http.TimeFormat))
			var data any
			switch node := c.Nodes[r.PathValue("node")]; {
			case r.Header.Get("Authorization") != "PVEAPIToken="+c.Token:
				data = refusal{status: http.StatusUnauthorized, reason: "invalid token value!"}
			case node != nil && node.Offline:
				data = refusal{status: 595, reason: "No route to host"}
			default:
				data = serve(r)
			}
			body := object{"data": data}
			if refused, ok := data.(refusal); ok {
				w.WriteHeader(refused.status)
				body = object{"data": nil, "message": refused.reason + "\n", "errors": refused.errors}
			}
			_ = json.NewEncoder(w).Encode(body)
		})
	})
}

// onVM refuses a machine that does not exist like one of another pool.
func (c *Cluster) onVM(right string, serve func(*http.Request, *VM) any) handler {
	return func(r *http.Request) any {
		v := c.VMs[number(r.PathValue("vmid"))]
		if v == nil || v.Pool != Pool || c.Denied == right {
			return forbid("/vms/"+r.PathValue("vmid"), right)
		}
		if node := r.PathValue("node"); node != v.Node {
			return fail("Configuration file 'nodes/%s/qemu-server/%d.conf' does not exist", node, v.ID)
		}
		return serve(r, v)
	}
}

func (c *Cluster) onSeeds(right string, serve handler) handler {
	return func(r *http.Request) any {
		if c.Denied == right {
			return forbid("/storage/"+Seeds, right)
		}
		return serve(r)
	}
}

func number(text string) int {
	n, _ := strconv.Atoi(text)
	return n
}

func asNumber(flag bool) int {
	if flag {
		return 1
	}
	return 0
}
