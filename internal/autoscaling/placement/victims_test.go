package placement

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/asctl/as/internal/autoscaling"
)

// member describes an instance in words: "id zone state age [word…]".
func member(text string) *autoscaling.Instance {
	f := strings.Fields(text)
	i := &autoscaling.Instance{InstanceSpec: &autoscaling.InstanceSpec{Zone: f[1], Version: 1, Configuration: "c"}, ID: autoscaling.InstanceID(f[0])}
	for s := autoscaling.Initial; int(s) < autoscaling.StateCount; s++ {
		if s.String() == f[2] {
			i.State = s
		}
	}
	fmt.Sscan(f[3], (*int64)(&i.CreateTime))
	for _, word := range f[4:] {
		switch {
		case word == "protected":
			i.Protected = true
		case word == "unhealthy":
			i.Health = autoscaling.HealthUnhealthy
		case word == "canary":
			i.Canary = true
		case strings.HasPrefix(word, "until"):
			d := &autoscaling.RemovalDeadline{}
			fmt.Sscan(word[len("until"):], (*int64)(&d.DrainTime))
			i.ChangeTrouble(func(t *autoscaling.Trouble) { t.RemovalDeadline = d })
		case word == "attached":
			i.Origin = autoscaling.OriginAttached
		case strings.HasPrefix(word, "v"):
			fmt.Sscan(word[1:], &i.Version)
		case strings.HasPrefix(word, "w"):
			fmt.Sscan(word[1:], &i.Weight)
		}
	}
	return i
}

