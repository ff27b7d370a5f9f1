package lifecycle_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/storage"
	"github.com/asctl/as/internal/core/control/controltest"
	"github.com/asctl/as/internal/core/control/controltest/story"
	"github.com/asctl/as/internal/core/lifecycle"
	"github.com/asctl/as/internal/fsm"
)

// transitionCase is how a transition of the lifecycle table is provoked: commands after
// which an instance has taken it.
type transitionCase struct {
	from, to autoscaling.InstanceState
	when     string // as in the table
	script   string
}

// Common beginnings of the cases.
const (
	group1     = "configuration web ports=80; group web min=0 max=4 desired=1 configuration=web pools=edge/web lists=files/db cooldown=0s"
	launching  = group1 + " hooks=warm,licence LAUNCHING timeout=100s; drive"
	passing    = group1 + " hooks=warm LAUNCHING timeout=100s default=CONTINUE; drive"
	serving    = group1 + "; drive"
	saving     = group1 + " hooks=save,archive TERMINATING timeout=100s default=CONTINUE; drive"
	standing   = serving + "; enter-standby web instances=i1 decrement; drive"
	terminated = saving + "; set-desired web 0; drive"
	started    = "step; step; step; step" // PENDING_PROCEED
	filling    = group1 + " desired=0 warm=1"
	parking    = filling + "; " + started + "; step"
	warmed     = filling + "; drive"
	reusing    = group1 + " max=1 warm=1 reuse; drive; set-desired web 0"
	useless    = "removed, no longer of use to the pool, or the group deleted"
	unparked   = "the machine ends or cannot be parked, or the deadline passes"
)

