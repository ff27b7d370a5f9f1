package scheduler

import (
	"fmt"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/sys/bubble"
	"github.com/asctl/as/test/tier"
)

func TestGroupOfUnreachableProviderGetsItsConditionWheneverItIsCreated(t *testing.T) {
	tier.Long(t)
	for _, after := range []time.Duration{0, 500 * time.Millisecond, 12 * time.Second} {
		t.Run(fmt.Sprint(after), func(t *testing.T) {
			bubble.Test(t, func(t *testing.T) {
				cloud := cloudWithHosts(t, simHosts{"h1": {Zone: "default", Instances: 9}})
				cloud.Outage(true)
				f := hostedBy(t, cloud)
				f.lead()
				defer f.resign()
				time.Sleep(after)
				g := f.group("web", 1, nil)
				f.eventually(2*time.Second, "the provider is unreachable", func() bool {
					return f.condition(g, autoscaling.ConditionProviderDown) != ""
				})
				cloud.Outage(false)
				f.eventually(time.Minute, "in service", func() bool { return f.inState(g, autoscaling.InService) == 1 })
			})
		})
	}
}

func TestGroupFromBeforeTheFirstListingIsPlacedLikeALaterOne(t *testing.T) {
	tier.Long(t)
	one := simHosts{"h1": {Zone: "a", Instances: 9}}
	two := simHosts{"h1": one["h1"], "h2": one["h1"]}
	for name, c := range map[string]struct {
		hosts simHosts
		zones string
		want  string
		full  bool
	}{
		"one host":      {one, "a", "map[h1:4]", false},
		"small host":    {simHosts{"h1": {Zone: "a", Instances: 3}}, "a", "map[h1:3]", true},
		"two zones":     {one, "a b", "map[h1:4]", false},
		"other zone":    {one, "b", "map[]", true},
		"two hosts":     {two, "a", "map[h1:2 h2:2]", false},
		"two elsewhere": {two, "b", "map[]", true},
	} {
		t.Run(name, func(t *testing.T) {
			bubble.Test(t, func(t *testing.T) {
				f := hostedBy(t, &slowHost{Cloud: cloudWithHosts(t, c.hosts), id: "h1", delay: 100 * time.Millisecond})
				g := f.group("web", 4, inZones(c.zones))
				f.lead()
				defer f.resign()
				time.Sleep(20 * time.Second)
				if got := f.onHosts(); got != c.want {
					t.Errorf("the machines are on %s, want %s", got, c.want)
				}
				if got := f.condition(g, autoscaling.ConditionNoCapacity); (got != "") != c.full {
					t.Errorf("NO_CAPACITY is %q", got)
				}
				for i := range f.View().Instances(g) {
					if i.State != autoscaling.InService {
						t.Errorf("%s stays %s", i.ID, i.State)
					}
				}
				for a := range f.View().RunningActivities(g) {
					t.Errorf("activity %+v does not end", a)
				}
				for e := range f.View().Events(0) {
					if e.Type == autoscaling.EventLaunchFailed {
						t.Errorf("%s", line(e))
					}
				}
			})
		})
	}
}