func TestPickVictims(t *testing.T) {
	uses := []autoscaling.ConfigurationUse{{Configuration: "c", Version: 2, Time: 10}, {Configuration: "c", Version: 1, Time: 20}, {Configuration: "c", Version: 3, Time: 30}} // version 2 was used first
	for _, c := range []struct {
		name    string
		group   autoscaling.GroupSpec
		members []string
		n       int32
		want    string
	}{
		{"none requested", autoscaling.GroupSpec{}, []string{"a z IN_SERVICE 1"}, 0, ""},
		{"more than there are", autoscaling.GroupSpec{}, []string{"a z IN_SERVICE 1", "b z IN_SERVICE 2"}, 5, "a b"},
		{"not yet made first, then on their way, then in service", autoscaling.GroupSpec{},
			[]string{"a z IN_SERVICE 1", "b z PENDING 2", "c z INITIAL 3", "d z PENDING_PROCEED 4"}, 4, "c b d a"},
		{"protected, standby and leaving never", autoscaling.GroupSpec{},
			[]string{"a z IN_SERVICE 1 protected", "b z STANDBY 2", "c z TERMINATING 3", "d z ENTERING_STANDBY 4", "e z TERMINATED 5", "f z IN_SERVICE 6"}, 9, "f"},
		{"protection needs a machine", autoscaling.GroupSpec{},
			[]string{"a z INITIAL 1 protected", "b z PENDING 2 protected"}, 2, "a"},
		{"unhealthy first", autoscaling.GroupSpec{}, []string{"a z IN_SERVICE 1", "b z IN_SERVICE 2 unhealthy"}, 1, "b"},
		{"attached last where the group says so", autoscaling.GroupSpec{AttachedLast: true},
			[]string{"a z IN_SERVICE 1 attached", "b z IN_SERVICE 2"}, 2, "b a"},
		{"attached like others where it does not", autoscaling.GroupSpec{},
			[]string{"a z IN_SERVICE 1 attached", "b z IN_SERVICE 2"}, 2, "a b"},
		{"unhealthy before attached last", autoscaling.GroupSpec{AttachedLast: true},
			[]string{"a z IN_SERVICE 1 attached unhealthy", "b z IN_SERVICE 2"}, 2, "a b"},
		{"zones that are no longer in the group", autoscaling.GroupSpec{},
			[]string{"a z IN_SERVICE 1", "b z IN_SERVICE 2", "c old IN_SERVICE 3"}, 2, "c a"},
		{"the fullest zone", autoscaling.GroupSpec{},
			[]string{"a y IN_SERVICE 1", "b z IN_SERVICE 2", "c z IN_SERVICE 3", "d z IN_SERVICE 4"}, 3, "b c a"},
		{"those on their way in count for the zone", autoscaling.GroupSpec{},
			[]string{"a y IN_SERVICE 1", "b z IN_SERVICE 2", "c y PENDING 3 protected"}, 1, "a"},
		{"a full zone with protected ones only is passed over", autoscaling.GroupSpec{},
			[]string{"a z IN_SERVICE 1 protected", "b z IN_SERVICE 2 protected", "c y IN_SERVICE 3"}, 1, "c"},
		{"with priority the last zone", autoscaling.GroupSpec{ZonePolicy: autoscaling.ZonePriority},
			[]string{"a y IN_SERVICE 1", "b y IN_SERVICE 2", "c y IN_SERVICE 3", "d z IN_SERVICE 4"}, 2, "d a"},
		{"default: oldest configuration, then oldest", autoscaling.GroupSpec{},
			[]string{"a z IN_SERVICE 5 v3", "b z IN_SERVICE 4 v1", "c z IN_SERVICE 3 v2", "d z IN_SERVICE 2 v2"}, 4, "d c b a"},
		{"a version that the group never used is the oldest", autoscaling.GroupSpec{},
			[]string{"a z IN_SERVICE 1 v2", "b z IN_SERVICE 2 v9"}, 1, "b"},
		{"oldest instance", autoscaling.GroupSpec{TerminationPolicies: []autoscaling.TerminationRule{autoscaling.TerminateOldestInstance}},
			[]string{"a z IN_SERVICE 5 v2", "b z IN_SERVICE 4 v3"}, 1, "b"},
		{"newest instance", autoscaling.GroupSpec{TerminationPolicies: []autoscaling.TerminationRule{autoscaling.TerminateNewestInstance}},
			[]string{"a z IN_SERVICE 5", "b z IN_SERVICE 4", "c z IN_SERVICE 6"}, 2, "c a"},
		{"policies are filters in order", autoscaling.GroupSpec{TerminationPolicies: []autoscaling.TerminationRule{autoscaling.TerminateOldestConfiguration, autoscaling.TerminateNewestInstance}},
			[]string{"a z IN_SERVICE 9 v1", "b z IN_SERVICE 1 v2", "c z IN_SERVICE 2 v2"}, 3, "c b a"},
		{"least busy, then the id", autoscaling.GroupSpec{TerminationPolicies: []autoscaling.TerminationRule{autoscaling.TerminateLeastBusy}},
			[]string{"a z IN_SERVICE 1", "b z IN_SERVICE 2", "c z IN_SERVICE 3"}, 3, "c a b"},
		{"ties by id", autoscaling.GroupSpec{}, []string{"b z IN_SERVICE 1", "c z IN_SERVICE 1", "a z IN_SERVICE 1"}, 2, "a b"},
		{"weights are never overdrawn", autoscaling.GroupSpec{},
			[]string{"a z IN_SERVICE 1 w4", "b z IN_SERVICE 2 w2", "c z IN_SERVICE 3 w1"}, 3, "b c"},
	} {
		t.Run(c.name, func(t *testing.T) {
			g := &autoscaling.Group{GroupSpec: c.group}
			g.Zones = []autoscaling.Zone{{Name: "y"}, {Name: "z"}}
			g.FirstUse = uses
			var live []*autoscaling.Instance
			for _, m := range c.members {
				live = append(live, member(m))
			}
			busy := map[autoscaling.InstanceID]float64{"a": 50, "b": 90, "c": 10}
			rules := VictimRules{Group: g, IsHeld: isProtected, Load: func(id autoscaling.InstanceID) (float64, bool) { l, ok := busy[id]; return l, ok }}
			var got []string
			for _, v := range PickVictims(rules, live, c.n) {
				got = append(got, string(v.ID))
			}
			if strings.Join(got, " ") != c.want {
				t.Errorf("%v go, want %s", got, c.want)
			}
		})
	}
}

