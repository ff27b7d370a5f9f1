package explain

import (
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/fsm"
)

func TestOnlyAnInheritedCheckOfAWorkerThatAnswersIsADoubt(t *testing.T) {
	type scene struct {
		g      *autoscaling.Group
		i      autoscaling.Instance
		v      autoscaling.ConfigurationVersion
		answer autoscaling.BusyAnswer
	}
	const manifestLine = "`healthcheck: false`"
	for name, c := range map[string]struct {
		change func(*scene)
		want   string
	}{
		"a manifest": {func(*scene) {}, manifestLine},
		"a Compose file": {
			func(s *scene) { s.g.Labels = map[string]string{autoscaling.ServiceLabel: "jobs"} },
			"`healthcheck: {disable: true}` to service jobs",
		},
		"only its times are set": {func(s *scene) { s.v.Template.ProviderConfig = []byte(`{"healthCommand":{"retries":1}}`) }, manifestLine},
		"a check of its own":     {func(s *scene) { s.v.Template.ProviderConfig = []byte(`{"healthCommand":{"test":["CMD","ok"]}}`) }, ""},
		"no busy check":          {func(s *scene) { s.g.BusyCheck = nil }, ""},
		"no answer":              {func(s *scene) { s.answer.State = autoscaling.BusyUnknown }, ""},
		"an earlier answer":      {func(s *scene) { s.answer.AskTime = start.Add(-time.Second) }, ""},
		"a check that starts":    {func(s *scene) { s.i.Check = autoscaling.CheckStarting }, ""},
		"an ignored check":       {func(s *scene) { s.i.HeedsCheck = false }, ""},
		"an earlier version":     {func(s *scene) { s.i.Version = 1 }, ""},
	} {
		s := scene{g: webGroup(), answer: autoscaling.BusyAnswer{State: autoscaling.Busy, AskTime: start}}
		st := withOutdatedInstance(t, webGroup())
		s.g.BusyCheck = &autoscaling.BusyCheck{Command: []string{"busy"}, MaxBusyTime: time.Hour}
		s.v = *assess.ConfigurationOf(st.reader(), s.g)
		s.i = *anInstance(autoscaling.InService, autoscaling.StepNone)
		s.i.InstanceSpec = &autoscaling.InstanceSpec{Group: s.g.UID, Configuration: s.v.Configuration, Version: 2, HeedsCheck: true}
		s.i.MachineRunning = true
		s.i.Check = autoscaling.CheckFailing
		s.i.ChangeTrouble(func(t *autoscaling.Trouble) { t.FailingSince = start })
		c.change(&s)
		st.do(t, func(tx *fsm.Tx) {
			tx.PutConfigurationVersion(&s.v)
			tx.PutInstance(&s.i)
		})
		advice := ""
		for _, d := range InheritedCheckDoubts(st.reader(), s.g, func(*autoscaling.Instance) autoscaling.BusyAnswer { return s.answer }) {
			advice += d.Advice
		}
		if !strings.Contains(advice, c.want) || (advice == "") != (c.want == "") {
			t.Errorf("%s: the advice is %q, want %q", name, advice, c.want)
		}
	}
}
