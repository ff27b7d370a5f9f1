package incus

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/compute/cloud"
	"github.com/asctl/as/internal/sys/bubble"
)

// canned has responses by path, for what one LXD cannot show: Incus, clusters, virtual machines and slow operations.
type canned map[string]string

func (c canned) RoundTrip(r *http.Request) (*http.Response, error) {
	w := httptest.NewRecorder()
	body, ok := c[strings.TrimPrefix(r.URL.Path, "/1.0/")]
	if !ok {
		w.WriteHeader(http.StatusNotFound)
	}
	fmt.Fprint(w, body)
	return w.Result(), nil
}

func (c canned) platform() *platform {
	return &platform{settings: &Settings{}, client: &http.Client{Transport: c}, seen: map[string]sighting{}}
}

func (c canned) setInstance(fields string) {
	c["instances/as-i-1"] = `{"metadata": {"name": "as-i-1", "expanded_devices": {"eth0": {"type": "nic"}},
		"config": {"user.label.as.instance": "i-1", "volatile.eth0.hwaddr": "0a"}, ` + fields + `}}`
}

func (c canned) setOperation(status, verb string) {
	c["operations"] = fmt.Sprintf(`{"metadata": {%q: [{"id": "1", "description": "%s instance", "err": "No space left",
		"resources": {"instances": ["/1.0/instances/as-i-1?project=shop"]}}]}}`, status, verb)
}

func wantServer(t *testing.T, p *platform, state cloud.State, addresses string) {
	t.Helper()
	s, err := p.Get(t.Context(), "as-i-1")
	if err != nil || s.State != state || strings.Join(s.Addresses, " ") != addresses {
		t.Errorf("%+v, error %v; want %s at %q", s, err, state, addresses)
	}
}

func TestOperationsOfOtherNodesAreSeen(t *testing.T) {
	c := canned{}
	c.setInstance(`"status": "Stopped", "last_used_at": "1970-01-01T00:00:00Z"`)
	for state, o := range map[cloud.State][2]string{
		cloud.Building: {"running", "Creating"}, cloud.Off: {"success", "Creating"},
		cloud.Starting: {"pending", "Starting"}, cloud.Failed: {"failure", "Starting"},
		cloud.Deleting: {"running", "Deleting"},
	} {
		c.setOperation(o[0], o[1])
		wantServer(t, c.platform(), state, "")
	}
	c["instances/as-i-1"] = `{"error_code": 404, "error": "Failed to fetch instance \"as-i-1\": Instance not found"}`
	c.setOperation("running", "Creating")
	_, err := c.platform().Named(t.Context(), "as-i-1")
	wantError(t, err, providers.Throttled, "being created")
	c.setOperation("failure", "Creating")
	_, err = c.platform().Get(t.Context(), "as-i-1")
	wantError(t, err, providers.NotFound, "No space left")
}

func TestOnlyALastingStopEndsAMachine(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		c := canned{"operations": `{"metadata": {}}`}
		p := c.platform()
		for _, boot := range []string{"1998", "1999"} {
			c.setInstance(`"status": "Stopped", "last_used_at": "` + boot + `-01-01T00:00:00Z"`)
			wantServer(t, p, cloud.Running, "")
			time.Sleep(rebootTime)
		}
		wantServer(t, p, cloud.Stopped, "")
	})
}

func TestUnreachableMachinesAreNotLost(t *testing.T) {
	c := canned{"instances": `{"metadata": [{"name": "as-i-1", "status": "Error"}]}`}
	p := c.platform()
	_, err := p.Get(t.Context(), "as-i-1")
	wantError(t, err, providers.UnknownOutcome, "HTTP 404") // of a proxy
	c.setInstance(`"status": "Running"`)
	wantServer(t, p, cloud.Running, "")
	servers, err := p.List(t.Context(), "")
	check(t, err)
	if s := servers[0]; s.State != cloud.Running || s.Labels[cloud.InstanceLabel] != "i-1" {
		t.Errorf("listed as %+v", s)
	}
}

func TestAddressesWaitForIPv4ButNotForEver(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		c := canned{}
		const running = `"status": "Running", "last_used_at": "2000-01-01T00:00:00Z", "state": {"network": {
			"docker0": {"hwaddr": "0b", "addresses": [{"address": "172.17.0.1"}]},
			"enp5s0": {"hwaddr": "0A", "addresses": [{"address": "fe80::1"}, {"address": "fd42::1"} %s]}}}`
		c.setInstance(fmt.Sprintf(running, `, {"address": "192.0.2.1"}, {"address": "10.0.0.1"}`))
		wantServer(t, c.platform(), cloud.Running, "10.0.0.1 192.0.2.1 fd42::1")
		c.setInstance(fmt.Sprintf(running, ""))
		wantServer(t, c.platform(), cloud.Running, "")
		time.Sleep(leaseTime)
		wantServer(t, c.platform(), cloud.Running, "fd42::1")
	})
}

func TestWaitMayRespondWithAnError(t *testing.T) {
	create := func(words string) error {
		_, err := canned{
			"instances":         `{"metadata": {"id": "1"}}`,
			"operations/1/wait": fmt.Sprintf(`{"error_code": 500, "error": %q}`, words),
		}.platform().Create(t.Context(), "as-i-1", tiny("i-1"))
		return err
	}
	check(t, create("context deadline exceeded"))
	for words, class := range map[string]providers.Class{
		`Instance "as-i-1" already exists`:             providers.Conflict,
		`No suitable cluster member could be found`:    providers.OutOfCapacity,
		`Unpack failed: No space left on device`:       providers.OutOfCapacity,
		`Instance is busy running a "start" operation`: providers.Throttled,
	} {
		wantError(t, create(words), class, words)
	}
}

func TestSettingsAreValidated(t *testing.T) {
	for url, want := range map[string]string{
		"unix:///socket": "[]", "": "[url:", "http://a": "[url:", "https://me:word@a": "[url:", "https://[::1]:1": "[tls:",
	} {
		s := Settings{URL: url}
		s.SetDefaults()
		if got := fmt.Sprint(s.Validate(3)); !strings.HasPrefix(got, want) || strings.Contains(got, "word") {
			t.Errorf("%q: %s", url, got)
		}
	}
}
