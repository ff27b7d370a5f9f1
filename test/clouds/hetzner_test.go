package clouds

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/hetznercloud/hcloud-go/v2/hcloud/schema"

	"github.com/asctl/as/internal/providers/hetznertest"
	"github.com/asctl/as/test/tier"
)

// hetznerFixture has the provider of the manual, on a fake with one foreign server.
func hetznerFixture(t *testing.T) (fixture, *hetznertest.API) {
	t.Parallel()
	api := hetznertest.New(20 * time.Millisecond)
	api.With(func(p *hetznertest.Project) {
		p.Servers = []*hetznertest.Server{{Server: schema.Server{
			ID: 1, Name: "as-i-1", Status: "running", Labels: map[string]string{"as.cluster": "another", "as.instance": "i-1"},
		}}}
	})
	server := httptest.NewServer(api)
	t.Cleanup(server.Close)
	front, token := newProxy(t, server.URL), filepath.Join(t.TempDir(), "token")
	check(t, os.WriteFile(token, []byte(hetznertest.Token), 0o600))
	page, err := os.ReadFile("../../docs/providers/hetzner.md")
	check(t, err)
	settings := strings.Replace(string(regexp.MustCompile(`type: hetzner.*`).Find(page)), "hetzner-token", token, 1)
	return fixture{
		Proxy: front, Credentials: []string{hetznertest.Token},
		Provider:      fmt.Sprintf("{endpoint: %q, requests-per-hour: 36000, %s", front.URL+"/v1", settings),
		Configuration: "image: debian-13, instanceTypes: [{type: cx23}], stopTimeout: 1s",
		IsCreate:      func(r *http.Request) bool { return r.Method == http.MethodPost && r.URL.Path == "/v1/servers" },
		IsListing:     func(r *http.Request) bool { return r.URL.Query().Has("label_selector") },
		Cut: func(body []byte, keep int) []byte {
			var list schema.ServerListResponse
			check(t, json.Unmarshal(body, &list))
			list.Servers = list.Servers[:min(keep, len(list.Servers))]
			body, err := json.Marshal(list)
			check(t, err)
			return body
		},
		Machines: func() (ids []string) {
			api.With(func(p *hetznertest.Project) {
				for _, s := range p.Servers[1:] {
					ids = append(ids, strconv.FormatInt(s.ID, 10))
				}
			})
			return ids
		},
		Foreign: func() (state string) {
			api.With(func(p *hetznertest.Project) { state = fmt.Sprint(*p.Servers[0]) })
			return state
		},
	}, api
}

func TestHetznerSurvivesFaults(t *testing.T) {
	tier.Soak(t, "clouds")
	f, _ := hetznerFixture(t)
	survivesFaults(t, f)
}

func TestHetznerExampleFallsBackToArm(t *testing.T) {
	tier.Soak(t, "clouds")
	f, api := hetznerFixture(t)
	api.With(func(p *hetznertest.Project) {
		p.SoldOut = []string{"cx23@fsn1", "cx23@nbg1"}
		p.Unsupported = []string{"cpx22@fsn1", "cpx22@nbg1"}
	})
	r := start(t, f)
	r.asctl("apply", "-f", "../../examples/hetzner.yaml")
	r.awaitMachines(r.inService("web", 2))
	api.With(func(p *hetznertest.Project) {
		for _, s := range p.Servers[1:] {
			if s.Image.Architecture != "arm" || !strings.Contains(s.Request.UserData, "nginx") {
				t.Errorf("created with %+v", s.Request)
			}
		}
		p.SoldOut = nil
		p.FailNext["create_server"] = schema.ActionError{Code: "resource_unavailable", Message: "no host"}
	})
	r.apply("late", 1, "image: debian-13, instanceTypes: [{type: cx11}, {type: cx23}, {type: cax21}]")
	r.inService("late", 1)
	api.With(func(p *hetznertest.Project) {
		if got := p.Servers[3].ServerType.Name; got != "cax21" {
			t.Errorf("after a retired type and a failed creation: type %s", got)
		}
	})
}

func TestHetznerTokenOfAnotherProjectReplacesNothing(t *testing.T) {
	tier.Soak(t, "clouds")
	f, api := hetznerFixture(t)
	r, tokenFile := start(t, f), regexp.MustCompile(`file: (.*?)}`).FindStringSubmatch(f.Provider)[1]
	r.apply("web", 2, "")
	before := r.inService("web", 2)
	api.With(func(p *hetznertest.Project) {
		p.Token, p.Servers, p.PlacementGroups = "another", p.Servers[:1], nil
		check(t, os.WriteFile(tokenFile+".new", []byte(p.Token), 0o600))
		check(t, os.Rename(tokenFile+".new", tokenFile))
	})
	r.eventually("doctor names the other store", func() (any, bool) {
		out, _ := r.try("", "doctor")
		return out, strings.Contains(strings.Join(strings.Fields(out), " "), "answers from")
	})
	if now := r.inService("web", 2); !slices.Equal(now, before) || len(f.Machines()) > 0 {
		t.Errorf("machines were %v and are %v; the other project has %v", before, now, f.Machines())
	}
}

func TestHetznerExplainsErrors(t *testing.T) {
	tier.Soak(t, "clouds")
	f, api := hetznerFixture(t)
	r := start(t, f)
	r.explainsError("image", "image: nope, instanceTypes: [{type: cx23}]", "image not found")
	r.explainsError("data", f.Configuration+", userData: "+strings.Repeat("x", 32<<10+1), "between 0 and 32768")
	api.With(func(p *hetznertest.Project) { p.SoldOut = []string{"cx23@fsn1"} })
	r.explainsError("stock", "", "error during placement")
	api.With(func(p *hetznertest.Project) { p.Quota = 1 })
	r.explainsError("quota", "", "server limit reached")
	api.With(func(p *hetznertest.Project) { p.Token = "another" })
	r.explainsError("token", "", "unable to authenticate")
}
