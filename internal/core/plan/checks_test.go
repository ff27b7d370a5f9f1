package plan_test

import (
	"strings"
	"testing"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/plan"
	"github.com/asctl/as/internal/core/reports"
	"github.com/asctl/as/internal/core/upkeep"
	"github.com/asctl/as/internal/explain"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/test/tier"
)

func checking(ip string, check providers.MachineCheck) providers.Machine {
	return providers.Machine{Addresses: []string{ip}, Check: check}
}

// decide writes what a pass decides, and reports nothing.
func (s *site) decide() {
	for _, d := range plan.Look(s.View().Reader, s.Group("web").UID, s.Now, plan.Outside{}).Decisions {
		s.MustDo(func(tx *fsm.Tx) error { return d.Apply(tx, s.Ops) })
	}
}

// report reports the result of a check by the pool, or by the probe if pool is empty.
func (s *site) report(name, pool string, healthy bool) {
	i := s.InstanceNamed(name)
	r := reports.Health{Group: i.Group, Instance: i.ID, Provider: "edge", Pool: pool, Healthy: healthy, Message: note.Text("status 503")}
	s.Write(func(tx *fsm.Tx) {
		if pool == "" {
			reports.RecordProbe(tx, r)
			return
		}
		reports.RecordTargetHealth(tx, r)
	})
}

func TestAnInstanceServesOnlyWhileItsMachineCheckPasses(t *testing.T) {
	tier.Long(t)
	s := newSite(t, "configuration app ports=80", "group web max=4 desired=2 configuration=app pools=edge/web grace=0s")
	s.start("i1", "h1", checking("10.0.0.1", providers.CheckStarting))
	s.start("i2", "h1", checking("10.0.0.2", providers.CheckPassing))
	s.wantSets("10.0.0.2:80", "")
	s.list("i1", func(m *providers.Machine) { m.Check = providers.CheckPassing })
	s.do("drive")
	s.wantSets("10.0.0.1:80 10.0.0.2:80", "")

	s.list("i1", func(m *providers.Machine) { m.Check, m.Message = providers.CheckFailing, "no database" })
	s.wantSets("10.0.0.1:80! 10.0.0.2:80", "")
	s.decide()
	if i := s.InstanceNamed("i1"); i.UnhealthySource() != autoscaling.SourceMachineCheck ||
		i.UnhealthyReason().String() != "the machine's own health check fails: no database" {
		t.Errorf("unhealthy by %q: %s", i.UnhealthySource(), i.UnhealthyReason())
	}
	s.do("advance 30s") // a round of checks
	if s.decide(); s.InstanceNamed("i1").State == autoscaling.InService {
		t.Error("the instance is not replaced")
	}
}

func TestALaunchWhoseMachineCheckNeverPassesSaysSo(t *testing.T) {
	tier.Long(t)
	for _, pools := range []string{"", "pools=edge/web"} {
		s := newSite(t, "configuration app ports=80", "group web max=4 desired=1 configuration=app "+pools)
		s.start("i1", "h1", checking("10.0.0.1", providers.CheckStarting))
		s.list("i1", func(m *providers.Machine) { m.Check, m.Message = providers.CheckFailing, "no database" })
		s.do("advance 11m")
		s.decide()
		s.wantFailure("i1", "health check fails: no database")
	}
}

func TestMachineChecksThatAllFailAreAStorm(t *testing.T) {
	tier.Long(t)
	s := newSite(t, "configuration app", "group web max=4 desired=3 configuration=app grace=0s")
	names := []string{"i1", "i2", "i3"}
	for _, name := range names {
		s.start(name, "h1", checking("10.0.0."+name[1:], providers.CheckPassing))
	}
	for _, name := range names {
		s.list(name, func(m *providers.Machine) { m.Check = providers.CheckFailing })
	}
	s.decide()
	if _, victims := upkeep.ReplaceDue(s.View().Reader, s.Group("web"), s.Now); len(victims) > 0 || s.View().Counts(s.Group("web").UID).Unhealthy != 3 {
		t.Errorf("%v are replaced, of %+v", victims, s.View().Counts(s.Group("web").UID))
	}
}

func TestPoolsAvoidAnInstanceHoweverItFails(t *testing.T) {
	tier.Long(t)
	for name, fail := range map[string]func(*site){
		"report of a caller":        func(s *site) { s.do("health web i1 unhealthy") },
		"probe in the grace period": func(s *site) { s.report("i1", "", false) },
		"probe of suspended checks": func(s *site) { s.do("suspend web HEALTH_CHECK", "advance 1h"); s.report("i1", "", false) },
	} {
		t.Run(name, func(t *testing.T) {
			s := newSite(t, "configuration app ports=80",
				"group web max=4 desired=2 configuration=app pools=edge/web health=PROBE grace=5m", "drive", "pause web")
			fail(s)
			s.wantSets("10.0.0.1:80! 10.0.0.2:80", "")
		})
	}
}

func TestDoctorReportsFailingChecksThatDoNotCount(t *testing.T) {
	tier.Long(t)
	s := newSite(t, "configuration app ports=80", "group web max=4 desired=2 configuration=app pools=edge/web", "drive")
	s.report("i1", "web", false)
	s.do("advance 59s")
	s.wantFinding(explain.KindCheckFailing, "")
	s.wantFinding(explain.KindNoHealthyInstance, "")
	s.do("advance 1s")
	s.wantFinding(explain.KindCheckFailing, "fails the check of pool edge/web. The health check fails: status 503. It is not replaced unless")

	s.report("i2", "web", false)
	s.wantFinding(explain.KindNoHealthyInstance, "status 503")
	s.report("i1", "web", true)
	s.report("i1", "web", false)
	if found := s.finding(explain.KindCheckFailing); strings.Contains(found, "fails") {
		t.Errorf("a minute has not passed since the last success: %s", found)
	}
}
