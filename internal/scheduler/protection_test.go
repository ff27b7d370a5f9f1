package scheduler

import (
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/sys/bubble"
	"github.com/asctl/as/test/tier"
)

// protectSelf protects an instance as its own token does.
func (f *fixture) protectSelf(i *autoscaling.Instance, d time.Duration) {
	f.t.Helper()
	f.must(func(tx *fsm.Tx) error {
		_, err := f.ops.SetInstanceProtection(tx, control.SetInstanceProtectionRequest{
			Group: control.GroupName{Namespace: "default", ID: tx.Group(i.Group).ID}, Instances: []string{string(i.ID)},
			Protected: true, ExpireAfter: &d, BySelf: true,
		})
		return err
	})
}

func TestScaleInContinuesWhenAProtectionExpiresUnderANewLeader(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		f := newFixture(t, options{})
		f.configure()
		f.lead()
		defer func() { f.resign() }()
		g := f.group("web", 2, nil)
		f.eventually(time.Minute, "two serve", func() bool { return f.inState(g, autoscaling.InService) == 2 })
		worker := f.instances(g)[0]
		f.protectSelf(worker, 10*time.Minute)
		f.setDesired("web", 0)
		time.Sleep(5 * time.Minute)
		f.otherNodeLeads()
		time.Sleep(5*time.Minute - time.Second)
		if left := f.instances(g); len(left) != 1 || left[0].ID != worker.ID || left[0].State != autoscaling.InService {
			t.Fatalf("the worker is not the one that is left:\n%s", f.dump())
		}
		f.eventually(2*time.Second, "the worker leaves", func() bool { return f.inState(g, autoscaling.InService) == 0 })
		if n := strings.Count(f.story(0), "its protection from scale-in expired"); n != 1 {
			t.Errorf("%d events about the expiry:\n%s", n, f.story(0))
		}
	})
}

func TestDrainContinuesWhenAProtectionExpires(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		f, g := twoHosts(t, 9)
		defer func() { f.resign() }()
		f.protectSelf(f.on(g, "h1")[0], 10*time.Minute)
		f.drain("h1", func(*control.DrainHostRequest) {})
		time.Sleep(10*time.Minute - time.Second)
		if got := f.onHosts(); got != "map[h1:1 h2:3]" {
			t.Errorf("before the expiry they are on %s", got)
		}
		f.eventually(time.Minute, "h1 is empty", func() bool { return f.onHosts() == "map[h2:4]" })
	})
}