var ways = []transitionCase{
	{autoscaling.Initial, autoscaling.Pending, "the launch begins", group1 + "; step"},
	{autoscaling.Initial, autoscaling.Terminated, "cancelled: removed, desired lowered, or the group deleted", group1 + "; set-desired web 0"},
	{autoscaling.Initial, autoscaling.Terminated, "not begun within launch_timeout", group1 + "; advance 601s; expire"},

	{autoscaling.Pending, autoscaling.PendingWait, "the machine runs, and launch hooks hold the instance", launching},
	{autoscaling.Pending, autoscaling.PendingProceed, "the machine runs, and no launch hook holds the instance", serving},
	{autoscaling.Pending, autoscaling.TerminatingProceed, "the launch fails, the machine ends, or the deadline passes", group1 + "; break error=nothing; drive"},
	{autoscaling.Pending, autoscaling.TerminatingProceed, "the launch fails, the machine ends, or the deadline passes", group1 + "; step; step; gone i1"},
	{autoscaling.Pending, autoscaling.TerminatingProceed, "the launch fails, the machine ends, or the deadline passes", group1 + "; step; advance 600s; expire"},
	{autoscaling.Pending, autoscaling.Terminating, "removed, desired lowered, or the group deleted", group1 + "; step; remove web instances=i1"},
	{autoscaling.Pending, autoscaling.Terminating, "removed, desired lowered, or the group deleted", group1 + "; step; set-desired web 0"},
	{autoscaling.Pending, autoscaling.Terminating, "removed, desired lowered, or the group deleted", group1 + "; step; delete web force"},

	{autoscaling.Pending, autoscaling.TerminatingWait, "the launch fails, and a terminate hook has a job or keeps the instance",
		group1 + " hooks=clean TERMINATING job=clean; step; step; gone i1"},
	{autoscaling.PendingWait, autoscaling.TerminatingWait, "the launch ends, and a terminate hook has a job or keeps the instance",
		launching + "; hook web/clean TERMINATING job=clean; gone i1"},
	{autoscaling.PendingWait, autoscaling.PendingProceed, "the last hook is completed with CONTINUE", launching + "; complete web CONTINUE instance=i1 hook=warm; complete web CONTINUE token=i1/licence"},
	{autoscaling.PendingWait, autoscaling.PendingProceed, "the deadline of the last hook passes, and its default_result is CONTINUE", passing + "; advance 100s; drive"},
	{autoscaling.PendingWait, autoscaling.TerminatingProceed, "a hook is completed with ABANDON", launching + "; complete web ABANDON activity=1 hook=warm"},
	{autoscaling.PendingWait, autoscaling.TerminatingProceed, "the deadline of a hook passes, and its default_result is ABANDON", launching + "; advance 100s; drive"},
	{autoscaling.PendingWait, autoscaling.TerminatingProceed, "the machine ends", launching + "; gone i1"},
	{autoscaling.PendingWait, autoscaling.TerminatingProceed, "removed, desired lowered, or the group deleted", launching + "; remove web instances=i1"},
	{autoscaling.PendingWait, autoscaling.TerminatingProceed, "removed, desired lowered, or the group deleted", launching + "; set-desired web 0"},
	{autoscaling.PendingWait, autoscaling.TerminatingProceed, "removed, desired lowered, or the group deleted", launching + "; delete web force"},

	{autoscaling.PendingProceed, autoscaling.InService, "registered and healthy", serving},
	{autoscaling.PendingProceed, autoscaling.Terminating, "the machine ends, or the deadline passes", group1 + "; " + started + "; gone i1"},
	{autoscaling.PendingProceed, autoscaling.Terminating, "the machine ends, or the deadline passes", group1 + "; " + started + "; advance 600s; expire"},
	{autoscaling.PendingProceed, autoscaling.Terminating, "removed, desired lowered, or the group deleted", group1 + "; " + started + "; remove web instances=i1"},
	{autoscaling.PendingProceed, autoscaling.Terminating, "removed, desired lowered, or the group deleted", group1 + "; " + started + "; set-desired web 0"},
	{autoscaling.PendingProceed, autoscaling.Terminating, "removed, desired lowered, or the group deleted", group1 + "; " + started + "; delete web force"},

	{autoscaling.InService, autoscaling.Terminating, "removed, scaled in, replaced, or the group deleted", serving + "; remove web instances=i1"},
	{autoscaling.InService, autoscaling.Terminating, "removed, scaled in, replaced, or the group deleted", serving + "; set-desired web 0"},
	{autoscaling.InService, autoscaling.Terminating, "removed, scaled in, replaced, or the group deleted", serving + "; health web i1 unhealthy; drive"},
	{autoscaling.InService, autoscaling.Terminating, "removed, scaled in, replaced, or the group deleted", serving + "; delete web force"},

	{autoscaling.InService, autoscaling.EnteringStandby, "put on standby", serving + "; enter-standby web instances=i1"},
	{
		autoscaling.InService, autoscaling.Pending, "stopped for a backup: only then does PENDING have the steps DRAIN, HOOKS, PARK and BACKUP",
		group1 + " max=1 hooks=warm LAUNCHING timeout=100s default=CONTINUE; drive; advance 100s; drive; back-up",
	},
	{autoscaling.InService, autoscaling.Detaching, "detached", serving + "; detach web instances=i1"},

	{autoscaling.EnteringStandby, autoscaling.Standby, "deregistered, or the deadline passes", standing},
	{autoscaling.EnteringStandby, autoscaling.Standby, "deregistered, or the deadline passes", serving + "; enter-standby web instances=i1 decrement; advance 30s; expire; advance 30s; expire"},
	{autoscaling.EnteringStandby, autoscaling.Standby, "deregistered, or the deadline passes", serving + "; enter-standby web instances=i1; gone i1; drive"},
	{autoscaling.EnteringStandby, autoscaling.Terminating, "removed, or the group deleted", serving + "; enter-standby web instances=i1; remove web instances=i1"},
	{autoscaling.EnteringStandby, autoscaling.Terminating, "removed, or the group deleted", serving + "; enter-standby web instances=i1; delete web force"},

	{autoscaling.Standby, autoscaling.PendingProceed, "put back into service", standing + "; exit-standby web instances=i1"},
	{autoscaling.Standby, autoscaling.Terminating, "removed, or the group deleted", standing + "; remove web instances=i1"},
	{autoscaling.Standby, autoscaling.Terminating, "removed, or the group deleted", standing + "; delete web force"},
	{autoscaling.Standby, autoscaling.Detaching, "detached", standing + "; detach web instances=i1"},

	{autoscaling.Detaching, autoscaling.Detached, "released", serving + "; detach web instances=i1 decrement; drive"},
	{autoscaling.Detaching, autoscaling.Detached, "released", saving + "; detach web instances=i1 decrement run-hooks; drive; complete web CONTINUE instance=i1 hook=save; complete web ABANDON instance=i1 hook=archive; drive"},
	{autoscaling.Detaching, autoscaling.Detached, "released", saving + "; detach web instances=i1 decrement run-hooks; drive; advance 100s; drive"},
	{autoscaling.Detaching, autoscaling.Detached, "released", saving + "; detach web instances=i1 decrement run-hooks; drive; gone i1; drive"},

	{autoscaling.Terminating, autoscaling.TerminatingWait, "deregistered or the deadline passes, and terminate hooks hold the instance", terminated},
	{autoscaling.Terminating, autoscaling.TerminatingWait, "deregistered or the deadline passes, and terminate hooks hold the instance", saving + "; set-desired web 0; advance 30s; expire; advance 30s; expire"},
	{autoscaling.Terminating, autoscaling.TerminatingProceed, "deregistered or the deadline passes, and no terminate hook holds the instance", serving + "; set-desired web 0; drive"},
	{autoscaling.Terminating, autoscaling.TerminatingProceed, "deregistered or the deadline passes, and no terminate hook holds the instance", serving + "; set-desired web 0; advance 30s; expire; advance 30s; expire"},
	{autoscaling.Terminating, autoscaling.TerminatingProceed, "deregistered or the deadline passes, and no terminate hook holds the instance", saving + "; delete web force skip-hooks; drive"},

	{autoscaling.TerminatingWait, autoscaling.TerminatingProceed, "the last hook is completed with CONTINUE", terminated + "; complete web CONTINUE instance=i1 hook=save; complete web CONTINUE instance=i1 hook=archive"},
	{autoscaling.TerminatingWait, autoscaling.TerminatingProceed, "a hook is completed with ABANDON", terminated + "; complete web ABANDON instance=i1 hook=archive"},
	{autoscaling.TerminatingWait, autoscaling.TerminatingProceed, "the deadline of the last hook passes, or that of any hook with the default_result ABANDON", terminated + "; advance 100s; drive"},
	{autoscaling.TerminatingWait, autoscaling.TerminatingProceed, "the deadline of the last hook passes, or that of any hook with the default_result ABANDON", saving + "; update-hook web/save default=ABANDON timeout=40s; set-desired web 0; drive; advance 40s; drive"},
	{autoscaling.TerminatingWait, autoscaling.TerminatingProceed, "the machine ends", terminated + "; gone i1"},
	{autoscaling.TerminatingWait, autoscaling.TerminatingProceed, "the group is deleted with skip_hooks", terminated + "; delete web force skip-hooks"},
	{autoscaling.TerminatingWait, autoscaling.PendingProceed, "a hook is completed with ROLLBACK", terminated + "; complete web ROLLBACK instance=i1 hook=archive"},

	{autoscaling.PendingProceed, autoscaling.Parking, "it was launched for the warm pool, and is ready", warmed},
	{autoscaling.InService, autoscaling.Parking, "scaled in, and the warm pool reuses it", reusing},
	{autoscaling.Parking, autoscaling.Warmed, "the machine is parked", warmed},
	{autoscaling.Parking, autoscaling.Warmed, "the machine is parked", reusing + "; drive"},
	{autoscaling.Parking, autoscaling.Terminating, unparked, parking + "; gone i1"},
	{autoscaling.Parking, autoscaling.Terminating, unparked, parking + "; advance 90s; expire"},
	{autoscaling.Parking, autoscaling.Terminating, unparked, reusing + "; gone i1"},
	{autoscaling.Parking, autoscaling.Terminating, unparked, reusing + "; step; step; step; advance 120s; expire"},
	{autoscaling.Parking, autoscaling.Terminating, useless, parking + "; remove web instances=i1"},
	{autoscaling.Parking, autoscaling.Terminating, useless, reusing + "; delete web force"},
	{autoscaling.Parking, autoscaling.Terminating, useless, reusing + "; update web warm=0; expire"},
	{autoscaling.Warmed, autoscaling.Pending, "the group launches capacity: the machine is resumed", warmed + "; set-desired web 1"},
	{autoscaling.Warmed, autoscaling.Terminating, "the machine ends", warmed + "; gone i1"},
	{autoscaling.Warmed, autoscaling.Terminating, useless, warmed + "; remove web instances=i1"},
	{autoscaling.Warmed, autoscaling.Terminating, useless, warmed + "; update-configuration web ports=81; drive"},
	{autoscaling.Warmed, autoscaling.Terminating, useless, warmed + "; delete web"},
	{autoscaling.TerminatingProceed, autoscaling.Terminated, "the machine is deleted", serving + "; set-desired web 0; drive"},
	{autoscaling.TerminatingProceed, autoscaling.Detached, "the machine was attached and not entrusted, and is released", serving + "; machine m-9 address=10.9.0.9; attach web machines=m-9; drive; remove web instances=i2 decrement; drive"},
}

