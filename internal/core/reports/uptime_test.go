package reports_test

import (
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control/controltest/story"
	"github.com/asctl/as/internal/core/reports"
	"github.com/asctl/as/internal/fsm"
)

// An instance enters service when its machine has run for min_uptime. A machine that ends
// earlier is a failed launch.
func TestAMachineHasToStayUpBeforeItsInstanceServes(t *testing.T) {
	for name, c := range map[string]struct {
		group    string
		provider time.Duration
		want     time.Duration
	}{
		"the provider's default":         {"", time.Second, time.Second},
		"the group's":                    {"min-uptime=5s", time.Second, 5 * time.Second},
		"the group's zero":               {"min-uptime=0s", time.Second, 0},
		"a provider without a default":   {"", 0, 0},
		"a default above launch_timeout": {"", time.Hour, 5 * time.Minute},
	} {
		t.Run(name, func(t *testing.T) {
			s := story.Run("configuration web", "group web min=0 max=9 desired=2 configuration=web "+c.group)
			running := func(id string) {
				i := s.InstanceNamed(id)
				s.Write(func(tx *fsm.Tx) {
					reports.RecordMachineRunning(tx, reports.Machine{Group: i.Group, Instance: i.ID, MachineID: "m-" + id, MinUptime: c.provider})
				})
			}
			for s.InstanceNamed("i2").Step != autoscaling.StepStart {
				s.Step()
			}
			if s.InstanceNamed("i1").Step != autoscaling.StepStart {
				t.Fatal("the instances are not at the same step")
			}
			running("i1")
			running("i2")
			if c.want > 0 {
				s.Advance(c.want - time.Microsecond)
				running("i1")
				if i := s.InstanceNamed("i1"); i.State != autoscaling.Pending || i.RetryTime != s.Now.Add(time.Microsecond) {
					t.Errorf("after %s it is %s, and looked at again at %s", c.want, i.State, i.RetryTime)
				}
				s.Exec("gone i2")
				if i := s.InstanceNamed("i2"); i.Served || i.Failure() == "" {
					t.Errorf("a machine that ended is %s: %q", i.State, i.Failure())
				}
				s.Advance(time.Microsecond)
				running("i1")
			}
			if i := s.InstanceNamed("i1"); i.State != autoscaling.InService || i.StatusReason != "" {
				t.Errorf("it is %s: %s", i.State, i.StatusReason)
			}
		})
	}
}
