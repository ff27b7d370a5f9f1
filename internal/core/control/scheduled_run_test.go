package control_test

import (
	"strings"
	"testing"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/core/control/controltest/story"
	"github.com/asctl/as/internal/fsm"
)

// The run that is due last decides about sizes, however late the runs start.
func TestTheNewestScheduledSizesWin(t *testing.T) {
	for name, c := range map[string]struct {
		script  string
		desired int32
	}{
		"after downtime": {"task web/even cron=*/2~*~*~*~* desired=8; task web/odd cron=1-59/2~*~*~*~* desired=3; advance 205s; run web", 8},
		"after a cooldown": {"set-desired web 2; drive; task web/first in=10s desired=8; task web/second in=61s desired=3; " +
			"advance 57s; run web; advance 4s; run web; advance 1s; run web", 3},
	} {
		t.Run(name, func(t *testing.T) {
			s := story.After("configuration web; group web max=10 desired=1 configuration=web cooldown=60s scope=ALL; drive; advance 60s; " + c.script)
			if is := s.Group("web").Desired; is != c.desired {
				t.Errorf("desired is %d, want %d", is, c.desired)
			}
		})
	}
}

// Sizes that a cooldown refuses are set when it ends, unless the launch window ends before.
func TestScheduledSizesWaitForACooldown(t *testing.T) {
	s := story.After("configuration web; group web max=10 desired=1 configuration=web cooldown=60s scope=ALL; drive; " +
		"task web/short in=10s desired=8 window=20s; task web/long in=10s min=3; advance 10s; run web; advance 21s; run web")
	if is := s.ExecAll("task-state web/short"); !strings.Contains(is, "EXPIRED") || s.Group("web").Desired != 1 {
		t.Errorf("desired %d, %s", s.Group("web").Desired, is)
	}
	s.ExecAll("advance 29s; run web")
	if is := s.ExecAll("task-state web/long"); !strings.Contains(is, "RUN") || s.Group("web").Desired != 3 {
		t.Errorf("desired %d, %s", s.Group("web").Desired, is)
	}
}

func TestASingleRunIsNotRepeatedAfterAChangeOfItsTask(t *testing.T) {
	s := story.After("configuration web; group web max=10 desired=1 configuration=web; task web/once in=10s desired=5; advance 10s; run web; set-desired web 2")
	name := control.ChildName{Namespace: "default", Group: "web", ID: "once"}
	change := func(edit func(*autoscaling.ScheduledTask)) {
		s.MustDo(func(tx *fsm.Tx) error {
			_, task, err := control.FindScheduledTask(tx.Reader, name)
			if err != nil {
				return err
			}
			changed := *task
			edit(&changed)
			_, err = s.Ops.UpdateScheduledTask(tx, control.UpdateChildRequest[autoscaling.ScheduledTask]{Name: name, Record: changed})
			return err
		})
		s.Exec("run web")
	}
	change(func(t *autoscaling.ScheduledTask) { t.Disabled = true })
	change(func(t *autoscaling.ScheduledTask) { t.Disabled = false })
	change(func(t *autoscaling.ScheduledTask) { t.TimeZone = "Europe/Berlin" })
	if is := s.Group("web").Desired; is != 2 {
		t.Errorf("desired is %d: the task ran again", is)
	}
	s.Exec("advance 5s")
	change(func(t *autoscaling.ScheduledTask) { t.StartTime = s.Now })
	if is := s.Group("web").Desired; is != 5 {
		t.Errorf("desired is %d: the task did not run at its new time", is)
	}
}
