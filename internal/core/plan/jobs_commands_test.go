package plan_test

import (
	"fmt"
	"testing"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/plan"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/test/tier"
)

// simCommand is a command in a machine of the cloud.
type simCommand struct {
	providers.Command
	jobRun
	state providers.CommandState
}

// followCommand is what the scheduler does in one round about a job in an instance.
func (w *jobWorld) followCommand(l *leader, j *autoscaling.Instance) {
	if l.busy[j.ID] {
		return
	}
	l.busy[j.ID] = true
	release := func() { delete(l.busy, j.ID) }
	c := plan.CommandOf(w.view().Reader, j, w.now)
	l.calls = append(l.calls, &call{land: func() func() {
		id, status, err := w.callCommand(c)
		if c.Action != plan.NoCall && w.chance(3) {
			id, status, err = "", providers.CommandStatus{}, providers.Errorf(providers.UnknownOutcome, "timeout")
		}
		fact := c.Outcome(id, status, err)
		if fact == nil {
			return release
		}
		return func() { l.facts = append(l.facts, queued{fact: fact, then: release}) }
	}})
}

func (w *jobWorld) callCommand(c plan.Command) (id string, status providers.CommandStatus, err error) {
	spec := c.Spec()
	w.endSimCommands()
	x := w.commands[spec.ID]
	switch {
	case c.Action == plan.NoCall:
		return "", status, nil
	case w.cloud.down, w.cloud.off[spec.Host]:
		return "", status, providers.Errorf(providers.Unavailable, "connection refused")
	case c.Action == plan.CreateCommand:
		id, err = w.createCommand(spec)
		return id, status, err
	case c.Action == plan.StartCommand && x.state == providers.CommandCreated:
		w.startCommand(x)
	case c.Action >= plan.TerminateCommand && x.state == providers.CommandRunning && !w.deaf:
		x.state = providers.CommandExited
		x.code = 143
	}
	status.State = x.state
	if x.state == providers.CommandExited {
		status.Exit = providers.Exit{Known: true, Code: x.code}
		status.Message = fmt.Sprint("exit status ", x.code)
	}
	return "", status, nil
}

func (w *jobWorld) createCommand(spec providers.Command) (string, error) {
	if m := w.cloud.machines[spec.Instance]; m == nil || m.State != providers.MachineRunning {
		return "", providers.Errorf(providers.Conflict, "the machine does not run")
	}
	for _, other := range w.commands {
		if spec.Alone && other.state == providers.CommandRunning && other.Instance == spec.Instance {
			return "", providers.Errorf(providers.Failed, "the same command still runs")
		}
	}
	spec.ID = fmt.Sprint("x", len(w.commands))
	w.commands[spec.ID] = &simCommand{Command: spec, state: providers.CommandCreated}
	return spec.ID, nil
}

// startCommand checks that a job runs once, and that the runs of a task do not overlap in an instance.
func (w *jobWorld) startCommand(x *simCommand) {
	if _, again := w.runs[x.Job]; again {
		w.fail("%s starts twice", x.Job)
	}
	j := w.view().FindInstance(autoscaling.InstanceID(x.Job))
	for _, other := range w.commands {
		overlaps := x.Alone && other.Alone && other.state == providers.CommandRunning && other.Instance == x.Instance
		if overlaps && j.Job.Result == "" {
			w.fail("%s starts while %s runs", x.Job, other.Job)
		}
	}
	x.state = providers.CommandRunning
	x.jobRun = jobRun{w.now.Add(w.duration), w.exitCodeOf(x.Job)}
	w.runs[x.Job] = x.jobRun
	w.starts = append(w.starts, "exec")
}

// endSimCommands ends the commands whose time is over or whose machine is, and returns when the next one's time is.
func (w *jobWorld) endSimCommands() (next autoscaling.Time) {
	for _, x := range w.commands {
		m := w.cloud.machines[x.Instance]
		switch {
		case x.state == providers.CommandRunning && w.now >= x.end:
			x.state = providers.CommandExited
		case x.state == providers.CommandExited:
		case m == nil || m.State != providers.MachineRunning:
			x.state = providers.CommandGone
		case x.state == providers.CommandRunning:
			next = autoscaling.Earliest(next, x.end)
		}
	}
	return next
}

func TestJobsInInstances(t *testing.T) {
	tier.Long(t)
	playAll(t, "volume; deploy; create exclusive; 1m", map[string]string{
		"beside the instance": `run; ! exclusive; exec; 15s; ? jobs [RUNNING], machines 1, records 1, pool 1;
			1m; ? jobs [SUCCEEDED], code 0, starts [v1 exec]`,
		"fails":           "exit 3; last 0s; exec; 15s; ? jobs [FAILED], code 3",
		"times out":       "last 2h; exec 1m; 2m; ? jobs [UNKNOWN], timeout of 1m; last 0s; exec; 15s; ? [UNKNOWN SUCCEEDED]",
		"is cancelled":    "exec; 15s; kill; exec; kill; 15s; ? jobs [CANCELLED CANCELLED], starts [v1 exec]",
		"needs no quota":  "quota 1; exec; 1m; ? jobs [SUCCEEDED]",
		"outlasts a gap":  "exec; 15s; silence; 1m; heal; 1m; ? jobs [SUCCEEDED]",
		"loses its host":  "last 1h; exec; 15s; silence; fence; 1m; ? jobs [UNKNOWN], left service",
		"delays a deploy": "last 1h; exec; 15s; deploy; 3m; ? jobs [RUNNING], waiting for the protection, serving [v1]",
		"waits in a gap":  "remove; 0s; desired 1; exec; 3m; ? jobs [SUCCEEDED], starts [v1 v1 exec]",
		"waits in vain":   "quota 0; reboot; 1m; exec; 3m; ? jobs [FAILED], no instance of configuration app",
		"not at size 0":   "desired 0; 1m; exec; ! has size 0",
		"not if paused":   "pause; exec; ! paused",
		"ends with group": "last 1h; deaf; exec; 15s; delete force; 2m; ? DELETED, [CANCELLED]",
		"skips while the engine says that it runs": `last 10m; deaf; schedule-exec; 90s; kill; 5m;
			? jobs [CANCELLED], failure [skipped, may still run; last 0s; 7m; ? [CANCELLED SUCCEEDED, failure []`,
	})
	playAll(t, "provider local; deploy; create empty", map[string]string{
		"other providers": "exec; ! only the type docker; schedule-exec; ! only the type docker",
	})
}
