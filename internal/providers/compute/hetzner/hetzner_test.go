package hetzner_test

import (
	"context"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hetznercloud/hcloud-go/v2/hcloud/schema"
	"golang.org/x/time/rate"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/compute/hetzner"
	"github.com/asctl/as/internal/providers/hetznertest"
	"github.com/asctl/as/internal/sys/bubble"
)

var fence = providers.Fence{Cluster: "ours", Incarnation: string(autoscaling.NextIncarnation(1, "a"))}

// fixture runs in virtual time, on one goroutine.
type fixture struct {
	*testing.T
	*hetznertest.Project
	api      *hetznertest.API
	settings *hetzner.Settings
	spec     providers.MachineSpec
}

func run(t *testing.T, name string, test func(*fixture)) {
	t.Run(name, func(t *testing.T) {
		bubble.Test(t, func(t *testing.T) {
			f := &fixture{T: t, api: hetznertest.New(time.Second), settings: newSettings(t), spec: newSpec("i-1")}
			f.api.With(func(p *hetznertest.Project) { f.Project = p })
			test(f)
		})
	})
}

func (f *fixture) open() providers.Compute { return open(f.T, f.settings, f.api) }

func (f *fixture) within(d time.Duration) context.Context {
	ctx, cancel := context.WithTimeout(f.Context(), d)
	f.Cleanup(cancel)
	return ctx
}

func (f *fixture) launch(p providers.Compute) (providers.Machine, error) {
	if m, err := p.Ensure(f.within(2*time.Minute), fence, f.spec); err != nil {
		return m, err
	}
	return p.Start(f.within(2*time.Minute), fence, "", f.spec.Instance)
}

func wantError(t *testing.T, err error, class providers.Class, words string) {
	t.Helper()
	if err == nil || providers.ClassOf(err) != class || !strings.Contains(err.Error(), words) {
		t.Fatalf("got %s: %v; want %s: %s", providers.ClassOf(err), err, class, words)
	}
	if strings.Contains(err.Error(), hetznertest.Token) {
		t.Errorf("the token is in %v", err)
	}
}

func failing(command, code string) func(*fixture) {
	return func(f *fixture) { f.FailNext[command] = schema.ActionError{Code: code, Message: "it broke"} }
}

func TestFailedLaunchHasClassAndWordsAndLeavesNothing(t *testing.T) {
	const invalid, soldOut = providers.InvalidConfiguration, providers.OutOfCapacity
	for words, c := range map[string]struct {
		class providers.Class
		cause func(*fixture)
	}{
		"unable to authenticate":      {providers.Unauthorized, func(f *fixture) { f.Token = "another" }},
		"token: ":                     {providers.Unauthorized, func(f *fixture) { f.settings.Token.File += "-missing" }},
		"server limit reached":        {providers.QuotaExceeded, func(f *fixture) { f.Quota = 0 }},
		"429":                         {providers.Throttled, func(f *fixture) { f.Limit = rate.NewLimiter(0, 0) }},
		"nearly used up":              {providers.Throttled, func(f *fixture) { f.Limit = rate.NewLimiter(1, 10) }},
		"error during placement":      {soldOut, func(f *fixture) { f.SoldOut = []string{"cx23@fsn1"} }},
		"no server type cx11":         {soldOut, func(f *fixture) { f.spec.InstanceType = "cx11" }},
		"no server type cx23":         {soldOut, func(f *fixture) { f.spec.Zone = "ash" }},
		"does not exist for arm":      {soldOut, func(f *fixture) { f.spec.Image, f.spec.InstanceType = "web", "cax21" }},
		"image not found":             {invalid, func(f *fixture) { f.spec.Image = "nope" }},
		"'user_data': Length must":    {invalid, func(f *fixture) { f.spec.UserData = strings.Repeat("x", 32<<10+1) }},
		`no network "nope"`:           {invalid, func(f *fixture) { f.spec.Network = "nope" }},
		`no firewall "nope"`:          {invalid, func(f *fixture) { f.settings.Firewalls = []string{"web", "nope"} }},
		"create_server: it broke":     {soldOut, failing("create_server", "resource_unavailable")},
		"attach_to_network: it broke": {providers.Failed, failing("attach_to_network", "action_failed")},
		"start_server: it broke":      {providers.Failed, failing("start_server", "locked")},
	} {
		run(t, words, func(f *fixture) {
			c.cause(f)
			_, err := f.launch(f.open())
			wantError(f.T, err, c.class, words)
			if len(f.Servers) > 0 || f.Requests > 25 {
				f.Errorf("%d servers after %d requests", len(f.Servers), f.Requests)
			}
		})
	}
}

