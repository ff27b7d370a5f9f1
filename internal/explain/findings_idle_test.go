package explain

import (
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
)

func TestSettingsThatLeaveJobsUndoneAreFound(t *testing.T) {
	for _, c := range []struct {
		balancers    int
		source, want string
	}{{0, "balancer", KindWarmWithoutBalancer}, {1, "push", KindSleepIgnoresLoad}, {1, "balancer", ""}} {
		st := newState(t)
		st.do(t, func(tx *fsm.Tx) {
			g := webGroup()
			g.Min, g.Desired, g.Balancers = 0, 0, make([]autoscaling.BalancerRef, c.balancers)
			g.WarmPool, g.ScaleToZero = &autoscaling.WarmPoolSpec{Size: 1}, &autoscaling.ScaleToZero{IdleTime: time.Minute}
			tx.PutGroup(g)
			tx.PutRule(&autoscaling.Rule{
				Meta: autoscaling.Meta{ID: "queue"}, Group: web,
				Load: &autoscaling.LoadRule{Metric: autoscaling.Metric{Source: c.source}},
			})
		})
		got := ""
		for _, f := range Findings(st.reader(), "default", start) {
			got += f.Kind
		}
		if got != c.want {
			t.Errorf("%+v: found %q", c, got)
		}
	}
}
