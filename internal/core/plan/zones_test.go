package plan_test

import (
	"maps"
	"testing"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/reports"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/test/tier"
)

func TestAGroupWithoutZonesUsesThoseOfAllHosts(t *testing.T) {
	tier.Long(t)
	s := newSite(t, "configuration app")
	hosts := func(zones ...string) {
		var all []autoscaling.Host
		for n, zone := range zones {
			id := string(rune('p' + n))
			all = append(all, autoscaling.Host{Provider: "sim", ID: id, Zone: zone, Store: id, Capacity: autoscaling.Resources{MemoryMiB: 1024}})
		}
		s.Write(func(tx *fsm.Tx) { reports.RecordHosts(tx, "sim", all) })
	}
	want := func(group string, zones map[string]int32) {
		t.Helper()
		g := s.Group(group)
		if got := maps.Collect(s.View().ZoneCapacities(g.UID)); !maps.Equal(got, zones) || len(g.Conditions) > 0 ||
			len(g.Zones) != 1 || g.Zones[0].Name != autoscaling.DefaultZone {
			t.Errorf("instances in %v, want %v; zones %v, conditions %v", got, zones, g.Zones, g.Conditions)
		}
	}
	hosts("a", "a", "a", "b")
	s.do("group web max=6 desired=6 configuration=app", "drive")
	want("web", map[string]int32{"a": 3, "b": 3})
	s.do("set-desired web 2", "drive", "advance 1h", "drive")
	want("web", map[string]int32{"a": 1, "b": 1})

	hosts("a", "a", "a", "b", "default")
	s.do("group other max=2 desired=2 configuration=app", "drive")
	want("other", map[string]int32{"default": 2})
}
