package scheduler

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/bubble"
	"github.com/asctl/as/internal/explain"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/compute/sim/simtest"
	"github.com/asctl/as/test/tier"
)

// flushableCloud has private ports, and all images.
type flushableCloud struct {
	*simtest.Cloud
	*hostRules
}

func (flushableCloud) ProvideImage(context.Context, string, providers.MachineSpec) (providers.Image, error) {
	return providers.Image{}, nil
}

func (flushableCloud) PruneImages(context.Context, string, []string, time.Time) error { return nil }

func (c flushableCloud) CheckHost(ctx context.Context, host string) error {
	_, err := c.CheckNetwork(ctx, host)
	return err
}

func TestADeployStopsNoInstanceOnAFlushedHost(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		addresses := func() map[string]string { return map[string]string{"h1": "10.0.0.11"} }
		c := flushableCloud{
			cloudWithHosts(t, simHosts{"h1": {Zone: "a", MemoryMiB: 9000}}),
			&hostRules{hosts: addresses, byHost: map[string]providers.PortRules{}},
		}
		f := namesFixture{fixture: hostedBy(t, c)}
		f.lead()
		defer func() { f.resign() }()
		db := f.group("db", 1, deployedExclusively)
		first := f.serving(2*time.Minute, db, 1)[0].ID

		c.with(func() { c.isFlushed = true })
		f.editApp(func(t *autoscaling.Template) { t.Image = "next" }) // before the next periodic check
		time.Sleep(3 * time.Minute)
		if i := f.instances(db)[0]; i.ID != first || i.State != autoscaling.InService {
			t.Fatalf("the instance was stopped:\n%s", f.dump())
		}
		if why := f.View().Group(db).Refresh.Message(); !strings.Contains(fmt.Sprint(why), "restart Docker") {
			t.Errorf("the deploy says %q", why)
		}
		if found := f.finding("HOST_DEGRADED"); found.Severity != explain.Warning || !strings.Contains(found.Next, "restart docker") {
			t.Errorf("the finding is %+v", found)
		}

		c.with(func() { c.isFlushed = false })
		f.eventually(time.Minute, "the successor serves", func() bool {
			return f.View().Counts(db).Serving == 1 && f.instances(db)[0].ID != first
		})
	})
}
