package explain

import (
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
)

func TestTheAnswersOfHostsCountBeforeTheStateKnowsThem(t *testing.T) {
	const size = 10
	s := newStory(t)
	s.want(size)
	s.Drive()
	down := autoscaling.Glance{IsDown: true}
	young := autoscaling.Glance{Uptime: time.Second}
	for _, test := range []struct {
		name       string
		singleUse  bool
		isAnswered bool
		glance     autoscaling.Glance
		count      int
		age        time.Duration
		want       string
	}{
		{"all run", false, true, down, 0, 0, ""},
		{"one has ended", false, true, down, 1, 0, "MACHINE_DOWN"},
		{"one is new", false, true, young, 1, 0, ""},
		{"one was restarted", false, true, young, 1, time.Minute, "MACHINE_DOWN"},
		{"a check that does not count", false, true, autoscaling.Glance{AwaitsCheck: true}, 1, 0, ""},
		{"no answer", false, false, down, 0, 0, "HOST_LATE"},
		{"single-use instances end all the time", true, true, down, 1, 0, ""},
		{"no single-use instance is left", true, true, down, size, 0, "MACHINE_DOWN"},
	} {
		r := s.View().Reader
		g := *s.Group("web")
		g.SingleUse = test.singleUse
		now := s.Now.Add(test.age)
		rechecks := Rechecks(r, &g, g.Desired, now)
		asked := 0
		for _, recheck := range rechecks {
			recheck.IsAnswered = test.isAnswered
			recheck.Glances = map[string]autoscaling.Glance{}
			for _, machine := range recheck.Machines {
				asked++
				if asked > size-test.count {
					recheck.Glances[machine] = test.glance
				}
			}
		}
		var codes []string
		for _, d := range RecheckDoubts(r, &g, g.Desired, now, rechecks) {
			codes = append(codes, string(d.Code))
		}
		if got := strings.Join(codes, " "); got != test.want || asked != size {
			t.Errorf("%s: the doubts are %q after asking about %d machines, want %q and %d", test.name, got, asked, test.want, size)
		}
	}
}

func TestANameWithoutItsRelayIsADoubt(t *testing.T) {
	s := newStory(t)
	s.want(1)
	s.Drive()
	s.alter(func(g *autoscaling.Group, i *autoscaling.Instance) {
		g.ServiceNames = []string{"web"}
		i.NameUse = autoscaling.NamesServed
	})
	r := s.View().Reader
	rechecks := Rechecks(r, s.Group("web"), s.Group("web").Desired, s.Now)
	rechecks[0].IsAnswered = true
	rechecks[0].DownNames = rechecks[0].Names
	doubts := RecheckDoubts(r, s.Group("web"), s.Group("web").Desired, s.Now, rechecks)
	if len(doubts) != 1 || doubts[0].Code != "NAMES_LATE" {
		t.Errorf("the doubts are %+v", doubts)
	}
}

func TestAPortThatStaysClosedAfterARestartIsADoubt(t *testing.T) {
	s := newStory(t)
	s.want(1)
	s.Drive()
	s.alter(func(g *autoscaling.Group, i *autoscaling.Instance) {
		g.ServiceNames = []string{"web"}
		i.SetNaming(&autoscaling.Naming{State: autoscaling.AttachmentActive, OpenPorts: []int32{8080}})
	})
	r := s.View().Reader
	rechecks := Rechecks(r, s.Group("web"), s.Group("web").Desired, s.Now)
	rechecks[0].IsAnswered = true
	rechecks[0].ClosedPorts = rechecks[0].Ports
	doubts := RecheckDoubts(r, s.Group("web"), s.Group("web").Desired, s.Now, rechecks)
	if len(doubts) != 1 || !strings.HasSuffix(doubts[0].Reason, "does not listen on port 8080") {
		t.Errorf("the doubts are %+v", doubts)
	}
}
