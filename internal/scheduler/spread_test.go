package scheduler

import (
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/sys/bubble"
	"github.com/asctl/as/test/tier"
)

var sixGroups = []string{"g1", "g2", "g3", "g4", "g5", "g6"}

// withSixGroups creates the groups together, each with its own configuration, on three hosts in the given zones.
func withSixGroups(t *testing.T, zones string, memory, desired int32, test func(*fixture)) {
	bubble.Test(t, func(t *testing.T) {
		f := hosted(t, simHosts{
			"h1": {Zone: zones[:1], MemoryMiB: 9000}, "h2": {Zone: zones[1:2], MemoryMiB: 9000},
			"h3": {Zone: zones[2:], MemoryMiB: 9000},
		})
		f.lead()
		defer f.resign()
		time.Sleep(f.scheduler.Limits.TakeoverGrace + time.Second)
		for _, id := range sixGroups {
			f.must(func(tx *fsm.Tx) error {
				_, _, err := f.ops.CreateConfiguration(tx, control.CreateConfigurationRequest{
					Namespace: "default", NewMeta: control.NewMeta{ID: id},
					Template: autoscaling.Template{Provider: "sim", MemoryMiB: memory},
				})
				return err
			})
			f.group(id, desired, func(s *autoscaling.GroupSpec) {
				s.Configuration.ID = id
				s.Rollout = &autoscaling.Rollout{OnChange: true, Canaries: 1, MaxErrorPercent: 100}
			})
		}
		time.Sleep(10 * time.Second)
		test(f)
	})
}

func (f *fixture) wantTwoOnEachHost(when string) {
	f.t.Helper()
	time.Sleep(20 * time.Second)
	if got := f.onHosts(); got != "map[h1:2 h2:2 h3:2]" {
		f.t.Errorf("%s: they are on %s", when, got)
	}
}

func TestSmallGroupsSpreadAndStaySoOverDeploys(t *testing.T) {
	tier.Long(t)
	for _, zones := range []string{"abc", "aaa", "aab"} {
		for _, memory := range []int32{0, 100} {
			withSixGroups(t, zones, memory, 1, func(f *fixture) {
				f.wantTwoOnEachHost(zones + ", created")
				f.newVersion("g6")
				f.wantTwoOnEachHost(zones + ", one deploy")
				for _, id := range sixGroups {
					f.newVersion(id)
				}
				f.wantTwoOnEachHost(zones + ", six deploys")
				if i := f.instances(f.View().GroupByID("default", "g6").UID)[0]; i.Version != 3 {
					f.t.Errorf("g6 has version %d", i.Version)
				}
			})
		}
	}
}

func TestGroupsThatScaleInTogetherStaySpread(t *testing.T) {
	tier.Long(t)
	for _, zones := range []string{"abc", "aaa"} {
		withSixGroups(t, zones, 100, 3, func(f *fixture) {
			for _, id := range sixGroups {
				f.setDesired(id, 1)
			}
			f.wantTwoOnEachHost(zones)
		})
	}
}

// The newest instance of each group is in the zone that was used most.
func TestGroupsThatGrowAndShrinkInTurnStaySpread(t *testing.T) {
	tier.Long(t)
	withSixGroups(t, "abc", 100, 1, func(f *fixture) {
		for _, id := range sixGroups {
			for _, desired := range []int32{2, 3, 2, 1} {
				f.setDesired(id, desired)
				time.Sleep(5 * time.Second)
			}
		}
		f.wantTwoOnEachHost("afterwards")
	})
}

func TestSmallGroupsOfADrainedHostSpread(t *testing.T) {
	tier.Long(t)
	withSixGroups(t, "abc", 100, 1, func(f *fixture) {
		f.drain("h1", nil)
		f.eventually(2*time.Minute, "three on each", func() bool { return f.onHosts() == "map[h2:3 h3:3]" })
	})
}
