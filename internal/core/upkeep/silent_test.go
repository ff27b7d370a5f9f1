package upkeep

import (
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
)

// silentScene is a worker whose check has just failed for five minutes, and which is to be replaced.
type silentScene struct {
	g         autoscaling.Group
	i         autoscaling.Instance
	successor *autoscaling.Instance
	host      autoscaling.Host
	version   autoscaling.ConfigurationVersion
	answer    autoscaling.BusyAnswer
	progress  autoscaling.Progress
}

var silentNow = autoscaling.TimeOf(time.Date(2027, 1, 1, 12, 0, 0, 0, time.UTC))

func minutesAgo(n time.Duration) autoscaling.Time { return silentNow.Add(-n * time.Minute) }

func newSilentScene() *silentScene {
	s := &silentScene{
		host:     autoscaling.Host{Provider: "docker", ID: "h1"},
		version:  autoscaling.ConfigurationVersion{Configuration: "worker", Version: 1, Digest: "one"},
		progress: autoscaling.Progress{KnownSince: minutesAgo(60)},
	}
	s.g.UID = "workers"
	s.g.ID = "workers"
	s.g.BusyCheck = &autoscaling.BusyCheck{Command: []string{"check"}, ReplaceSilent: true}
	s.i = autoscaling.Instance{
		InstanceSpec: &autoscaling.InstanceSpec{Group: s.g.UID, Provider: "docker", Configuration: "worker", Version: 1},
		ID:           "i-1", Host: "h1", State: autoscaling.InService, Served: true, MachineRunning: true, CreateTime: minutesAgo(60),
	}
	id := s.g.CheckIDOf(&s.version)
	s.g.AnsweredChecks = []autoscaling.AnsweredCheck{{ID: id}}
	s.answer = autoscaling.BusyAnswer{State: autoscaling.BusyUnknown, Since: minutesAgo(5), Time: silentNow, Check: id}
	return s
}

// replaced has another worker replaced that many minutes ago.
func (s *silentScene) replaced(minutes time.Duration, successor autoscaling.InstanceState) {
	s.g.SilentReplacement = &autoscaling.SilentReplacement{Instance: "i-0", StartTime: minutesAgo(minutes)}
	s.successor = &autoscaling.Instance{InstanceSpec: s.i.InstanceSpec, ID: "i-2", State: successor, CreateTime: minutesAgo(minutes)}
}

func TestWhenASilentWorkerIsReplaced(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*silentScene)
		want   silence
	}{
		"silent":              {func(*silentScene) {}, isSilent},
		"for four minutes":    {func(s *silentScene) { s.answer.Since = minutesAgo(4) }, notSilentLong},
		"busy":                {func(s *silentScene) { s.answer.State = autoscaling.Busy }, notSilentLong},
		"on a former check":   {func(s *silentScene) { s.answer.Check = "former" }, notSilentLong},
		"on standby":          {func(s *silentScene) { s.i.State = autoscaling.Standby }, notServing},
		"unhealthy":           {func(s *silentScene) { s.i.Health = autoscaling.HealthUnhealthy }, notServing},
		"a user's check":      {func(s *silentScene) { s.g.BusyCheck.ReplaceSilent = false }, checkMayBeWrong},
		"a metric":            {func(s *silentScene) { s.g.BusyCheck.Metric = "busy" }, checkMayBeWrong},
		"single-use":          {func(s *silentScene) { s.g.SingleUse = true }, isSingleUse},
		"suspended":           {func(s *silentScene) { s.g.Suspended = []autoscaling.Process{autoscaling.ProcessReplaceUnhealthy} }, isSuspended},
		"source down":         {func(s *silentScene) { s.progress = autoscaling.Progress{} }, sourceIsDown},
		"source just back":    {func(s *silentScene) { s.progress.KnownSince = minutesAgo(4) }, notSilentLong},
		"host down":           {func(s *silentScene) { s.host.UnreachableSince = minutesAgo(5) }, hostIsDown},
		"host just back":      {func(s *silentScene) { s.host.OpenSince = minutesAgo(4) }, notSilentLong},
		"never answered":      {func(s *silentScene) { s.g.AnsweredChecks = nil }, neverAnswered},
		"successor starts":    {func(s *silentScene) { s.replaced(1, autoscaling.Initial) }, awaitsSuccessor},
		"successor is silent": {func(s *silentScene) { s.replaced(30, autoscaling.InService) }, awaitsSuccessor},
		"successor just left": {func(s *silentScene) { s.replaced(4, autoscaling.Terminating) }, awaitsSuccessor},
		"successor has left":  {func(s *silentScene) { s.replaced(5, autoscaling.Terminating) }, isSilent},
		"successor has answered": {func(s *silentScene) {
			s.replaced(1, autoscaling.InService)
			s.g.SilentReplacement.IsAnswered = true
		}, isSilent},
	} {
		s := newSilentScene()
		c.change(s)
		err := fsm.NewMachine().Begin(1, silentNow, nil).Run(func(tx *fsm.Tx) error {
			tx.PutGroup(&s.g)
			tx.PutHost(&s.host)
			tx.PutConfiguration(&autoscaling.Configuration{Meta: autoscaling.Meta{UID: "worker", ID: "worker"}})
			tx.PutConfigurationVersion(&s.version)
			if s.successor != nil {
				tx.PutInstance(s.successor)
			}
			judge := silenceJudge{r: tx.Reader, g: &s.g, progress: s.progress, isAwaiting: awaitsAnswerOfSuccessor(tx.Reader, &s.g, silentNow)}
			if got := judge.judge(&s.i, s.answer); got != c.want {
				t.Errorf("%s: got %q, want %q", name, got, c.want)
			}
			return nil
		})
		if err != nil {
			t.Fatal(err)
		}
	}
}
