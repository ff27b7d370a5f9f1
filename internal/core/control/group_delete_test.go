package control_test

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/core/control/controltest"
	"github.com/asctl/as/internal/core/control/controltest/story"
	"github.com/asctl/as/internal/fsm"
)

// groupWithTask returns a story in which the second of two instances of web has a protected task.
func groupWithTask() *story.Story {
	s := &story.Story{World: controltest.New()}
	s.ExecAll("configuration web; group web max=2 desired=2 configuration=web; drive")
	s.MustDo(func(tx *fsm.Tx) error {
		_, err := s.Ops.SetInstanceProtection(tx, control.SetInstanceProtectionRequest{
			Group: control.GroupName{Namespace: "default", ID: "web"}, Instances: []string{story.Long("i2")},
			Protected: true, ExpireAfter: new(time.Hour),
		})
		return err
	})
	return s
}

func deleteByForce(s *story.Story, unlessProtectedTask bool) (a *autoscaling.Activity, err error) {
	err = s.Do(func(tx *fsm.Tx) error {
		a, err = s.Ops.DeleteGroup(tx, control.DeleteGroupRequest{
			Name: control.GroupName{Namespace: "default", ID: "web"}, Force: true, UnlessProtectedTask: unlessProtectedTask,
		})
		return err
	})
	return a, err
}

func TestAProtectedTaskRefusesADeletionThatHonoursIt(t *testing.T) {
	s := groupWithTask()
	a, err := deleteByForce(s, true)
	if err != nil {
		t.Fatal(err)
	}
	refusal, ok := errors.AsType[*autoscaling.Error](control.RefusalError(s.View().Activity(a.ID)))
	if !ok || refusal.Reason != autoscaling.InUse || !strings.Contains(refusal.Error(), story.Long("i2")) {
		t.Errorf("the recorded refusal is %v", refusal)
	}
	if state := s.Group("web").State; state != autoscaling.GroupActive {
		t.Errorf("the group is %s", state)
	}
}

func TestADeletionBeginsUnlessItHonoursATaskThatStays(t *testing.T) {
	for name, c := range map[string]struct {
		before  string
		honours bool
	}{
		"without the option":              {"show web", false},
		"the protection has ended":        {"unprotect web i2", true},
		"the protection has no expiry":    {"protect web i2", true},
		"the instance is already leaving": {"remove web instances=i2", true},
	} {
		t.Run(name, func(t *testing.T) {
			s := groupWithTask()
			s.Exec(c.before)
			a, err := deleteByForce(s, c.honours)
			if err != nil || s.Group("web").State != autoscaling.GroupDeleting {
				t.Errorf("activity %+v, error %v\n%s", a, err, s.Out.String())
			}
		})
	}
}
