package explain

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/phrase"
	"github.com/asctl/as/internal/fsm"
)

func TestAFirstAnswerOfABusyCheckHasNoDuration(t *testing.T) {
	start := autoscaling.Time(0).Add(time.Hour)
	for _, test := range []struct {
		answer autoscaling.BusyAnswer
		lasted time.Duration
		want   string
	}{
		{autoscaling.BusyAnswer{State: autoscaling.Busy}, 0, "instance i-1 is busy"},
		{autoscaling.BusyAnswer{State: autoscaling.Busy}, time.Minute, "instance i-1 has been busy for at least 1m0s"},
		{autoscaling.BusyAnswer{State: autoscaling.BusyUnknown, Message: "why"}, 0, "instance i-1 counts as busy, because its check has failed: why"},
	} {
		test.answer.Since = start
		test.answer.Time = start.Add(test.lasted)
		if got := describeBusy(&autoscaling.Instance{ID: "i-1"}, test.answer, test.answer.Time); got != test.want {
			t.Errorf("got %q, want %q", got, test.want)
		}
	}
}

func TestTheOverviewOfAHealthyWorkerHasAtMostFiveSentences(t *testing.T) {
	s := newStory(t)
	s.want(6)
	s.Drive()
	s.Write(func(tx *fsm.Tx) {
		load := &autoscaling.LoadRule{Metric: autoscaling.Metric{Name: "tasks"}, PerInstance: 1}
		tx.PutRule(&autoscaling.Rule{Meta: autoscaling.Meta{ID: "queue"}, Group: s.Group("web").UID, Load: load})
	})
	r, g := s.View().Reader, s.Group("web")
	busy := func(*autoscaling.Instance) autoscaling.BusyAnswer {
		return autoscaling.BusyAnswer{State: autoscaling.Busy, Time: s.Now, Since: s.Now}
	}
	missing := func(string, autoscaling.Metric) []string { return []string{"mail", "mail3", "mail6", "mail9"} }
	for load, keysTold := range map[float64]int{0: 1, 6: 0} {
		statuses := []autoscaling.RuleStatus{{Recommendation: autoscaling.Recommendation{Rule: "queue", Load: load}}}
		e := s.overview(statuses...)
		e.AddBusy(r.Instances(g.UID), busy, s.Now)
		e.AddMissingKeys(r, g, statuses, missing)
		text := strings.Join(e.Overview, "\n")
		if len(e.Overview) > 5 || !strings.Contains(text, "6 instances are busy.") || strings.Count(text, "missing key") != keysTold {
			t.Errorf("at a load of %v:\n%s", load, text)
		}
		if all := fmt.Sprint(e.Statements); strings.Count(all, "missing key") != 4 || strings.Count(all, "is busy") != 6 {
			t.Errorf("the statements lack details: %s", all)
		}
	}
}

func TestAdviceForAComposeServiceNamesTheKeysOfItsFile(t *testing.T) {
	g := &autoscaling.Group{Meta: autoscaling.Meta{ID: "web", Labels: map[string]string{autoscaling.ServiceLabel: "web"}}}
	for text, want := range map[string]string{
		"exit status 1":    "correct `.env` or `environment` of service web",
		phrase.OutOfMemory: "raise `mem_limit` of service web, for example to 128m",
	} {
		f := failure{origin: fromProgram, text: text, group: g, configuration: "web", isPast: true}
		f.template.MemoryMiB = 64
		if c := f.cause(); !strings.Contains(c.advice, want) || strings.Contains(c.command, "configuration update") {
			t.Errorf("%s: got %q and %q, want %q", text, c.advice, c.command, want)
		}
	}
}
