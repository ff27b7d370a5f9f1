package openstack

import (
	"encoding/json"
	"encoding/pem"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/gophercloud/gophercloud/v2"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/compute/cloud"
)

// The tests with real services are in test/clouds. These cover what one healthy host cannot show.

func write(t *testing.T, text string) string {
	path := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func open(t *testing.T, entry string) (providers.Compute, error) {
	s := Settings{Cloud: "c", CloudsFile: write(t, "clouds:\n  c: "+entry)}
	return s.Open(providers.Dependencies{})
}

func TestMistakesInTheFileAreNamedWithoutItsValues(t *testing.T) {
	for entry, want := range map[string]string{
		"{auth: hunter2}":                       "line 2",
		"{auth: {password: *hunter2}}":          "not a valid",
		"{auth: {password: !!int hunter2}}":     "not a valid",
		"{auth: {password: 'hunter2}}":          "not a valid",
		"{region_name: r}":                      "auth_url",
		"":                                      "auth_url",
		"{auth: {auth_url: u}}":                 "region_name",
		"{region_name: r, auth: {auth_url: u}}": "password",
		"{cacert: none.pem}":                    "none.pem",
	} {
		_, err := open(t, entry)
		if text := fmt.Sprint(err); !strings.Contains(text, want) || strings.Contains(text, "hunter2") {
			t.Errorf("%s: %v, want %s", entry, err, want)
		}
	}
}

func TestCallsShareOneLoginWithTheFilesAuthorityRegionAndInterface(t *testing.T) {
	t.Setenv("OS_REGION_NAME", "b")
	for _, refuse := range []bool{false, true} {
		var logins atomic.Int32
		mux := http.NewServeMux()
		mux.HandleFunc("/right/servers/detail", func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, `{"servers": []}`) })
		mux.HandleFunc("/v3/auth/tokens", func(w http.ResponseWriter, r *http.Request) {
			if logins.Add(1); refuse {
				http.Error(w, `{"error": {"message": "\"hunter2\" is wrong"}}`, http.StatusUnauthorized)
				return
			}
			w.WriteHeader(http.StatusCreated)
			fmt.Fprintf(w, `{"token": {"project": {"id": "p"}, "catalog": [{"type": "compute", "endpoints": [
				{"region": "a", "interface": "internal", "url": "https://%s/right/"},
				{"region": "a", "interface": "public"}, {"region": "b", "interface": "internal"}]}]}}`, r.Host)
		})
		s := httptest.NewTLSServer(mux)
		defer s.Close()
		ca := write(t, string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: s.Certificate().Raw})))
		p, err := open(t, fmt.Sprintf("{region_name: a, interface: internal, cacert: %q, auth: {auth_url: %q, user_id: u, password: hunter2}}", ca, s.URL))
		if err != nil || logins.Load() != 0 {
			t.Fatalf("%d logins, error %v", logins.Load(), err)
		}
		want := map[bool]string{false: "p/a<nil>", true: `"***" is wrong (HTTP 401)`}[refuse]
		var calls sync.WaitGroup
		for range 5 {
			calls.Go(func() {
				if l, err := p.List(t.Context(), "", "c1"); fmt.Sprint(l.Store, err) != want {
					t.Errorf("%+v, error %v, want %s", l, err, want)
				}
			})
		}
		calls.Wait()
		if _, _ = p.(providers.Finder).FindMachine(t.Context(), "", "id"); logins.Load() != 1 {
			t.Errorf("%d logins", logins.Load())
		}
	}
}

func TestOnlyAServerThatCannotRunHasEnded(t *testing.T) {
	for want, servers := range map[cloud.State][]server{
		cloud.Running: {
			{Status: "HARD_REBOOT", Power: powerShutdown}, {Status: "MIGRATING"}, {Status: "RESIZE", Power: powerShutdown},
			{Status: "VERIFY_RESIZE"}, {Status: "UNKNOWN"}, {Status: "ERROR", Launched: "then", Power: 1},
			{Status: "ACTIVE", Task: "powering-off", Updated: time.Now()},
		},
		cloud.Stopped: {
			{Status: "SHELVED"}, {Status: "ERROR", Launched: "then", Power: powerCrashed},
			{Status: "ACTIVE", Task: "powering-off", Updated: time.Now().Add(-time.Hour)},
		},
		cloud.Failed:   {{Status: "ERROR"}},
		cloud.Deleting: {{Status: "ERROR", Task: "deleting"}},
	} {
		for _, s := range servers {
			if s.state() != want {
				t.Errorf("%+v is %s, want %s", s, s.state(), want)
			}
		}
	}
}

func TestOnlyNovaSaysThatAServerIsGone(t *testing.T) {
	for body, status := range map[string]int{
		`<h1>Not Found</h1>`:                                     404,
		`{"message": "The resource could not be found."}`:        404,
		`{"computeFault": {"message": "Unexpected API Error."}}`: 500, // a cell is down
	} {
		err := translate(gophercloud.ErrUnexpectedResponseCode{Actual: status, Body: []byte(body)}, "token")
		if err == nil || providers.ClassOf(err) != providers.UnknownOutcome {
			t.Errorf("%s: %s %v", body, providers.ClassOf(err), err)
		}
	}
}

func TestTheFixedIPv4AddressComesFirst(t *testing.T) {
	var s server
	err := json.Unmarshal([]byte(`{"addresses": {"n": [{"addr": "192.0.2.1", "version": 4, "OS-EXT-IPS:type": "floating"},
		{"addr": "100::1", "version": 6, "OS-EXT-IPS:type": "fixed"}, {"addr": "192.168.0.1", "version": 4, "OS-EXT-IPS:type": "fixed"}]}}`), &s)
	if got := s.convert().Addresses; !slices.Equal(got, []string{"192.168.0.1", "100::1", "192.0.2.1"}) {
		t.Errorf("%q, error %v", got, err)
	}
}
