package story

import (
	"fmt"
	"strings"
	"testing"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control/controltest"
	"github.com/asctl/as/internal/core/upkeep"
	"github.com/asctl/as/internal/fsm"
)

// Run returns a story in which the commands were run one after another.
func Run(lines ...string) *Story {
	s := &Story{World: controltest.New()}
	for _, line := range lines {
		s.Exec(line)
	}
	return s
}

// After is Run for commands that are separated by semicolons.
func After(script string) *Story { return Run(strings.Split(script, ";")...) }

// Exec runs a command in one transaction, except commands that need several.
func (s *Story) Exec(line string) { s.exec(fields(line)) }

// Command runs a command in the transaction and returns its result.
func (s *Story) Command(tx *fsm.Tx, line string) (string, error) { return s.command(tx, fields(line)) }

// ExecAll runs commands and returns their results without the events.
func (s *Story) ExecAll(script string) string {
	s.Out.Reset()
	for _, d := range strings.Split(script, ";") {
		s.Exec(strings.TrimSpace(d))
	}
	return s.Out.String()
}

// Members describes the group's live instances: how many are in each state, unhealthy,
// and registered with the pool.
func (s *Story) Members() string {
	g := s.Group("web")
	by := map[autoscaling.InstanceState]int{}
	unhealthy, registered := 0, 0
	for i := range s.View().Instances(g.UID) {
		by[i.State]++
		if i.Health == autoscaling.HealthUnhealthy {
			unhealthy++
		}
		for _, b := range i.Balancers {
			if b.State == autoscaling.AttachmentActive {
				registered++
			}
		}
	}
	return fmt.Sprintf("desired %d, in service %d, standby %d, unhealthy %d, registered %d",
		g.Desired, by[autoscaling.InService], by[autoscaling.Standby], unhealthy, registered)
}

// Result runs one more command and returns its error in words, or "".
func (s *Story) Result(line string) string {
	err := s.Do(func(tx *fsm.Tx) error {
		_, err := s.command(tx, fields(line))
		return err
	})
	if err == nil {
		return ""
	}
	return Describe(err)
}

// InstanceNamed returns the instance with a short id; nil: there is none.
func (s *Story) InstanceNamed(id string) *autoscaling.Instance {
	return s.View().FindInstance(autoscaling.InstanceID(Long(id)))
}

// WantRefused fails the test unless the command is refused for the reason.
func (s *Story) WantRefused(t *testing.T, line string, reason autoscaling.Reason) {
	t.Helper()
	err := s.Do(func(tx *fsm.Tx) error { _, err := s.command(tx, fields(line)); return err })
	if e, ok := err.(*autoscaling.Error); !ok || e.Reason != reason {
		t.Errorf("%s: %v, not %s", line, err, reason)
	}
}

// Beginning has a group with balancer, access list, rules, alarms, tasks, and machines to
// attach.
var Beginning = []string{
	"configuration web ports=80",
	"group web min=1 max=10 desired=3 configuration=web zones=a,b,c pools=edge/web lists=files/db cooldown=60s",
	"rule web/add-two CHANGE_IN_CAPACITY 2",
	"rule web/sub-one CHANGE_IN_CAPACITY -1 cooldown=10s",
	"rule web/half PERCENT_CHANGE_IN_CAPACITY -50",
	"alarm web/high above=70 rules=add-two",
	"alarm web/low below=30 rules=sub-one,half",
	"task web/often cron=*/5~*~*~*~* rule=add-two window=60s",
	"machine m-a address=10.9.0.1",
	"machine m-b address=10.9.0.2",
	"machine m-c address=10.9.0.3",
	"task web/sizes cron=*/7~*~*~*~* min=2 desired=4 max=8",
}

// Begin returns a story in which Beginning was run.
func Begin() *Story { return Run(Beginning...) }

// Sweep deletes what the group no longer keeps and returns how many records that were.
func (s *Story) Sweep(id string) (swept int) {
	s.Write(func(tx *fsm.Tx) {
		swept = upkeep.SweepGroup(tx, s.Group(id).UID, 1000)
	})
	return swept
}