// TestEveryTransitionOfTheTableCanBeProvoked provokes each exit of each row of the
// table with the operations and reports that there are for it. The last command of each
// script makes an instance take it.
func TestEveryTransitionOfTheTableCanBeProvoked(t *testing.T) {
	steps := map[string]bool{}
	for _, w := range ways {
		t.Run(fmt.Sprintf("%s to %s: %s", w.from, w.to, w.script[strings.LastIndex(w.script, ";")+1:]), func(t *testing.T) {
			if !slices.ContainsFunc(w.from.Row().Exits, func(e autoscaling.Exit) bool { return e.To == w.to && e.When == w.when }) {
				t.Fatalf("the table has no exit %q", w.when)
			}
			s := &story.Story{World: controltest.New()}
			commands := strings.Split(w.script, ";")
			for _, command := range commands[:len(commands)-1] {
				s.Exec(command)
			}
			if s.Transitions(steps)[story.Transition{From: w.from, To: w.to}] {
				t.Errorf("an instance went that way before the last command")
			}
			if last := commands[len(commands)-1]; last == " back-up" {
				backUp(t, s)
			} else {
				s.Exec(last)
			}
			if gone := s.Transitions(steps); !gone[story.Transition{From: w.from, To: w.to}] {
				t.Errorf("no instance went that way, but %v: %s", gone, s.Out.String())
			}
			s.Exec("drive")
			s.Advance(1e15) // the longest wait is over
			s.Exec("drive")
			for i := range s.View().Instances(s.Group("web").UID) {
				if !i.State.Resting() && i.Deadline == 0 {
					t.Errorf("%s is at %s %s in the end, without a deadline", i.ID, i.State, i.Step)
				}
			}
		})
	}
	for _, r := range autoscaling.Lifecycle {
		for _, e := range r.Exits {
			if !slices.ContainsFunc(ways, func(w transitionCase) bool { return w.from == r.State && w.to == e.To && w.when == e.When }) {
				t.Errorf("no case covers the transition from %s to %s (%s)", r.State, e.To, e.When)
			}
		}
		for _, step := range r.Steps {
			if !steps[r.State.String()+"/"+step.String()] {
				t.Errorf("no instance finished %s in %s", step, r.State)
			}
		}
	}
}

