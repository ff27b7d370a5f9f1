package readiness

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/asctl/as/internal/autoscaling"
)

// This file finds the doubt (a reason not to call a group ready) that comes from the group's deploy, as for `asctl apply --wait`.
// A caller follows the deploy if it has applied the group itself, or demands the group's version. It is told of a deploy that
// runs, has failed, or is halted by a pause or a suspended process. Other callers only need the group to serve, in any version.

// Deploy is how far a group is on its way to a version.
type Deploy struct {
	// Stage is Deploying during a refresh, PreDeploy while only a preDeploy job is awaited, and PreDeployFailed once that job
	// has failed and nothing runs. Otherwise it is empty.
	Stage Code
	// Reason is what the stage waits for, or how the job has failed.
	Reason string
	// Needs has the processes without which the group cannot finish its refresh or run its task.
	Needs []autoscaling.Process
	// IsTask reports that the group exists to run its job.
	IsTask bool
}

func (d Deploy) runs() bool { return d.Stage == Deploying || d.Stage == PreDeploy }

// at returns the doubt of the stage if the deploy is at it, or nil.
func (d Deploy) at(stage Code) *Doubt {
	if d.Stage != stage {
		return nil
	}
	return &Doubt{Code: stage, Reason: d.Reason}
}

// deployDoubts returns at most one doubt: a failure before a halt, and a halt before a deploy that merely runs. A caller that
// does not follow the deploy learns only of a deletion, a pause or a preDeploy job, which keep instances from starting.
func (g Group) deployDoubts(q Request) []Doubt {
	if g.State == autoscaling.GroupDeleting {
		return []Doubt{{Code: Deleting, Reason: "its group is being deleted"}}
	}
	d := cmp.Or(g.pause(), g.Deploy.at(PreDeploy))
	if q.followsDeploy() {
		d = cmp.Or(g.Deploy.at(PreDeployFailed), g.rollback(), g.pause(), g.suspension(), g.Deploy.at(PreDeploy), g.Deploy.at(Deploying))
	}
	if d == nil {
		return nil
	}
	return []Doubt{*d}
}

// rollback returns a doubt if the group has gone back to an earlier version and does not try again, or nil.
func (g Group) rollback() *Doubt {
	c := g.condition(func(c autoscaling.Condition) bool { return c.Type == autoscaling.ConditionNotRolledOut })
	if c == nil || g.Deploy.runs() {
		return nil
	}
	return &Doubt{Code: RolledBack, Reason: c.Message.String()}
}

// pause returns a doubt if the group is paused and has work left, or nil.
func (g Group) pause() *Doubt {
	hasWork := len(g.Deploy.Needs) > 0 || g.Shortage != nil
	if g.State != autoscaling.GroupPaused || !hasWork {
		return nil
	}
	return g.halt("its group is paused: " + g.Command("group resume"))
}

// suspension returns a doubt if the deploy needs a suspended process, or nil.
func (g Group) suspension() *Doubt {
	for _, p := range g.Suspended {
		if slices.Contains(g.Deploy.Needs, p) {
			resume := g.Command("group resume-processes", string(p))
			return g.halt(fmt.Sprintf("its deploy waits, because the process %s is suspended: %s", p, resume))
		}
	}
	return nil
}

// halt returns the doubt for work that a pause or a suspension has stopped. It is the milder DeployHalted if only a deploy is
// held up: a group that has all its instances still serves.
func (g Group) halt(reason string) *Doubt {
	if g.Shortage != nil || g.Deploy.IsTask {
		return &Doubt{Code: Halted, Reason: reason}
	}
	return &Doubt{Code: DeployHalted, Reason: reason}
}
