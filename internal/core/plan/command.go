package plan

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/replace"
	"github.com/asctl/as/internal/core/lifecycle"
	"github.com/asctl/as/internal/core/reports"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
)

// CommandAction is a call to a providers.CommandRunner.
type CommandAction uint8

// The calls, in order of life. After a signal, the command is inspected.
const (
	NoCall CommandAction = iota
	CreateCommand
	StartCommand
	InspectCommand
	TerminateCommand
	KillCommand
)

// Command is the next effect of a job that runs in an instance. No listing has such a job, so the leader asks the
// provider about it until the record is final.
type Command struct {
	Action CommandAction
	Job    *autoscaling.Instance
	// Instance is where the command runs, or is to be created. It is nil if there is none, or its record has expired.
	Instance *autoscaling.Instance
	// configuration is the id of the job's configuration.
	configuration string
}

// CommandOf returns the effect that a live job in an instance needs now.
func CommandOf(r fsm.Reader, j *autoscaling.Instance, now autoscaling.Time) Command {
	c := Command{Job: j, Instance: r.Instance(j.Group, j.Job.Instance)}
	switch {
	case j.Step == autoscaling.StepCreate:
		c.configuration = r.Configuration(j.Configuration).ID
		c.Instance = replace.InstanceForJob(r, j, now)
		if c.Instance != nil {
			c.Action = CreateCommand
		}
	case j.Step == autoscaling.StepStart:
		c.Action = StartCommand
	case j.State == autoscaling.InService:
		c.Action = InspectCommand
	case j.Step == autoscaling.StepStop && now < j.StateTime.Add(assess.StopTimeout(j)):
		c.Action = TerminateCommand
	case j.Step == autoscaling.StepStop:
		c.Action = KillCommand
	}
	return c
}

// Spec returns the command for the provider.
func (c Command) Spec() providers.Command {
	s := CommandSpec(c.Job)
	if c.Action == CreateCommand {
		s.Host = c.Instance.Host
		s.Instance = string(c.Instance.ID)
	}
	return s
}

// CommandSpec returns the command of a job that has its instance. The runs of a task never overlap, even if a restore
// has lost the record of the last one.
func CommandSpec(j *autoscaling.Instance) providers.Command {
	return providers.Command{
		Job: string(j.ID), Host: j.Job.Host, Instance: string(j.Job.Instance), ID: j.MachineID,
		Args: j.Job.Spec.Command, Alone: j.Job.Task != "",
		User: j.Job.Spec.User, WorkingDir: j.Job.Spec.WorkingDir, Env: hookVariables(j.Job),
	}
}

// Outcome returns the fact that follows from the result of the call, or nil. id is the result of CreateCommand.
// Every call may be repeated, so an error is only noted.
func (c Command) Outcome(id string, status providers.CommandStatus, err error) Fact {
	j := c.Job
	switch {
	case j.Step == autoscaling.StepDelete: // the platform forgets a command by itself
		return deleted(j)
	case c.comesTooLate(err):
		return c.ended(autoscaling.JobFailed, note.Text(err.Error()))
	case j.Step == autoscaling.StepCreate:
		return c.created(id, err)
	case err != nil && c.instanceIsGivenUp():
		return c.ended(autoscaling.JobUnknown, note.JobInstanceLeft(j.Job.Instance, note.Text(err.Error())))
	case err != nil:
		return c.waits(note.Text(err.Error()))
	case status.State == providers.CommandGone:
		return c.ended(autoscaling.JobUnknown, c.describeEnd(note.JobForgotten(j.Job.Host)))
	case status.State == providers.CommandExited && !status.Exit.Known:
		return c.ended(autoscaling.JobFailed, note.Text(status.Message))
	case status.State == providers.CommandExited:
		why := c.describeEnd(note.Text(status.Message))
		return func(tx *fsm.Tx) { lifecycle.ExitJob(tx, j.Group, j.ID, status.Exit.Code, why) }
	case status.State == providers.CommandCreated && j.Step == autoscaling.StepStop:
		return stopped(j)
	case status.State == providers.CommandRunning && j.Step == autoscaling.StepStart:
		return func(tx *fsm.Tx) { reports.RecordMachineRunning(tx, reports.Machine{Group: j.Group, Instance: j.ID}) }
	}
	return c.waits("")
}

// comesTooLate reports whether the command cannot begin because the program has ended before a backup's stop. No listing
// records that end, and the service is down for as long as the job waits.
func (c Command) comesTooLate(err error) bool {
	begins := c.Action == CreateCommand || c.Action == StartCommand
	isRefused := err != nil && providers.ClassOf(err) == providers.Conflict
	return begins && isRefused && c.Instance != nil && assess.HasStopJobs(c.Instance)
}

func (c Command) created(id string, err error) Fact {
	j := c.Job
	switch {
	case c.Instance == nil:
		return c.waits(note.JobAwaitsInstance(c.configuration))
	case err == nil:
		return func(tx *fsm.Tx) { lifecycle.BindJob(tx, j.Group, j.ID, c.Instance, id) }
	case providers.ClassOf(err) == providers.Failed, providers.ClassOf(err) == providers.Unauthorized:
		return c.ended(autoscaling.JobFailed, note.Text(err.Error()))
	}
	return c.waits(note.Text(err.Error()))
}

func (c Command) ended(result autoscaling.JobState, why note.Note) Fact {
	return func(tx *fsm.Tx) { lifecycle.EndCommand(tx, c.Job.Group, c.Job.ID, result, why) }
}

// waits returns the fact that the job waits for the reason, or nil if its record says so.
func (c Command) waits(why note.Note) Fact {
	if c.Job.StatusReason == why {
		return nil
	}
	return func(tx *fsm.Tx) {
		tx.ChangeInstance(c.Job.Group, c.Job.ID, func(j *autoscaling.Instance) bool {
			j.StatusReason = why
			return !j.State.Final()
		})
	}
}

// instanceIsGivenUp reports whether nothing waits for the machine of the job's instance any more.
func (c Command) instanceIsGivenUp() bool {
	i := c.Instance
	return i == nil || i.State.Final() || i.Stopped || i.HostLost
}

// describeEnd adds to the reason for the command's end that its instance has left, which is then the likely cause.
func (c Command) describeEnd(why note.Note) note.Note {
	if c.Job.Job.Hook != nil && !c.instanceIsGivenUp() { // its instance waits for it
		return why
	}
	if c.instanceIsGivenUp() || c.Instance.State.LeavingForGood() {
		return note.JobInstanceLeft(c.Job.Job.Instance, why)
	}
	return why
}
