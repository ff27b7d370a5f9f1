package clouds

import (
	"net/http"
	"os"
	"strings"
	"testing"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/compute/cloud"
	"github.com/asctl/as/internal/providers/contracttest"
	"github.com/asctl/as/test/tier"
)

// clientSpec has a flavor of the first page, which is all that the client searches.
func clientSpec(instance string) providers.MachineSpec {
	spec := novaSpec(instance)
	spec.InstanceType = "a"
	return spec
}

// withEachClient runs the test with the client of Debian 12, and with that of Debian's testing release.
func withEachClient(t *testing.T, test func(t *testing.T, client string)) {
	contracttest.NeedProgram(t, "openstack", "openstack")
	t.Run("oldest", func(t *testing.T) { test(t, "openstack") })
	t.Run("newest", func(t *testing.T) { test(t, os.Getenv("OPENSTACK_TEST_NEWEST_CLIENT")) })
}

func (p *openStackProject) openCommands(client string) *cloud.Provider {
	return openCommands(p.t, commandsFile(p.t, "openstack", "program: openstack", "program: "+client), map[string]string{
		"OS_AUTH_URL": keystone, "OS_REGION_NAME": p.name, "OS_USERNAME": p.name, "OS_PASSWORD": p.password, "OS_PROJECT_NAME": p.name,
		"OS_USER_DOMAIN_ID": "default", "OS_PROJECT_DOMAIN_ID": "default",
	})
}

func TestCommandsOfOpenStackKeepTheContract(t *testing.T) {
	tier.Soak(t, "openstack")
	withEachClient(t, clientKeepsTheContract)
}

func clientKeepsTheContract(t *testing.T, client string) {
	contracttest.Cloud(t, func(t *testing.T) contracttest.ComputeFixture {
		p := newOpenStackProject(t)
		t.Parallel()
		return contracttest.ComputeFixture{
			Provider: p.openCommands(client), Spec: clientSpec, Machines: 6, // two pages
			Invalid: []providers.MachineSpec{
				{Image: "i"},
				{Image: "i", InstanceType: "a", UserData: "a\r\n"},
				{Image: "i", InstanceType: "a", Config: []byte(`{"vm": true}`)},
			},
			Reopen:   func() providers.Compute { return p.openCommands(client) },
			Outside:  p.addOwnServer,
			Runs:     func(id string) bool { return p.server(id).Status == "ACTIVE" },
			Describe: p.describe,
			PowerOn: func(instance string) {
				p.call("POST", nova+"/servers/"+p.serversNamed(instance)[0]+"/action", `{"os-start": null}`)
			},
			Crash: func(instance string) {
				p.call("POST", nova+"/servers/"+p.serversNamed(instance)[0]+"/action", `{"os-stop": null}`)
			},
		}
	})
}

func TestCommandsOfOpenStackPassUserDataAndTakeNoFaultForALoss(t *testing.T) {
	tier.Soak(t, "openstack")
	withEachClient(t, clientPassesUserData)
}

func clientPassesUserData(t *testing.T, client string) {
	p, ctx := newOpenStackProject(t), t.Context()
	provider, spec := p.openCommands(client), clientSpec("i-1")
	spec.UserData, spec.Network, spec.Config = oddUserData, "private", []byte(`{"securityGroups": ["default"]}`)
	m, err := provider.Ensure(ctx, novaFence, spec)
	check(t, err)
	if got := p.server(m.ID).UserData; string(got) != spec.UserData || m.Type != spec.InstanceType {
		t.Errorf("%+v has the user data %q", m, got)
	}
	if c, err := provider.Catalog(ctx); c.Type("m1.small", "").MemoryMiB != 512 {
		t.Errorf("catalog %+v, error %v", c, err)
	}
	down := p.proxy.always(func(r *http.Request) bool { return strings.HasSuffix(r.URL.Path, m.ID) },
		func(func() *response) *response { return &response{status: http.StatusInternalServerError} })
	_, err = provider.FindMachine(ctx, "", m.ID)
	contracttest.WantError(t, err, providers.UnknownOutcome)
	p.proxy.heal(down)

	for _, change := range []func(){func() { spec.Zone = "nowhere" }, func() { spec.InstanceType = "none" }, func() { spec.Image = "none" }} {
		spec = clientSpec("i-3")
		change()
		if _, err = provider.Ensure(ctx, novaFence, spec); err == nil || providers.ClassOf(err) == providers.UnknownOutcome {
			t.Errorf("%+v: the error has no class: %v", spec, err)
		}
	}
	spec = clientSpec("i-3")
	spec.Config = []byte(`{"keyName": "none"}`) // Nova answers 400
	_, err = provider.Ensure(ctx, novaFence, spec)
	contracttest.WantError(t, err, providers.InvalidConfiguration)

	spec = clientSpec("i-2")
	spec.InstanceType = "huge"
	p.admin.call("PUT", nova+"/os-quota-sets/"+p.id, `{"quota_set": {"ram": -1}}`)
	_, err = provider.Ensure(ctx, novaFence, spec)
	contracttest.WantError(t, err, providers.OutOfCapacity, "No valid host")
	if left := p.serversNamed("as-i-2"); len(left) > 0 {
		t.Errorf("left behind: %q", left)
	}
}
