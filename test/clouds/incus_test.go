package clouds

import (
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net/http"
	"os"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/asctl/as/internal/providers/contracttest"
	"github.com/asctl/as/internal/providers/lxdtest"
	"github.com/asctl/as/test/tier"
)

func lxc(t *testing.T, s *lxdtest.Server, words string) string {
	t.Helper()
	out, err := s.LXC(strings.Fields(words)...)
	check(t, err)
	return out
}

var networks atomic.Int32

// newNetwork returns the number of a network 198.19.N.0 that no other test has. The tests share one network namespace.
func newNetwork() int { return 100 + int(networks.Add(1)) }

func newLXD(t *testing.T, number int) (*lxdtest.Server, fixture) {
	t.Parallel()
	s := lxdtest.New(t, number)
	p := newProxy(t, s.URL())
	has := func(method string) func(*http.Request) bool {
		return func(r *http.Request) bool { return r.Method == method && r.URL.Path == "/1.0/instances" }
	}
	return s, fixture{
		Proxy: p, Provider: fmt.Sprintf("{type: incus, url: %q}", p.listenUnix(t, s.Path("proxy"))),
		Configuration: "image: tiny, stopTimeout: 1s",
		IsCreate:      has(http.MethodPost), IsListing: has(http.MethodGet),
		Cut: func(body []byte, keep int) []byte {
			var listing struct{ Metadata []json.RawMessage }
			if err := json.Unmarshal(body, &listing); err != nil {
				t.Error(err)
			}
			body, _ = json.Marshal(map[string]any{"metadata": listing.Metadata[:min(keep, len(listing.Metadata))]})
			return body
		},
		Machines: func() []string { return strings.Fields(lxc(t, s, "list as-i- --format=csv --columns=n")) },
		Foreign:  func() string { return lxc(t, s, "list as-other --format=csv --columns=nsp") },
	}
}

func TestIncusSurvivesFaults(t *testing.T) {
	tier.Soak(t, "clouds")
	s, f := newLXD(t, newNetwork())
	lxc(t, s, "launch tiny as-other -c user.label.as.instance=other -c user.label.as.cluster=another")
	survivesFaults(t, f)
}

func TestIncusExplainsErrors(t *testing.T) {
	tier.Soak(t, "clouds")
	s, f := newLXD(t, newNetwork())
	r := start(t, f)
	r.explainsError("image", "image: nope", `has no image "nope"`)
	lxc(t, s, "profile device add default eth1 nic nictype=macvlan parent=nope")
	r.explainsError("start", "", "Failed to start device")
	r.awaitMachines(nil)
	lxc(t, s, "project set default limits.instances=0")
	r.explainsError("quota", "", "Reached maximum number of instances")
}

func TestIncusExample(t *testing.T) {
	tier.Soak(t, "clouds")
	s, f := newLXD(t, newNetwork())
	cert, key := contracttest.Certificate(t)
	lxc(t, s, "config set core.https_address "+s.Address+":8443")
	check(t, s.Trust(cert))
	f.Provider = fmt.Sprintf(`{type: incus, url: "https://%s:8443", tls: {ca-file: %s, cert-file: %s, key-file: %s}}`,
		s.Address, s.Path("lxd/server.crt"), cert, key)
	f.Others = fmt.Sprintf(`  balancer:
    edge: {type: builtin, pools: {web: {listen: "{{.Balancer}}", mode: http, health-check: {http: /, interval: 1s}}}}
  access-list:
    files: {type: file, directory: %s}`, s.Path("access"))
	r := start(t, f)
	serve := func(size int) []string {
		machines := r.inService("web", size)
		r.awaitMachines(machines)
		r.awaitResponders("http://"+r.Nodes[0].Balancer, machines)
		list, err := os.ReadFile(s.Path("access/db.txt"))
		check(t, err)
		for _, name := range machines {
			address, _, _ := strings.Cut(lxc(t, s, "list --format=csv --columns=4 "+name), " ")
			if !strings.Contains(string(list), address+" # "+strings.TrimPrefix(name, "as-")) {
				t.Errorf("the access list lacks %s at %s:\n%s", name, address, list)
			}
		}
		if strings.Count(string(list), "# i-") != size {
			t.Errorf("the access list of %d machines:\n%s", size, list)
		}
		return machines
	}
	r.asctl("apply", "-f", "../../examples/incus.yaml")
	r.asctl("group", "set-desired", "web", "2")
	before := serve(2)

	lxc(t, s, "delete --force "+before[0])
	r.eventually("the deleted machine is replaced", func() (any, bool) {
		now := r.inService("web", 2)
		return now, !slices.Contains(now, before[0]) && slices.Contains(now, before[1])
	})
	serve(2)
	r.asctl("group", "set-desired", "web", "1")
	serve(1)

	lxc(t, s, "config trust remove "+strings.Split(lxc(t, s, "config trust list --format=csv"), ",")[3])
	r.explainsError("untrusted", "", "not authorized")
}

// awaitResponders waits until just these machines respond, each with its name.
func (r *rig) awaitResponders(url string, machines []string) {
	client := http.Client{Transport: &http.Transport{DisableKeepAlives: true}, Timeout: timeout}
	r.eventually("all machines serve", func() (any, bool) {
		seen := map[string]bool{}
		for range 10 {
			got, err := client.Get(url)
			if err != nil {
				return err, false
			}
			body, _ := io.ReadAll(got.Body) // a cut name is a wrong one
			_ = got.Body.Close()
			seen[strings.TrimSpace(string(body))] = true
		}
		return seen, slices.Equal(slices.Sorted(maps.Keys(seen)), slices.Sorted(slices.Values(machines)))
	})
}
