package clouds

import (
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/compute/cloud"
	"github.com/asctl/as/internal/providers/compute/openstack"
	"github.com/asctl/as/internal/providers/contracttest"
	"github.com/asctl/as/test/tier"
)

var novaFence = providers.Fence{Cluster: "c1", Incarnation: "first", Epoch: 1}

func novaSpec(instance string) providers.MachineSpec {
	return providers.MachineSpec{
		Instance: instance, Group: "namespaces/default/groups/web", Zone: "nova", Image: "debian-12", InstanceType: "m1.small",
	}
}

func (p *openStackProject) open() *cloud.Provider {
	s := openstack.Settings{Cloud: "openstack", CloudsFile: p.file, Common: cloud.Common{RequestsPerHour: 14400}}
	provider, err := s.Open(providers.Dependencies{})
	check(p.t, err)
	return provider.(*cloud.Provider)
}

func (p *openStackProject) wantRefusal(spec providers.MachineSpec, class providers.Class, words string) {
	p.t.Helper()
	_, err := p.open().Ensure(p.t.Context(), novaFence, spec)
	if providers.ClassOf(err) != class || !strings.Contains(err.Error(), words) || strings.Contains(err.Error(), p.password) {
		p.t.Errorf("%s: %v, want %s: %s", providers.ClassOf(err), err, class, words)
	}
}

func TestOpenStackKeepsTheContract(t *testing.T) {
	tier.Soak(t, "openstack")
	contracttest.Cloud(t, func(t *testing.T) contracttest.ComputeFixture {
		p := newOpenStackProject(t)
		return contracttest.ComputeFixture{
			Provider: p.open(), Spec: novaSpec, Machines: 6, // two pages
			Invalid: []providers.MachineSpec{
				{Image: "i"},
				{Image: "i", InstanceType: "a", UserData: strings.Repeat("x", 49150)},
				{Image: "i", InstanceType: "a", Config: []byte(`{"vm": true}`)},
			},
			Reopen:   func() providers.Compute { return p.open() },
			Outside:  p.addOwnServer,
			Runs:     func(id string) bool { return p.server(id).Status == "ACTIVE" },
			Describe: p.describe,
			PowerOn: func(instance string) {
				p.call("POST", nova+"/servers/"+p.serversNamed(instance)[0]+"/action", `{"os-start": null}`)
			},
			Print:  func(string) string { return "LAST LINE" },                 // of the fake hypervisor
			Spread: func() string { return p.addServerGroup("anti-affinity") }, // there is one host
			Crash: func(instance string) {
				p.call("POST", nova+"/servers/"+p.serversNamed(instance)[0]+"/action", `{"os-stop": null}`)
			},
		}
	})
}

func (p *openStackProject) addServerGroup(policy string) (name string) {
	p.call("POST", nova+"/os-server-groups", `{"server_group": {"name": "web", "policies": [%q]}}`, policy)
	return "web"
}

func TestOpenStackServerGroupAtItsQuotaIsFull(t *testing.T) {
	tier.Soak(t, "openstack")
	p := newOpenStackProject(t)
	p.admin.call("PUT", nova+"/os-quota-sets/"+p.id, `{"quota_set": {"server_group_members": 2}}`)
	spec := novaSpec("")
	spec.Config = fmt.Appendf(nil, `{"serverGroup": %q}`, p.addServerGroup("soft-anti-affinity"))
	for _, spec.Instance = range []string{"i-1", "i-2"} {
		_, err := p.open().Ensure(t.Context(), novaFence, spec)
		check(t, err)
	}
	spec.Instance = "i-3"
	p.wantRefusal(spec, providers.QuotaExceeded, "serverGroup web is full")
}

// addOwnServer creates the server "db", as its users would.
func (p *openStackProject) addOwnServer() string {
	id := p.call("POST", nova+"/servers", `{"server": {"name": "db", "imageRef": %q, "flavorRef": "id-a",
		"networks": [{"uuid": %q}], "metadata": {"team": "shop"}, "tags": ["mine"]}}`, p.image, p.network).Server.ID
	p.awaitStatus(id, "ACTIVE")
	return id
}

func (p *openStackProject) describe(id string) string {
	s := p.server(id)
	return fmt.Sprint(s.Name, s.Status, s.Metadata, s.Tags, p.portOwners())
}

