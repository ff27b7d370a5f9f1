package clouds

import (
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/asctl/as/test/tier"
)

func isNovaListing(r *http.Request) bool { return r.URL.Query().Has("tags") }

func (p *openStackProject) fixture() fixture {
	return fixture{
		Proxy:         p.proxy,
		Provider:      fmt.Sprintf("{type: openstack, cloud: openstack, clouds-file: %q}", p.file),
		Configuration: "image: debian-12, instanceTypes: [{type: m1.small}], stopTimeout: 1s",
		Credentials:   []string{p.password, "gAAAAA"}, // the start of each token
		IsCreate:      func(r *http.Request) bool { return r.URL.Path == "/v2.1/servers" },
		IsListing:     isNovaListing,
		Cut: func(body []byte, keep int) []byte {
			var page struct{ Servers []json.RawMessage }
			_ = json.Unmarshal(body, &page)
			body, _ = json.Marshal(map[string]any{"servers": page.Servers[:min(keep, len(page.Servers))]})
			return body
		},
		Machines:  func() []string { return p.serversNamed("as-i-") },
		Leftovers: p.portOwners,
	}
}

func TestOpenStackSurvivesFaults(t *testing.T) {
	tier.Soak(t, "openstack")
	p := newOpenStackProject(t)
	f, foreign := p.fixture(), p.addServer("database", "")
	f.Foreign = func() string { return fmt.Sprint(p.server(foreign)) }
	survivesFaults(t, f)
}

func TestOpenStackErrorsReachTheUser(t *testing.T) {
	tier.Soak(t, "openstack")
	p := newOpenStackProject(t)
	r := start(t, p.fixture())
	r.explainsError("image", "image: nope, instanceTypes: [{type: a}]", `no image named "nope"`)
	r.explainsError("quota", "image: debian-12, instanceTypes: [{type: huge}]", "Quota exceeded for ram")
	p.admin.call("PUT", nova+"/os-quota-sets/"+p.id, `{"quota_set": {"ram": -1}}`)
	r.explainsError("full", "image: debian-12, instanceTypes: [{type: huge}]", "No valid host")
	r.apply("fallback", 1, "image: debian-12, instanceTypes: [{type: huge}, {type: m1.small}]")
	r.awaitMachines(r.inService("fallback", 1))
}

func TestOpenStackWrongPasswordReachesTheUser(t *testing.T) {
	tier.Soak(t, "openstack")
	p := newOpenStackProject(t)
	p.usePassword(p.password + "x")
	start(t, p.fixture()).explainsError("web", "", "requires authentication")
}

func TestOpenStackExampleReplacesADeletedServer(t *testing.T) {
	tier.Soak(t, "openstack")
	p := newOpenStackProject(t)
	p.call("POST", neutron+"/security-groups", `{"security_group": {"name": "web"}}`)
	p.call("POST", nova+"/os-keypairs", `{"keypair": {"name": "ops"}}`)
	page, err := os.ReadFile("../../docs/providers/openstack.md")
	check(t, err)
	f := p.fixture()
	f.Provider = strings.Replace(string(regexp.MustCompile(`\{type: openstack.*`).Find(page)), "clouds.yaml", p.file, 1)
	f.Credentials = append(f.Credentials, p.useApplicationCredential().Secret)
	r := start(t, f)
	r.asctl("apply", "-f", "../../examples/openstack.yaml")
	s := p.server(r.inService("web", 2)[0])
	groups := p.call("GET", nova+"/servers/"+s.ID+"/os-security-groups", "").SecurityGroups
	if s.KeyName != "ops" || !strings.Contains(string(s.UserData), "nginx") || len(groups) != 1 || groups[0].Name != "web" {
		t.Errorf("%+v in %+v", s, groups)
	}
	p.call("DELETE", nova+"/servers/"+s.ID, "")
	r.eventually("it is replaced", func() (any, bool) {
		machines := strings.Join(r.inService("web", 2), " ")
		return machines, !strings.Contains(machines, s.ID)
	})
}
