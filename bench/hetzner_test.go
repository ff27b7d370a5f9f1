package main

import (
	"slices"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/compute/hetzner"
	"github.com/asctl/as/internal/providers/hetznertest"
	"github.com/asctl/as/internal/sys/bubble"
	"github.com/asctl/as/test/cluster/virtual"
	"github.com/asctl/as/test/tier"
)

// TestHetznerRequests counts the requests of three nodes with default settings. Only a test can have virtual time.
func TestHetznerRequests(t *testing.T) {
	tier.Long(t)
	if testing.Short() {
		t.Skip("simulates two hours")
	}
	t.Setenv("FAKE_TOKEN", hetznertest.Token)
	bubble.Test(t, func(t *testing.T) {
		api := hetznertest.New(time.Second)
		w := hetznerWorld(t, api)
		// measure scales to the size, and then rests.
		measure := func(what string, size int, rest time.Duration) (requests int) {
			began := time.Now()
			api.With(func(p *hetznertest.Project) { p.Requests = 0 })
			w.SetDesired("web", int32(size))
			w.Within(time.Hour, what+" ends", func() bool {
				all := w.Instances("web")
				isBusy := func(i *autoscaling.Instance) bool { return i.State != autoscaling.InService }
				return len(all) == size && !slices.ContainsFunc(all, isBusy)
			})
			w.Advance(rest)
			api.With(func(p *hetznertest.Project) {
				if requests = p.Requests; len(p.Servers) != size {
					t.Errorf("%s: %d servers", what, len(p.Servers))
				}
			})
			t.Logf("%-20s %4d requests in %s", what, requests, time.Since(began).Round(time.Second))
			return requests
		}
		if measure("launching 50", 50, 0) > 5*50 {
			t.Error("a launch takes more than 5 requests")
		}
		measure("launching 50 more", 100, 0)
		if measure("100 idle", 100, time.Hour) > 400 {
			t.Error("an idle hour takes more than 400 requests")
		}
		measure("removing 50", 50, 0)
		measure("removing 50 more", 0, 0)
		w.Advance(10 * time.Minute)
		measure("launching 1", 1, 0)
	})
}

func hetznerWorld(t *testing.T, api *hetznertest.API) *virtual.World {
	s := hetzner.Settings{Network: "private", Firewalls: []string{"web"}, SSHKeys: []string{"admin"}}
	s.SetDefaults()
	s.Endpoint, s.Token.Env = "http://127.0.0.1:1/v1", "FAKE_TOKEN"
	w := virtual.New(t, virtual.Options{Pace: 20, Compute: func(d providers.Dependencies) providers.Compute {
		p, err := s.OpenWith(d, api)
		if err != nil {
			t.Error(err)
		}
		return p
	}})
	w.Configure("app", func(c *autoscaling.Template) {
		c.Image, c.StopTimeout = "debian-13", autoscaling.DefaultStopTimeout
		c.InstanceTypes = []autoscaling.InstanceType{{Type: "cx23", Weight: 1}}
	})
	w.Group("web", 0, func(g *autoscaling.GroupSpec) { g.Max, g.Balancers, g.AccessLists = 100, nil, nil })
	w.Advance(time.Minute)
	return w
}
