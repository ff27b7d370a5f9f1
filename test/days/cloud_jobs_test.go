package days

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/asctl/as/internal/providers"
)

// jobLatency is the time from the creation or the start of a job to the provider's response.
const jobLatency = 500 * time.Millisecond

// jobCloud adds to the cloud all that is no worker.
type jobCloud struct{ cloud }

var _ interface {
	providers.JobRunner
	providers.CommandRunner
} = jobCloud{}

// process is a job's machine, a job's command in an instance, or a machine of the crowd.
type process struct {
	jobKey  // zero in the crowd
	cause   string
	args    []string
	machine providers.Machine // a command has no host, and is in no listing
}

func (p *process) runs() bool      { return p.machine.State == providers.MachineRunning }
func (p *process) isCommand() bool { return p.machine.Host == "" }

func (jobCloud) RunsJobs() {}

// create adds a process, unless it exists. A job's command is the name of its hook and a script.
func (c jobCloud) create(m providers.Machine, args []string, env map[string]string) providers.Machine {
	c.d.mu.Lock()
	defer c.d.mu.Unlock()
	if c.d.processes[m.ID] == nil {
		m.State = providers.MachineCreated
		key := jobKey{env["AS_HOOK_INSTANCE"], cmp.Or(args...)}
		c.d.processes[m.ID] = &process{jobKey: key, cause: env["AS_HOOK_CAUSE"], args: args, machine: m}
	}
	return c.d.processes[m.ID].machine
}

// changeProcess applies an action to a process, if there is one, and returns its machine.
func (c jobCloud) changeProcess(id string, action func(*process)) (m providers.Machine, found bool) {
	c.d.mu.Lock()
	defer c.d.mu.Unlock()
	p := c.d.processes[id]
	if p == nil {
		return m, false
	}
	action(p)
	return p.machine, true
}

// start runs a process once. Some terminating jobs fail, hang, or lose their exit code.
func (c jobCloud) start(p *process) {
	if p.machine.State != providers.MachineCreated {
		return
	}
	p.machine.State = providers.MachineRunning
	if p.hook == "" {
		return
	}
	c.d.checkJobStart(p)
	r := c.d.jobDice
	length := time.Duration(pick(r, 0, 2, 4, 15)) * time.Second
	exit := providers.Exit{Known: true}
	isBad := r.oneIn(10)
	if p.hook == prepareHook {
		w := c.d.workers[p.instance]
		isBad = w != nil && w.flaw == failsItsJob
	}
	switch {
	case !isBad:
	case r.oneIn(3):
		return
	case p.hook != prepareHook && r.oneIn(2):
		exit.Known = false
	default:
		exit.Code = 1
	}
	id := p.machine.ID
	time.AfterFunc(length, func() { c.changeProcess(id, func(p *process) { c.d.endProcess(p, exit) }) })
}

func (c jobCloud) terminate(p *process) {
	c.d.endProcess(p, providers.Exit{Known: true, Code: exitTerminated})
}

func (d *days) endProcess(p *process, exit providers.Exit) {
	if p.machine.State == providers.MachineStopped {
		return
	}
	d.logf("%s ends with %+v", p.machine.Instance, exit)
	p.machine.State = providers.MachineStopped
	p.machine.Exit = exit
	p.machine.Message = fmt.Sprint("exit status ", exit.Code)
	if !p.isCommand() {
		d.watchers[p.machine.Host]()
	}
}

// endCommands ends those of a machine that has ended.
func (d *days) endCommands(instance string) {
	for _, p := range d.processes {
		if p.isCommand() && p.instance == instance {
			d.endProcess(p, providers.Exit{Known: true, Code: exitKilled})
		}
	}
}

func (c jobCloud) Ensure(ctx context.Context, fence providers.Fence, spec providers.MachineSpec) (providers.Machine, error) {
	if isWorker := spec.Job == nil && spec.Env["VERSION"] != ""; isWorker {
		return c.cloud.Ensure(ctx, fence, spec)
	}
	m := c.create(providers.Machine{
		ID: spec.Instance, Instance: spec.Instance, Cluster: fence.Cluster, Incarnation: fence.Incarnation,
		Group: spec.Group, Zone: spec.Zone, Host: spec.Host, CreateTime: time.Now(), Addresses: []string{"127.2.0.1"},
	}, spec.Args, spec.Env)
	return m, providers.Pause(ctx, jobLatency)
}

