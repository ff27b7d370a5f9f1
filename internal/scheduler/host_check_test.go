package scheduler

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/explain"
	"github.com/asctl/as/internal/explain/readiness"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/compute/sim/simtest"
	"github.com/asctl/as/internal/sys/bubble"
	"github.com/asctl/as/test/tier"
)

// flushableCloud has all images, and no private ports.
type flushableCloud struct {
	*simtest.Cloud
	fault  atomic.Pointer[providers.Error] // of its checks
	checks atomic.Int32
}

var errFlushed = &providers.Error{Class: providers.Failed, Message: "no such chain", Err: providers.ErrCannotPublish}

func (*flushableCloud) ProvideImage(context.Context, string, providers.MachineSpec) (providers.Image, error) {
	return providers.Image{}, nil
}

func (*flushableCloud) PruneImages(context.Context, string, []string, time.Time) error { return nil }

func (c *flushableCloud) CheckHost(ctx context.Context, host string) error {
	return c.CheckPublishing(ctx, host)
}

func (c *flushableCloud) CheckPublishing(context.Context, string) error {
	c.checks.Add(1)
	if fault := c.fault.Load(); fault != nil {
		return fault
	}
	return nil
}

func withFlushableHost(t *testing.T) (namesFixture, *flushableCloud) {
	c := &flushableCloud{Cloud: cloudWithHosts(t, simHosts{"h1": {Zone: "a", Instances: 1}})}
	f := namesFixture{fixture: hostedBy(t, c)}
	f.lead()
	return f, c
}

func TestADeployStopsNoInstanceThatCouldNotStartAgain(t *testing.T) {
	tier.Long(t)
	unanswered := providers.Errorf(providers.UnknownOutcome, "no answer")
	onFullHost := func(s *autoscaling.GroupSpec) {
		deployedExclusively(s)
		s.Exclusive = false
	}
	withoutSurge := func(s *autoscaling.GroupSpec) {
		onFullHost(s)
		s.Maintenance = autoscaling.Maintenance{MaxHealthyPercent: 100}
	}
	for name, c := range map[string]struct {
		group func(*autoscaling.GroupSpec)
		fault *providers.Error
		want  string
	}{
		"exclusive":       {deployedExclusively, errFlushed, "restart Docker"},
		"on a full host":  {onFullHost, errFlushed, "restart Docker"},
		"without a surge": {withoutSurge, errFlushed, "restart Docker"},
		"no answer":       {deployedExclusively, unanswered, "no answer"},
	} {
		bubble.Test(t, func(t *testing.T) {
			f, cloud := withFlushableHost(t)
			defer f.resign()
			db := f.group("db", 1, c.group)
			first := f.serving(time.Minute, db, 1)[0].ID

			cloud.fault.Store(c.fault)
			f.editApp(func(t *autoscaling.Template) { t.Image = "next" })
			time.Sleep(3 * time.Minute)
			if i := f.instances(db)[0]; i.ID != first || i.State != autoscaling.InService {
				t.Fatalf("%s: the instance was stopped:\n%s", name, f.dump())
			}
			if why := f.View().Group(db).Refresh.Message(); !strings.Contains(fmt.Sprint(why), c.want) {
				t.Errorf("%s: the deploy says %q", name, why)
			}

			cloud.fault.Store(nil)
			f.eventually(2*time.Minute, name+": the successor serves", func() bool {
				return f.View().Counts(db).Serving == 1 && f.instances(db)[0].ID != first
			})
		})
	}
}

func TestASoundHostIsCheckedOnlyBeforeADeployStopsAllInstances(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		f, cloud := withFlushableHost(t)
		defer f.resign()
		db := f.group("db", 1, deployedExclusively)
		first := f.serving(time.Minute, db, 1)[0].ID
		time.Sleep(10 * time.Minute)
		f.editApp(func(t *autoscaling.Template) { t.Image = "next" })
		time.Sleep(10 * time.Minute)
		if now := f.serving(time.Minute, db, 1)[0].ID; now == first || cloud.checks.Load() != 1 {
			t.Errorf("%d checks, want one and a new instance:\n%s", cloud.checks.Load(), f.dump())
		}
	})
}

func TestPrivatePortsFindAFlushWithoutADeploy(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		addresses := func() map[string]string { return map[string]string{"h1": "10.0.0.11"} }
		cloud := struct {
			*flushableCloud
			*hostRules
		}{
			&flushableCloud{Cloud: cloudWithHosts(t, simHosts{"h1": {Zone: "a", Instances: 1}})},
			&hostRules{hosts: addresses, byHost: map[string]providers.PortRules{}},
		}
		f := namesFixture{fixture: hostedBy(t, cloud)}
		f.lead()
		defer f.resign()
		db := f.group("db", 1, nil)
		f.serving(time.Minute, db, 1)
		isDoubted := func() bool {
			doubts := explain.Doubts(f.View().Reader, f.View().Group(db), f.View().Group(db).Desired, autoscaling.TimeOf(time.Now()), nil)
			return slices.ContainsFunc(doubts, func(d explain.Doubt) bool { return d.Code == readiness.CannotPublish })
		}

		cloud.flushableCloud.fault.Store(errFlushed)
		cloud.with(func() { cloud.isFlushed = true })
		f.eventually(20*time.Second, "the group is not ready", isDoubted)
		if found := f.finding("HOST_DEGRADED"); found.Severity != explain.Warning || !strings.Contains(found.Next, "restart docker") {
			t.Errorf("the finding is %+v", found)
		}

		cloud.flushableCloud.fault.Store(nil)
		cloud.with(func() { cloud.isFlushed = false })
		f.eventually(keepInterval+time.Second, "the doubt ends", func() bool { return !isDoubted() })
	})
}
