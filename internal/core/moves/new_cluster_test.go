package moves_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/inspect"
	"github.com/asctl/as/internal/core/plan"
	"github.com/asctl/as/internal/providers"
)

// launchWaits checks a launch of db, with the volumes on h1, and reports whether it waits for a restore.
func (w *saving) launchWaits(volumes ...providers.Volume) bool {
	w.editHost("h2", func(h *autoscaling.Host) { h.Cordoned = true })
	w.editGroup(func(g *autoscaling.Group) { g.Desired = 0 })
	w.Drive()
	w.editGroup(func(g *autoscaling.Group) { g.Desired = 1 })
	isDue := func(i *autoscaling.Instance) bool { return i.Step == autoscaling.StepCreate }
	for !slices.ContainsFunc(w.instances("db"), isDue) {
		if !w.Step() {
			w.t.Fatal("db launches nothing")
		}
	}
	engines := inspect.Engines{
		Machines: func(string) ([]providers.Machine, error) { return nil, nil },
		Volumes: func(host string, query providers.VolumeQuery) ([]providers.Volume, error) {
			wantsAll := query.Names == nil && query.MountedIn == ""
			return slices.DeleteFunc(slices.Clone(volumes), func(v providers.Volume) bool {
				isAsked := wantsAll || slices.Contains(query.Names, v.Name)
				return host != "h1" || !isAsked
			}), nil
		},
	}
	for range 5 {
		check := inspect.LaunchCheck{Reader: w.View().Reader, Now: w.Now, KeepsVolumes: true, Repository: "bucket"}
		check.Policy.Volumes = map[string]func([]byte) map[string]bool{
			"sim": func([]byte) map[string]bool { return map[string]bool{"data": true} },
		}
		if instead := check.Judge(plan.Machine{Action: plan.Ensure, Instance: w.instances("db")[0]}, engines).Instead; instead != nil {
			w.Write(instead)
		}
	}
	return strings.Contains(w.instances("db")[0].StatusReason.String(), "has a backup")
}

func TestANewClusterWaitsOnlyForAKeptVolumeThatItsHostLacks(t *testing.T) {
	w := newSaving(t)
	w.keepIn("data", "db", "/data/rows")
	w.save("data")
	outer := providers.Volume{Name: "data"}
	inner := providers.Volume{Name: "rows", Kept: &providers.KeptVolume{Name: "rows", Below: "data", Within: "rows"}}
	w.expect(w.nextCluster().launchWaits(outer), "true")
	w.expect(w.nextCluster().launchWaits(outer, inner), "false")
}