func TestOpenStackAttachThatEndsHalfwayIsCompletedOrUndone(t *testing.T) {
	tier.Soak(t, "openstack")
	p, ctx := newOpenStackProject(t), t.Context()
	id := p.addOwnServer()
	before, provider := p.describe(id), p.open()
	adopt := func() error {
		_, err := provider.Adopt(ctx, novaFence, providers.AdoptSpec{Instance: "i-1", MachineID: id, Entrusted: true})
		return err
	}
	release := func() error { return provider.Release(ctx, novaFence, "", "i-1") }
	remove := func() error { return provider.Remove(ctx, novaFence, "", "i-1") }
	want := func(listed int) {
		t.Helper()
		l, err := provider.List(ctx, "", novaFence.Cluster)
		if now := p.describe(id); err != nil || len(l.Machines) != listed || (now == before) != (listed == 0) {
			t.Fatalf("listed %+v, error %v; the server was %s, and is %s", l.Machines, err, before, now)
		}
	}
	// breakOff loses the second request of the call.
	breakOff := func(call func() error, path string) {
		t.Helper()
		lost := p.proxy.always(func(r *http.Request) bool { return strings.Contains(r.URL.Path, path) },
			func(func() *response) *response { return nil })
		defer p.proxy.heal(lost)
		if err, s := call(), p.server(id); err == nil || len(s.Tags) != 1 || s.Metadata[cloud.InstanceLabel] != "i-1" {
			t.Fatalf("halfway: %+v, error %v", s, err)
		}
	}
	breakOff(adopt, "/tags/")
	check(t, adopt())
	want(1)
	for _, finish := range []func() error{release, remove} {
		check(t, adopt())
		breakOff(release, "/metadata")
		check(t, finish())
		want(0)
	}
	breakOff(adopt, "/tags/")
	check(t, remove())
	want(0)

	p.call("POST", nova+"/servers/"+id+"/action", `{"lock": null}`)
	if err := adopt(); providers.ClassOf(err) != providers.Failed || !strings.Contains(err.Error(), "is locked") {
		t.Errorf("a locked server: %v", err)
	}
	p.addServer("db", "")
	if _, err := provider.Inspect(ctx, "", "db"); !strings.Contains(fmt.Sprint(err), `2 servers are named "db"`) {
		t.Errorf("a name of two servers: %v", err)
	}
}

func TestOpenStackErrorsHaveClassesAndLeaveNothing(t *testing.T) {
	tier.Soak(t, "openstack")
	p := newOpenStackProject(t)
	p.addImage("twin")
	p.addImage("twin")
	type spec = providers.MachineSpec
	const invalid = providers.InvalidConfiguration
	for words, test := range map[string]struct {
		class  providers.Class
		change func(*spec)
	}{
		`no image named "debian"`:   {invalid, func(s *spec) { s.Image = "debian" }},
		`2 images are named "twin"`: {invalid, func(s *spec) { s.Image = "twin" }},
		"find requested image":      {invalid, func(s *spec) { s.Image = p.network }},
		`no flavor named "m1"`:      {invalid, func(s *spec) { s.InstanceType = "m1" }},
		`no network named "public"`: {invalid, func(s *spec) { s.Network = "public" }},
		"attribute user_data":       {invalid, func(s *spec) { s.UserData = strings.Repeat("x", 49150) }},
		"attribute metadata":        {invalid, func(s *spec) { s.Labels = map[string]string{"a/b": "c"} }},
		"zone is not available":     {providers.OutOfCapacity, func(s *spec) { s.Zone = "mars" }},
		"Quota exceeded for ram":    {providers.QuotaExceeded, func(s *spec) { s.InstanceType = "huge" }},
	} {
		s := novaSpec("i-1")
		test.change(&s)
		p.wantRefusal(s, test.class, words)
	}
	s := novaSpec("i-1")
	s.InstanceType = "huge"
	p.admin.call("PUT", nova+"/os-quota-sets/"+p.id, `{"quota_set": {"ram": -1}}`)
	p.wantRefusal(s, providers.OutOfCapacity, "No valid host")
	p.admin.call("PUT", neutron+"/quotas/"+p.id, `{"quota": {"port": 0}}`)
	p.wantRefusal(s, providers.QuotaExceeded, "ports")
	p.addNetwork("second", "10.2.0.0/24")
	p.wantRefusal(s, invalid, "Multiple possible networks")
	p.usePassword(p.password + "x")
	p.wantRefusal(s, providers.Unauthorized, "requires authentication")
	p.writeCloudsFile("application_credential_id: none, application_credential_secret: " + p.password)
	p.wantRefusal(s, providers.Unauthorized, "Could not find Application Credential")
	if left := append(p.serversNamed("."), p.portOwners()...); len(left) > 0 {
		t.Errorf("left behind: %q", left)
	}
}

