package control_test

import (
	"testing"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/core/control/controltest"
	"github.com/asctl/as/internal/core/control/controltest/story"
	"github.com/asctl/as/internal/fsm"
)

// onlyWeb are the rights of a token for group web.
type onlyWeb struct{ fsm.Rights }

func (onlyWeb) Edits(g *autoscaling.Group) bool { return g.ID == "web" }

func TestATokenForOneGroupMakesNoHookRunInAnother(t *testing.T) {
	s := &story.Story{World: controltest.New()}
	for _, command := range []string{
		"configuration web", "configuration tools", "group tools min=0 max=1 configuration=tools",
		"group web min=1 max=1 configuration=tools hooks=save TERMINATING", "drive",
	} {
		s.Exec(command)
	}
	web := control.GroupName{Namespace: "default", ID: "web"}
	s.MustDo(func(tx *fsm.Tx) error {
		_, err := s.Ops.UpdateGroup(tx, controltest.EditGroup(tx.Reader, web, func(g *autoscaling.GroupSpec) { g.Configuration.ID = "web" }))
		return err
	})
	set := func(jobGroup string, job autoscaling.JobSpec) error {
		return s.Do(func(tx *fsm.Tx) error {
			tx.LimitedToGroups = true
			tx.Rights = onlyWeb{}
			name := control.ChildName{Namespace: "default", Group: "web", ID: "save"}
			_, err := s.Ops.UpdateLifecycleHook(tx, controltest.EditHook(tx.Reader, name, func(h *autoscaling.LifecycleHook) {
				h.Job = &job
				h.JobGroup = jobGroup
			}))
			return err
		})
	}
	job := autoscaling.JobSpec{Command: []string{"save"}}
	wantRefusal(t, set("", autoscaling.JobSpec{}), "job.command")
	wantRefusal(t, set("tools", job), "PERMISSION_DENIED")
	wantRefusal(t, set("missing", job), "PERMISSION_DENIED")
	job.InInstance = true
	wantRefusal(t, set("", job), "configuration tools")
	for _, command := range []string{"remove web instances=i1", "drive", "advance 3601s", "drive"} {
		s.Exec(command)
	}
	wantRefusal(t, set("", job), "")
	job.SecretEnv = map[string]string{"KEY": "key"}
	wantRefusal(t, set("", job), "PERMISSION_DENIED")
}