func (c jobCloud) Start(ctx context.Context, fence providers.Fence, host, instance string) (providers.Machine, error) {
	if m, found := c.changeProcess(instance, c.start); found {
		return m, providers.Pause(ctx, jobLatency)
	}
	return c.cloud.Start(ctx, fence, host, instance)
}

func (c jobCloud) Stop(ctx context.Context, fence providers.Fence, host, instance string, timeout time.Duration) error {
	_, err := c.StopOrKill(ctx, fence, host, instance, timeout)
	return err
}

func (c jobCloud) StopOrKill(ctx context.Context, fence providers.Fence, host, instance string, timeout time.Duration) (bool, error) {
	c.changeProcess(instance, func(p *process) {
		if p.hook == "" && p.runs() {
			c.d.checkCleanup(instance)
		}
		c.terminate(p)
	})
	return c.cloud.StopOrKill(ctx, fence, host, instance, timeout)
}

func (c jobCloud) Remove(ctx context.Context, fence providers.Fence, host, instance string) error {
	_, err := c.change(instance, func(w *worker) {
		if !w.started.IsZero() {
			c.d.checkCleanup(instance)
		}
	})
	if err != nil {
		return err
	}
	c.d.mu.Lock()
	for id, p := range c.d.processes {
		if id == instance || p.isCommand() && p.instance == instance {
			c.terminate(p)
			delete(c.d.processes, id)
		}
	}
	c.d.mu.Unlock()
	return c.cloud.Remove(ctx, fence, host, instance)
}

func (c jobCloud) List(ctx context.Context, host, cluster string) (providers.Listing, error) {
	listing, err := c.cloud.List(ctx, host, cluster)
	c.d.mu.Lock()
	defer c.d.mu.Unlock()
	for _, p := range c.d.processes {
		if p.machine.Host == host {
			listing.Machines = append(listing.Machines, p.machine)
		}
	}
	slices.SortFunc(listing.Machines, func(a, b providers.Machine) int { return cmp.Compare(a.Instance, b.Instance) })
	return listing, err
}

// CreateCommand makes another command when it is repeated, as Docker does.
func (c jobCloud) CreateCommand(ctx context.Context, _ providers.Fence, command providers.Command) (string, error) {
	if m, _ := c.change(command.Instance, func(*worker) {}); m.ID != "" && m.State != providers.MachineRunning {
		return "", providers.Errorf(providers.Conflict, "the machine does not run")
	}
	id := fmt.Sprint(command.Job, "@", time.Now().UnixNano())
	c.create(providers.Machine{ID: id, Instance: command.Job}, command.Args, command.Env)
	return id, providers.Pause(ctx, jobLatency)
}

func (c jobCloud) StartCommand(ctx context.Context, _ providers.Fence, command providers.Command) (providers.CommandStatus, error) {
	c.changeProcess(command.ID, c.start)
	if err := providers.Pause(ctx, jobLatency); err != nil {
		return providers.CommandStatus{}, err
	}
	return c.InspectCommand(ctx, command)
}

func (c jobCloud) InspectCommand(_ context.Context, command providers.Command) (providers.CommandStatus, error) {
	switch m, _ := c.changeProcess(command.ID, func(*process) {}); {
	case m.State == providers.MachineCreated:
		return providers.CommandStatus{State: providers.CommandCreated}, nil
	case m.State == providers.MachineRunning:
		return providers.CommandStatus{State: providers.CommandRunning}, nil
	case m.Exit.Known:
		return providers.CommandStatus{State: providers.CommandExited, Exit: m.Exit, Message: m.Message}, nil
	default:
		return providers.CommandStatus{State: providers.CommandGone}, nil
	}
}

func (c jobCloud) SignalCommand(_ context.Context, command providers.Command, _ bool) error {
	c.changeProcess(command.ID, c.terminate)
	return nil
}

func (jobCloud) ReadCommandLog(context.Context, providers.Command, int) (providers.Log, error) {
	return providers.Log{}, providers.Errorf(providers.NotFound, "the command has no output")
}