func TestImageSuitsTheType(t *testing.T) {
	for name, want := range map[string]int64{"debian-13 cx23": 11, "debian-13 cax21": 12, "web cx23": 14, "13 cx23": 13} {
		run(t, name, func(f *fixture) {
			f.spec.Image, f.spec.InstanceType, _ = strings.Cut(name, " ")
			_, err := f.launch(f.open())
			check(f.T, err)
			if got := f.Servers[0].Image.ID; got != want {
				f.Errorf("image %d, want %d", got, want)
			}
		})
	}
}

func TestLaunch(t *testing.T) {
	run(t, "settings reach the server", func(f *fixture) {
		f.settings.PublicIPv4, f.settings.Firewalls, f.settings.SSHKeys = false, []string{"web"}, []string{"admin"}
		f.spec.Zone, f.spec.Network, f.spec.Labels = "default", "other", map[string]string{"a.org/team": "shop"}
		m, err := f.launch(f.open())
		check(f.T, err)
		s := f.Servers[0]
		if q := s.Request; *q.StartAfterCreate || q.Networks[0] != 22 || q.Firewalls[0].Firewall != 31 || q.SSHKeys[0] != 41 {
			f.Errorf("request %+v", q)
		}
		if strings.Join(m.Addresses, " ") != s.PrivateNet[0].IP+" ::1" || s.Labels["a.org/team"] != "shop" {
			f.Errorf("addresses %v, labels %v", m.Addresses, s.Labels)
		}
	})
	run(t, "each leader waits for the network", func(f *fixture) {
		f.Durations["attach_to_network"] = 5 * time.Minute
		for range 2 {
			_, err := f.launch(f.open())
			wantError(f.T, err, providers.Throttled, "still being created")
		}
		wantError(f.T, f.open().Remove(f.Context(), fence, "", "i-1"), providers.Throttled, "server is locked")
		_, err := f.launch(f.open())
		check(f.T, err)
	})
	run(t, "a creation fails between two calls", func(f *fixture) {
		failing("create_server", "resource_unavailable")(f)
		p := f.open()
		_, err := p.Ensure(f.within(time.Second), fence, f.spec)
		wantError(f.T, err, providers.Throttled, "still being created")
		time.Sleep(time.Minute)
		_, err = f.launch(p)
		wantError(f.T, err, providers.OutOfCapacity, "it broke")
		_, err = f.launch(p)
		check(f.T, err)
	})
}

func TestProject(t *testing.T) {
	run(t, "the store changes only with the project", func(f *fixture) {
		store := func(p providers.Compute) string {
			listing, err := p.List(f.Context(), "", fence.Cluster)
			check(f.T, err)
			return listing.Store
		}
		rotate := func() {
			f.Token += "-next"
			check(f.T, os.WriteFile(f.settings.Token.File, []byte(f.Token), 0o600))
		}
		p := f.open()
		first := store(p)
		rotate()
		f.settings.Network = "other"
		if store(p) != first || store(f.open()) != first {
			f.Error("a new token or setting changes the store")
		}
		f.PlacementGroups = nil
		time.Sleep(5 * time.Minute)
		if store(p) != first || store(f.open()) != first {
			f.Error("the deleted marker is not restored")
		}
		f.PlacementGroups = nil
		rotate()
		if store(p) == first {
			f.Error("another project has the same store")
		}
	})
	run(t, "the catalog has net prices by location", func(f *fixture) {
		c, err := f.open().(providers.Vendor).Catalog(f.Context())
		check(f.T, err)
		want := autoscaling.MachineType{
			Name: "cx23", Zone: "nbg1", CPUMillis: 2000, MemoryMiB: 4096, HourlyPrice: 0.02, Architecture: "amd64",
		}
		if c.Currency != "EUR" || c.BillingPeriod != time.Hour || c.Type("cx23", "nbg1") != want {
			f.Errorf("catalog %+v", c)
		}
	})
}

func TestResponseOfAGatewayIsNoLossAndIsNotRepeated(t *testing.T) {
	for _, status := range []int{http.StatusNotFound, http.StatusBadGateway, http.StatusFound, http.StatusOK} {
		var requests atomic.Int64
		gateway := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			requests.Add(1)
			http.Redirect(w, r, "/login", status)
		}))
		t.Cleanup(gateway.Close)
		s := newSettings(t)
		s.Endpoint = gateway.URL
		p, err := s.Open(providers.Dependencies{})
		check(t, err)
		_, err = p.(providers.Finder).FindMachine(t.Context(), "", "1")
		wantError(t, err, providers.UnknownOutcome, "")
		if requests.Load() != 1 {
			t.Errorf("status %d: %d requests", status, requests.Load())
		}
	}
}
