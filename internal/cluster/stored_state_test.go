package cluster_test

import (
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/cluster/clustertest"
	"github.com/asctl/as/internal/sys/bubble"
	"github.com/asctl/as/test/tier"
)

func TestANodeRestartedWithoutAMajorityKnowsItsWholeLog(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		c := clustertest.New(t, clustertest.Options{})
		c.Write(put("x", "1"))
		c.WaitApplied()
		m := c.Followers()[0]
		level := m.Status().StateLevel
		for _, each := range c.Members {
			c.Kill(each)
		}
		time.Sleep(time.Hour)
		c.Start(m)
		time.Sleep(time.Second)
		if _, _, complete := m.LastKnown(); complete {
			t.Error("the state is complete before the log is read")
		}
		c.Eventually("the log is read", func() bool { _, _, complete := m.LastKnown(); return complete })
		if view, _, _ := m.LastKnown(); version(view, "x") != "1" || m.Status().StateLevel != level {
			t.Errorf("x is %q, the status is %+v", version(view, "x"), m.Status())
		}
		if m.LastKnownTime() < autoscaling.TimeOf(time.Now()) || m.Age() < time.Hour {
			t.Errorf("the time is %s, the age %s", m.LastKnownTime(), m.Age())
		}
		if m.View().Cluster() != nil {
			t.Error("entries were applied that are not known to be committed")
		}

		for _, each := range c.Members {
			if each != m {
				c.Start(each)
			}
		}
		c.Write(put("x", "2"))
		c.Eventually("the applied state counts again", func() bool {
			view, _, complete := m.LastKnown()
			return complete && version(view, "x") == "2"
		})
		c.EnsureSame()
	})
}