// backUp stops the instance for a job that no leader runs. It has to come back by itself, without its launch hooks.
func backUp(t *testing.T, s *story.Story) {
	g := *s.Group("web")
	g.Exclusive = true
	i := storage.LastServed(s.View().Reader, &g)
	s.Write(func(tx *fsm.Tx) {
		lifecycle.PutGroup(tx, &g)
		j := lifecycle.StartBackup(tx, &g, autoscaling.Job{
			Spec:   autoscaling.JobSpec{Command: []string{"backup"}, Timeout: 2 * assess.MaxBackupStop, InInstance: true},
			Backup: &autoscaling.BackupRun{StopDeadline: tx.Now().Add(assess.MaxBackupStop)},
		})
		flush := autoscaling.DefaultLifecycleHook()
		flush.Meta = autoscaling.Meta{Namespace: g.Namespace, ID: "flush", UID: tx.NewUID()}
		flush.Group = g.UID
		flush.Transition = autoscaling.TransitionTerminating
		flush.Job = &autoscaling.JobSpec{Command: []string{"flush"}, InInstance: true}
		tx.PutLifecycleHook(&flush)
		lifecycle.BeginBackupStop(tx, i, j.ID)
	})
	s.Drive()
	s.Exec("complete web CONTINUE instance=i1 hook=flush")
	s.Drive()
	s.Advance(assess.MaxBackupStop)
	s.Drive()
	if state := s.View().Instance(g.UID, i.ID).State; state != autoscaling.InService {
		t.Errorf("after the stop, the instance is %s", state)
	}
}
