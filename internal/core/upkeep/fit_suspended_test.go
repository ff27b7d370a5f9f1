package upkeep_test

import (
	"testing"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control/controltest/story"
)

func TestInstancesLeaveAPoolWithTheirGroupWhileLoadBalancerIsSuspended(t *testing.T) {
	const suspended = "pool edge/b; configuration web ports=80; " +
		"group web max=2 desired=1 configuration=web pools=edge/web grace=0s; drive; suspend web LOAD_BALANCER; "
	for script, want := range map[string]string{
		"update web no-pools":              "",
		"pause web; update web no-pools":   "",
		"update web no-pools pools=edge/b": "",
		"update web pools=edge/b":          "web",
		"update web no-pools; drive; update web pools=edge/web; drive; unsuspend web LOAD_BALANCER": "web",
	} {
		s := story.After(suspended + script + "; drive")
		i, pools := s.InstanceNamed("i1"), ""
		for _, b := range i.Balancers {
			if b.State == autoscaling.AttachmentActive {
				pools += b.Pool
			}
		}
		if i.State != autoscaling.InService || pools != want {
			t.Errorf("%s: %s in pools %q, want %q", script, i.State, pools, want)
		}
	}
}
