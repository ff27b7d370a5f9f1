package plan

import (
	"maps"
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/lifecycle"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/upkeep"
)

// addJobs adds what the group's jobs need, and the start of its preDeploy job.
func (l *look) addJobs() {
	group := l.g.UID
	if upkeep.PreDeployDue(l.r, l.g) {
		l.decide("job", func(tx *fsm.Tx) { upkeep.StartPreDeploy(tx, group) })
	}
	if l.r.Counts(group).Jobs == 0 {
		return
	}
	for _, j := range slices.Collect(l.r.Jobs(group)) {
		if due, wake := upkeep.JobDue(l.r, j, l.now); due {
			l.decide("job", func(tx *fsm.Tx) { upkeep.KeepJob(tx, group, j.ID) })
		} else {
			l.wakeAt(wake)
		}
		if l.fitting && upkeep.FitInstance(l.r, l.now, l.g, j) != nil {
			l.unfit = append(l.unfit, j.ID)
		}
		l.addMachine(j)
		l.shares.add(j)
	}
}

// specifyJob turns the specification of an instance into that of the job.
func specifyJob(s *providers.MachineSpec, j *autoscaling.Instance) {
	if len(s.Command) > 0 {
		s.Command, s.Args = j.Job.Spec.Command, nil
	} else {
		s.Args = j.Job.Spec.Command // the image's entry point stays
	}
	env := map[string]string{}
	maps.Copy(env, s.Env)
	env["AS_JOB"] = string(j.ID)
	s.Env, s.Ports, s.Job = env, nil, &providers.JobSpec{FreshImage: j.Job.PreDeploy}
}

// exited returns the fact that a machine has ended by itself, with the exit code if it is a job's.
func exited(i *autoscaling.Instance, m providers.Machine) Fact {
	message := note.Text(m.Message)
	if !i.ID.IsJob() || !m.Exit.Known {
		return gone(i, false, message)
	}
	return func(tx *fsm.Tx) { lifecycle.ExitJob(tx, i.Group, i.ID, m.Exit.Code, message) }
}
