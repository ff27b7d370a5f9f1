package plan

import (
	"maps"
	"slices"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/core/lifecycle"
	"github.com/asctl/as/internal/core/upkeep"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
)

// logGrace is how long after its start the machine of a caller's job is kept, so that the caller can open its whole log.
const logGrace = 3 * time.Second

// keptUntil returns the end of the logGrace, or 0 if the machine has none.
func keptUntil(i *autoscaling.Instance) autoscaling.Time {
	if hasReader := i.ID.IsJob() && i.Job.ExitCode != nil && !i.Job.PreDeploy && i.Job.Task == "" && i.Job.Hook == nil; hasReader {
		return i.RunningSince.Add(logGrace)
	}
	return 0
}

// addJobs adds what the group's jobs need, and the start of its preDeploy job.
func (l *look) addJobs() {
	group := l.g.UID
	if upkeep.PreDeployDue(l.r, l.g) {
		l.try("job", func(tx *fsm.Tx, o control.Operations) error {
			upkeep.StartPreDeploy(tx, o.Platform, group)
			return nil
		})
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
		if j.IsBackup() { // the leader's calls end with the job, and leave nothing to stop or delete
			switch j.Step {
			case autoscaling.StepStop:
				l.decide("job", stopped(j))
			case autoscaling.StepDelete:
				l.decide("job", deleted(j))
			default:
			}
			continue
		}
		if j.RunsInInstance() {
			l.pass.Commands = append(l.pass.Commands, j)
			continue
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
	switch {
	case j.Job.Spec.OwnCommand:
	case len(s.Command) > 0:
		s.Command, s.Args = j.Job.Spec.Command, nil
	default:
		s.Args = j.Job.Spec.Command // the image's entry point stays
	}
	env := map[string]string{}
	maps.Copy(env, s.Env)
	maps.Copy(env, hookVariables(j.Job))
	env["AS_JOB"] = string(j.ID)
	s.Env, s.Ports, s.Job = env, nil, &providers.JobSpec{FreshImage: j.Job.PreDeploy}
}

// exited returns the fact that a machine has ended by itself, with the exit code if it is a job's.
func exited(i *autoscaling.Instance, m providers.Machine) Fact {
	end := instanceExited
	if i.ID.IsJob() {
		end = jobExited
	}
	if m.WrongArchitecture {
		return afterMismatch(i, end(i, m))
	}
	return end(i, m)
}

func jobExited(i *autoscaling.Instance, m providers.Machine) Fact {
	message := note.Text(m.Message)
	if !m.Exit.Known {
		return gone(i, false, message)
	}
	return func(tx *fsm.Tx) { lifecycle.ExitJob(tx, i.Group, i.ID, m.Exit.Code, message) }
}

// mayHaveStartedJob reports whether a job's command may have started despite the error, by this call or an earlier one.
func (m Machine) mayHaveStartedJob(err error) bool {
	inconclusive := []providers.Class{providers.UnknownOutcome, providers.StaleEpoch, providers.Unauthorized}
	return m.Action == Start && m.Instance.ID.IsJob() && slices.Contains(inconclusive, providers.ClassOf(err))
}