func TestOpenStackLogsInAgainWithRotatedCredentials(t *testing.T) {
	tier.Soak(t, "openstack")
	p := newOpenStackProject(t)
	provider := p.open()
	var wasRefused atomic.Bool
	p.proxy.always(isNovaListing, func(forward func() *response) *response {
		got := forward()
		wasRefused.CompareAndSwap(false, got.status == http.StatusUnauthorized)
		return got
	})
	_, err := provider.List(t.Context(), "", "c1")
	check(t, err)
	p.admin.call("PATCH", keystone+"/users/"+p.user, `{"user": {"password": "rotated"}}`) // revokes the tokens
	p.usePassword("rotated")
	for deadline := time.Now().Add(timeout); !wasRefused.Load(); {
		time.Sleep(2 * time.Second)
		if l, err := provider.List(t.Context(), "", "c1"); err != nil || l.Store != p.id+"/"+p.name || time.Now().After(deadline) {
			t.Fatalf("%+v, error %v, token refused: %t", l, err, wasRefused.Load())
		}
	}
}

func TestOpenStackServerHasItsSpecAndOutlivesTwinAndMaintenance(t *testing.T) {
	tier.Soak(t, "openstack")
	p, ctx := newOpenStackProject(t), t.Context()
	p.addNetwork("second net", "10.2.0.0/24")
	p.addImage("Debian: 12 (x86+)")
	p.addServer("as-i-10", "")
	provider, spec := p.open(), novaSpec("i-1")
	spec.Image, spec.Network = "Debian: 12 (x86+)", "second net"
	spec.UserData, spec.Labels = strings.Repeat("x", 49149), map[string]string{"team": "shop"}
	m, err := provider.Ensure(ctx, novaFence, spec)
	check(t, err)
	s := p.server(m.ID)
	if string(s.UserData) != spec.UserData || s.Metadata["team"] != "shop" || !strings.HasPrefix(m.Addresses[0], "10.2.") {
		t.Errorf("%+v has %d bytes of user data and the metadata %v", m, len(s.UserData), s.Metadata)
	}
	if c, err := provider.Catalog(ctx); c.Type("m1.small", "").MemoryMiB != 512 || c.Type("a", "").CPUMillis != 1000 {
		t.Errorf("catalog %+v, error %v", c, err)
	}

	metadata, _ := json.Marshal(s.Metadata)
	time.Sleep(time.Second) // Nova's times have no fractions
	twin := p.addServer(s.Name, `, "metadata": `+string(metadata))
	for _, step := range [][2]string{{`{"reboot": {"type": "HARD"}}`, "ACTIVE"}, {`{"os-resetState": {"state": "error"}}`, "ERROR"}} {
		p.admin.call("POST", nova+"/servers/"+m.ID+"/action", "%s", step[0])
		if now, err := provider.Ensure(ctx, novaFence, spec); now.ID != m.ID || now.State != providers.MachineRunning {
			t.Errorf("after %s: %+v, error %v", step[0], now, err)
		}
		p.awaitStatus(m.ID, step[1])
	}
	check(t, provider.RemoveExtra(ctx, novaFence, twin))
	if owners := p.portOwners(); !slices.Equal(owners, []string{m.ID}) {
		t.Errorf("ports belong to %q", owners)
	}
	check(t, provider.Stop(ctx, novaFence, "", "i-1", 0))
	check(t, provider.Remove(ctx, novaFence, "", "i-1"))
	if left := append(p.serversNamed("as-i-1$"), p.portOwners()...); len(left) > 0 {
		t.Errorf("left behind: %q", left)
	}
}
