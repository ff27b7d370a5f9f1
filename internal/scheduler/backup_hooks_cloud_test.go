package scheduler

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/asctl/as/internal/providers"
)

// hookedCloud runs commands in the machines of a savingCloud. A command is a name and a duration, and "quit" ends the
// machine's program. Such a machine is parked in the simulation, and listed as stopped.
type hookedCloud struct {
	*savingCloud
	ends      map[string]time.Time // by job
	hasQuit   map[string]bool      // by instance
	started   []string
	listDelay time.Duration
}

func (c *hookedCloud) checkRuns(instance string) (err error) {
	c.locked(func() {
		if c.hasQuit[instance] {
			err = providers.Errorf(providers.Conflict, "the container is not running")
		}
	})
	return err
}

func (c *hookedCloud) CreateCommand(_ context.Context, _ providers.Fence, command providers.Command) (string, error) {
	return command.Job, c.checkRuns(command.Instance)
}

func (c *hookedCloud) StartCommand(ctx context.Context, f providers.Fence, command providers.Command) (providers.CommandStatus, error) {
	status, _ := c.InspectCommand(ctx, command)
	if status.State != providers.CommandCreated {
		return status, nil
	}
	lasts, err := time.ParseDuration(command.Args[1])
	quits := command.Args[0] == "quit"
	c.locked(func() {
		c.ends[command.Job] = time.Now().Add(lasts)
		c.hasQuit[command.Instance] = quits
		c.started = append(c.started, command.Args[0]+":"+command.Env["AS_HOOK_CAUSE"])
	})
	if quits {
		_, err = c.Cloud.Park(ctx, f, command.Host, command.Instance, providers.ParkStopped, 0)
	}
	return providers.CommandStatus{State: providers.CommandRunning}, err
}

func (c *hookedCloud) InspectCommand(_ context.Context, command providers.Command) (status providers.CommandStatus, _ error) {
	c.locked(func() {
		switch end := c.ends[command.Job]; {
		case end.IsZero():
			status.State = providers.CommandCreated
		case time.Now().Before(end):
			status.State = providers.CommandRunning
		default:
			status = providers.CommandStatus{State: providers.CommandExited, Exit: providers.Exit{Known: true}}
		}
	})
	return status, nil
}

func (c *hookedCloud) SignalCommand(_ context.Context, command providers.Command, _ bool) error {
	c.locked(func() { c.ends[command.Job] = time.Now() })
	return nil
}

func (*hookedCloud) ReadCommandLog(context.Context, providers.Command, int) (providers.Log, error) {
	return providers.Log{}, nil
}

func (c *hookedCloud) Park(
	ctx context.Context, f providers.Fence, host, instance string, mode providers.ParkMode, timeout time.Duration,
) (providers.Machine, error) {
	if mode == providers.ParkEnded {
		c.locked(func() { delete(c.hasQuit, instance) })
	}
	return c.savingCloud.Park(ctx, f, host, instance, mode, timeout)
}

func (c *hookedCloud) List(ctx context.Context, host, cluster string) (providers.Listing, error) {
	listing, err := c.savingCloud.List(ctx, host, cluster)
	listing.Machines = slices.Clone(listing.Machines) // the simulation returns them again
	for n, m := range listing.Machines {
		if c.checkRuns(m.Instance) != nil {
			listing.Machines[n].State = providers.MachineStopped
			_ = providers.Pause(ctx, c.listDelay)
		}
	}
	return listing, err
}

// commands returns the names and causes of those that were started.
func (c *hookedCloud) commands() (all string) {
	c.locked(func() { all = strings.Join(c.started, " ") })
	return all
}
