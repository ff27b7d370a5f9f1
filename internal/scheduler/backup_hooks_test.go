package scheduler

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/fsm"
)

// withHookJobs is withSaving with a hook for each of the commands. That of "up" is a launch hook.
func withHookJobs(t *testing.T, commands string, test func(*testing.T, *saving, *hookedCloud)) {
	withSaving(t, asItIs, func(t *testing.T, s *saving) {
		cloud := &hookedCloud{savingCloud: s.cloud, ends: map[string]time.Time{}, hasQuit: map[string]bool{}}
		s.resign()
		s.scheduler.Compute["sim"] = cloud
		s.lead()
		for n, command := range strings.Split(commands, ", ") {
			req := control.CreateChildRequest[autoscaling.LifecycleHook]{Parent: dbGroup, Record: autoscaling.DefaultLifecycleHook()}
			req.ID = fmt.Sprint("hook-", n)
			req.Record.Job = &autoscaling.JobSpec{Command: strings.Fields(command), InInstance: true}
			req.Record.Transition = autoscaling.TransitionTerminating
			if strings.HasPrefix(command, "up ") {
				req.Record.Transition = autoscaling.TransitionLaunching
			}
			s.must(func(tx *fsm.Tx) error {
				_, err := s.ops.CreateLifecycleHook(tx, req)
				return err
			})
		}
		time.Sleep(40 * time.Second)
		test(t, s, cloud)
	})
}

func TestABackupKeepsAMachineWhoseProgramAJobEnds(t *testing.T) {
	for _, commands := range []string{"quit 10s, up 1s", "quit 10s, save 1s, up 1s"} {
		withHookJobs(t, commands, func(t *testing.T, s *saving, cloud *hookedCloud) {
			cloud.listDelay = 15 * time.Second // its end is listed after its new start
			was := s.instance()
			s.backUp()
			s.served(time.Minute)
			good, _ := s.cloud.backups()
			got := fmt.Sprintf("%v, kept %t, %s", good, s.instance().ID == was.ID, cloud.commands())
			if want := "[rows], kept true, quit:BACKUP up:BACKUP"; got != want {
				t.Errorf("%s: got %s, want %s\n%s", commands, got, want, s.dump())
			}
			s.crash()
			s.eventually(time.Minute, "a later crash is noticed", func() bool { return s.View().Instance(s.g, was.ID).Stopped })
		})
	}
}

func TestALaunchJobWaitsForMinUptimeAfterABackup(t *testing.T) {
	withHookJobs(t, "up 1s", func(t *testing.T, s *saving, cloud *hookedCloud) {
		uptime := time.Minute
		s.editGroup(func(g *autoscaling.GroupSpec) {
			withPoolAndList(g)
			g.Balancers[0].Port = 8080
			g.MinUptime = &uptime
		})
		s.backUp()
		time.Sleep(uptime)
		if got := cloud.commands(); got != "" {
			t.Errorf("%s has run in a young program", got)
		}
		s.served(time.Minute)
		if got := cloud.commands(); got != "up:BACKUP" {
			t.Errorf("the commands are %q, want the launch job", got)
		}
	})
}
