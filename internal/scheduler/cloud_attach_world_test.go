package scheduler

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"maps"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/core/control/controltest"
	"github.com/asctl/as/internal/core/plan"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/compute/hetzner"
	"github.com/asctl/as/internal/providers/hetznertest"
	"github.com/asctl/as/internal/providers/proxmoxtest"
	"github.com/asctl/as/internal/sys/bubble"
)

// fate is what becomes of the request during which the leader dies.
type fate string

const (
	neverArrives fate = "lost"
	arrives      fate = "done"
	arrivesLate  fate = "late"
)

// faultyAPI kills the leader during a request about a machine, and repeats old listings.
type faultyAPI struct {
	api http.RoundTripper

	mu        sync.Mutex
	path      string // is in the requests that count
	countdown int    // to the fatal one
	fate      fate
	isDead    bool
	late      *http.Request
	isStale   bool
	listings  map[string][]byte // of Hetzner, by query
}

func (a *faultyAPI) change(fn func()) {
	a.mu.Lock()
	defer a.mu.Unlock()
	fn()
}

func (a *faultyAPI) RoundTrip(r *http.Request) (*http.Response, error) {
	var isFatal, isDead bool
	a.change(func() {
		if a.countdown > 0 && strings.Contains(r.URL.Path, a.path) {
			a.countdown--
			isFatal = a.countdown == 0
		}
		a.isDead = a.isDead || isFatal
		isDead = a.isDead
	})
	if !isDead {
		return a.forward(r)
	}
	if isFatal && a.fate != neverArrives {
		late := r.Clone(context.Background())
		if r.GetBody != nil {
			late.Body, _ = r.GetBody()
		}
		a.change(func() { a.late = late })
		if a.fate == arrives {
			a.deliverLate()
		}
	}
	<-r.Context().Done()
	return nil, r.Context().Err()
}

func (a *faultyAPI) forward(r *http.Request) (*http.Response, error) {
	response, err := a.api.RoundTrip(r)
	if err != nil || r.Method != http.MethodGet || r.URL.Path != "/v1/servers" {
		return response, err
	}
	body, err := io.ReadAll(response.Body)
	a.change(func() {
		if old, ok := a.listings[r.URL.RawQuery]; ok && a.isStale {
			body = old
		}
		a.listings[r.URL.RawQuery] = body
	})
	response.Body = io.NopCloser(bytes.NewReader(body))
	return response, err
}

func (a *faultyAPI) deliverLate() {
	var late *http.Request
	a.change(func() { late, a.late = a.late, nil })
	if late == nil {
		return
	}
	if response, err := a.api.RoundTrip(late); err == nil {
		_ = response.Body.Close()
	}
}

// attachWorld has the group "web" on a fake platform. The group has launched one machine, which the tests are about.
type attachWorld struct {
	*fixture
	*faultyAPI
	web     autoscaling.UID
	id      string
	hetzner *hetznertest.API // or nil
	pve     *pveFixture      // or nil
	// settings are those of Hetzner.
	settings hetzner.Settings
	// afterInspect is called between the inspection of a machine and its attachment. It may be nil.
	afterInspect func()
}

var attachPlatforms = []string{"hetzner", "proxmox"}

func inAttachWorld(t *testing.T, platform string, test func(*testing.T, *attachWorld)) {
	t.Setenv("FAKE_TOKEN", map[string]string{"hetzner": hetznertest.Token, "proxmox": proxmoxtest.Token}[platform])
	bubble.Test(t, func(t *testing.T) {
		w := &attachWorld{fixture: newFixture(t, options{}), faultyAPI: &faultyAPI{listings: map[string][]byte{}}}
		w.ops.Ownership.Clouds = map[string][]string{"sim": nil}
		w.ops.Revives = func(string) bool { return true }
		w.configure()
		if platform == "proxmox" {
			w.pve = newPVE(w.fixture)
			w.api, w.pve.transport = w.pve.API, w.faultyAPI
			w.editApp(usePVETemplate)
		} else {
			w.hetzner = hetznertest.New(time.Second / 10)
			w.api = w.hetzner
			w.settings.SetDefaults()
			w.settings.Endpoint, w.settings.Token.Env, w.settings.RequestsPerHour = "http://127.0.0.1:1/v1", "FAKE_TOKEN", 3000
			w.editApp(func(t *autoscaling.Template) {
				t.Image, t.InstanceTypes = "debian-13", []autoscaling.InstanceType{{Type: "cx23", Weight: 1}}
			})
		}
		w.failOver()
		defer w.resign()
		w.web = w.group("web", 1, nil)
		w.settle(1)
		w.id = w.instances(w.web)[0].MachineID
		w.change(func() { w.path, _, _ = strings.Cut(w.id, "-") })
		test(t, w)
	})
}

// failOver starts a term with a provider that remembers nothing.
func (w *attachWorld) failOver() {
	w.resign()
	w.change(func() { w.isDead = false })
	if w.pve != nil {
		w.pve.failOver()
		return
	}
	w.scheduler.Compute["sim"], _ = w.settings.OpenWith(providers.Dependencies{RecordedMachine: func(id string) string {
		if i := w.View().FindInstance(autoscaling.InstanceID(id)); i != nil {
			return i.MachineID
		}
		return ""
	}}, w.faultyAPI)
	w.lead()
}