func drawMembers(t *rapid.T) []*autoscaling.Instance {
	states := []autoscaling.InstanceState{autoscaling.Initial, autoscaling.Pending, autoscaling.PendingProceed, autoscaling.InService, autoscaling.InService, autoscaling.InService, autoscaling.Standby, autoscaling.Terminating}
	return rapid.SliceOfNDistinct(rapid.Custom(func(t *rapid.T) *autoscaling.Instance {
		return &autoscaling.Instance{
			InstanceSpec: &autoscaling.InstanceSpec{
				Zone: rapid.SampledFrom([]string{"x", "y", "z", "old"}).Draw(t, "zone"), Weight: rapid.Int32Range(0, 3).Draw(t, "weight"),
			},
			ID:         autoscaling.InstanceID(fmt.Sprintf("i-%017x", rapid.Uint64().Draw(t, "id"))),
			State:      rapid.SampledFrom(states).Draw(t, "state"),
			Protected:  rapid.Bool().Draw(t, "protected"),
			Health:     rapid.SampledFrom([]autoscaling.Health{autoscaling.HealthHealthy, autoscaling.HealthUnhealthy}).Draw(t, "health"),
			CreateTime: autoscaling.Time(rapid.IntRange(1, 5).Draw(t, "created")),
		}
	}), 0, 30, func(i *autoscaling.Instance) autoscaling.InstanceID { return i.ID }).Draw(t, "members")
}

func isProtected(i *autoscaling.Instance) bool { return i.Protected && i.State != autoscaling.Initial }

func TestVictimsAreCandidatesAndNeverTooMany(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		live := drawMembers(t)
		n := rapid.Int32Range(0, 40).Draw(t, "n")
		g := &autoscaling.Group{GroupSpec: autoscaling.GroupSpec{
			Zones:      []autoscaling.Zone{{Name: "x"}, {Name: "y"}, {Name: "z"}},
			ZonePolicy: rapid.SampledFrom([]autoscaling.ZonePolicy{autoscaling.ZoneBalanced, autoscaling.ZonePriority}).Draw(t, "policy"),
			TerminationPolicies: rapid.SliceOfDistinct(rapid.SampledFrom([]autoscaling.TerminationRule{
				autoscaling.TerminateDefault, autoscaling.TerminateNewestInstance, autoscaling.TerminateRandomSeeded, autoscaling.TerminateOldestConfiguration,
			}), func(r autoscaling.TerminationRule) autoscaling.TerminationRule { return r }).Draw(t, "policies"),
		}}
		victims := PickVictims(VictimRules{Group: g, IsHeld: isProtected}, live, n)
		capacity, left := int32(0), int32(0)
		chosen := map[*autoscaling.Instance]bool{}
		for _, v := range victims {
			if v.Protected && v.State != autoscaling.Initial || !v.State.Counted() || chosen[v.Instance] {
				t.Fatalf("%+v must not be removed", v)
			}
			if v.Why == "" {
				t.Fatalf("%s is removed without a reason", v.ID)
			}
			chosen[v.Instance] = true
			capacity += v.Capacity()
		}
		for _, i := range live {
			if i.Counted() && !isProtected(i) && !chosen[i] && i.Capacity() <= n-capacity {
				left++
			}
		}
		if capacity > n || left > 0 {
			t.Fatalf("%d of %d chosen, %d more would fit", capacity, n, left)
		}
		// The order in which they are looked at does not matter.
		shuffled := rapid.Permutation(live).Draw(t, "shuffled")
		if again := PickVictims(VictimRules{Group: g, IsHeld: isProtected}, shuffled, n); !slices.Equal(again, victims) {
			t.Fatalf("%v, then %v", victims, again)
		}
	})
}

// Choosing ten thousand of as many takes milliseconds, not minutes.
func BenchmarkPickVictims(b *testing.B) {
	var live []*autoscaling.Instance
	for n := range 10_000 {
		live = append(live, &autoscaling.Instance{
			InstanceSpec: &autoscaling.InstanceSpec{Zone: fmt.Sprint("z", n%3)},
			ID:           autoscaling.InstanceID(fmt.Sprintf("i-%017x", n)), State: autoscaling.InService, CreateTime: autoscaling.Time(n) * autoscaling.Time(time.Second),
		})
	}
	g := &autoscaling.Group{GroupSpec: autoscaling.GroupSpec{Zones: []autoscaling.Zone{{Name: "z0"}, {Name: "z1"}, {Name: "z2"}}}}
	for b.Loop() {
		PickVictims(VictimRules{Group: g, IsHeld: isProtected}, live, 5_000)
	}
}
