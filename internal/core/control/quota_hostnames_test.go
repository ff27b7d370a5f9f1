package control_test

import (
	"fmt"
	"testing"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/core/control/controltest"
	"github.com/asctl/as/internal/core/control/controltest/story"
	"github.com/asctl/as/internal/fsm"
)

func TestTheQuotaOfHostnamesRefusesOnlyGrowth(t *testing.T) {
	s := sleepy{story.After("configuration web ports=80; group web min=0 max=5 configuration=web; quotas hostnames=3")}
	use := func(names ...string) error {
		return s.edit(func(g *autoscaling.GroupSpec) { g.Balancers = []autoscaling.BalancerRef{hosted("edge/web", names...)} })
	}
	create := func(names ...string) error {
		return s.Do(func(tx *fsm.Tx) error {
			spec := autoscaling.DefaultGroupSpec()
			spec.Max = 1
			spec.Balancers = []autoscaling.BalancerRef{hosted("edge/web", names...)}
			_, err := s.Ops.CreateGroup(tx, control.CreateGroupRequest{Namespace: "default", NewMeta: control.NewMeta{ID: "api"}, Spec: spec})
			return err
		})
	}
	wantRefusal(t, use("a.test", "b.test"), "")
	wantRefusal(t, create("c.test", "*.d.test"), "quota hostnames of namespace default is reached: 2 of 3 in use, and group api would add 2")
	wantRefusal(t, create("A.test", "c.test"), "")
	wantRefusal(t, use("a.test", "b.test", "e.test"), "LIMIT_EXCEEDED")
	s.ExecAll("quotas hostnames=0")
	wantRefusal(t, use("a.test", "e.test"), "")
	wantRefusal(t, use("a.test"), "")
	wantRefusal(t, use("a.test", "e.test"), "2 of 0 in use")
}

func TestOnlyOwnCertificatesCountAgainstTheirLimit(t *testing.T) {
	w := controltest.New()
	fill := func(format string, count int) {
		w.Write(func(tx *fsm.Tx) {
			for n := range count {
				tx.PutCertificate(&autoscaling.Certificate{ID: fmt.Sprintf(format, n)})
			}
		})
	}
	set := func(id string) error {
		return w.Do(func(tx *fsm.Tx) error {
			_, err := w.Ops.SetCertificate(tx, &autoscaling.Certificate{ID: id})
			return err
		})
	}
	fill("n%d.test", 5000)
	fill("own-%d", 4999)
	wantRefusal(t, set("last"), "")
	wantRefusal(t, set("last"), "")
	wantRefusal(t, set("more"), "at most 5000 certificates of your own")
}