// pass lets time pass, and replaces a leader that dies.
func (w *attachWorld) pass(d time.Duration) {
	for end := time.Now().Add(d); time.Now().Before(end); time.Sleep(time.Second) {
		var isDead bool
		if w.change(func() { isDead = w.isDead }); isDead {
			w.failOver()
		}
	}
}

func (w *attachWorld) settle(size int) {
	w.t.Helper()
	w.eventually(20*time.Minute, fmt.Sprint(size, " serve"), func() bool {
		w.pass(time.Second)
		return w.idle(w.web) && w.inState(w.web, autoscaling.InService) == size
	})
}

func (w *attachWorld) inspect(name string) (providers.Machine, error) {
	return w.scheduler.Compute["sim"].(providers.Adopter).Inspect(w.t.Context(), "", name)
}

// tryAttach returns why the request is refused, or "".
func (w *attachWorld) tryAttach(group control.GroupName, name string, entrusted bool) (refusal string) {
	m, err := w.inspect(name)
	w.ops.Platform.(*controltest.Platform).Machines["sim/"+name] = plan.Inspected("sim", name, m, err)
	if w.afterInspect != nil {
		w.afterInspect()
	}
	err = w.Do(w.t.Context(), func(tx *fsm.Tx) error {
		a, err := w.ops.AttachInstances(tx, control.AttachInstancesRequest{Group: group, MachineIDs: []string{name}, Entrusted: entrusted})
		if err == nil && a.Status == autoscaling.ActivityRejected {
			refusal = a.Message.String()
		}
		return err
	})
	if err != nil {
		return err.Error()
	}
	return refusal
}

func (w *attachWorld) attachIt(entrusted bool) {
	w.t.Helper()
	if refusal := w.tryAttach(theGroup, w.id, entrusted); refusal != "" {
		w.t.Fatal(refusal)
	}
}

// instance returns the live one that has the machine, or nil.
func (w *attachWorld) instance() *autoscaling.Instance {
	for _, i := range w.instances(w.web) {
		if i.MachineID == w.id {
			return i
		}
	}
	return nil
}

func (w *attachWorld) detachIt() { w.detach(string(w.instance().ID)) }

// makeFree leaves the group empty, and the machine released.
func (w *attachWorld) makeFree() {
	w.detachIt()
	w.settle(0)
	w.pass(time.Minute) // for a listing without it
}

// makeKept returns when the machine is listed as attached.
func (w *attachWorld) makeKept() {
	w.makeFree()
	w.attachIt(false)
	w.settle(1)
	w.pass(time.Minute)
}

// onMachine calls the function of the platform, and reports whether the machine exists.
func (w *attachWorld) onMachine(onServer func(*hetznertest.Server), onVM func(*pveCluster, *proxmoxtest.VM)) (exists bool) {
	if w.pve != nil {
		w.pve.With(func(c *pveCluster) {
			for _, v := range c.Machines() {
				if fmt.Sprint(v.ID) == w.path {
					exists = true
					onVM(c, v)
				}
			}
		})
		return exists
	}
	w.hetzner.With(func(p *hetznertest.Project) {
		for _, s := range p.Servers {
			if fmt.Sprint(s.ID) == w.path {
				exists = true
				onServer(s)
			}
		}
	})
	return exists
}

// look asks the platform itself. It returns "gone", or the machine's power and whether it has a label of the service.
func (w *attachWorld) look() string {
	seen, runs, labels := "gone", false, ""
	exists := w.onMachine(
		func(s *hetznertest.Server) { runs, labels = s.Status == "running", fmt.Sprint(s.Labels) },
		func(_ *pveCluster, v *proxmoxtest.VM) {
			runs = v.Runs() && v.Boots == 1
			_, labels, _ = strings.Cut(v.Config["description"], `"labels"`)
		})
	if exists {
		seen = map[bool]string{true: "running", false: "off"}[runs]
	}
	if strings.Contains(labels, "as.") {
		seen += ", labelled"
	}
	return seen
}

func (w *attachWorld) want(seen string) {
	w.t.Helper()
	if got := w.look(); got != seen {
		w.t.Fatalf("the machine is %s, want %s\n%s", got, seen, w.story(0))
	}
}

func (w *attachWorld) wantNoOrphan() {
	w.t.Helper()
	for e := range w.View().Events(0) {
		if e.Type == autoscaling.EventOrphanFound || e.Type == autoscaling.EventOrphanRemoved {
			w.t.Error(line(e))
		}
	}
}

func (w *attachWorld) powerOff() {
	w.onMachine(func(s *hetznertest.Server) { s.Status = "off" }, func(c *pveCluster, v *proxmoxtest.VM) { c.AsRoot("qmstop", v) })
}

// saveLabels returns the function that gives the machine its present labels again.
// In them, it replaces each old text by the new one that follows it.
func (w *attachWorld) saveLabels(oldNew ...string) (restore func()) {
	var labels map[string]string
	var notes string
	w.onMachine(
		func(s *hetznertest.Server) { labels = maps.Clone(s.Labels) },
		func(_ *pveCluster, v *proxmoxtest.VM) { notes = v.Config["description"] })
	replacer := strings.NewReplacer(oldNew...)
	for key, value := range labels {
		labels[key] = replacer.Replace(value)
	}
	notes = replacer.Replace(notes)
	return func() {
		w.onMachine(
			func(s *hetznertest.Server) { s.Labels = labels },
			func(_ *pveCluster, v *proxmoxtest.VM) { v.Config["description"] = notes })
		w.failOver()
	}
}
