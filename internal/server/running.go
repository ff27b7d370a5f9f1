package server

import (
	"context"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/explain"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/compute/docker"
	"github.com/asctl/as/internal/providers/compute/process"
)

// hasEnded implements v1.Config.HasEnded.
func (o *outside) hasEnded(ctx context.Context, i *autoscaling.Instance) (bool, error) {
	if checker, ok := o.compute[i.Provider].(providers.RunChecker); ok {
		runs, err := checker.Runs(ctx, i.MachineID)
		return !runs, err
	}
	inspector, ok := o.compute[i.Provider].(providers.Adopter)
	if !ok {
		return false, nil
	}
	m, err := inspector.Inspect(ctx, i.Host, i.MachineID)
	switch {
	case err == nil:
		return m.State != providers.MachineRunning, nil
	case providers.ClassOf(err) == providers.NotFound:
		return true, nil
	}
	return false, err
}

// recheck implements v1.Config.Recheck. It asks no cloud, whose API has a budget of requests.
func (o *outside) recheck(ctx context.Context, c *explain.Recheck) (err error) {
	switch p := o.compute[c.Provider].(type) {
	case *docker.Provider:
		c.Glances, err = p.Glance(ctx, c.Host, c.Machines)
		if err == nil && len(c.Names) > 0 {
			c.DownNames, err = p.NamesWithoutRelay(ctx, c.Host, c.Cluster, c.Namespace, c.Names)
		}
		c.ClosedPorts = o.ports.closedPorts(ctx, c)
	case *process.Provider:
		listing, _ := p.List(ctx, c.Host, c.Cluster) // the processes may be those of another computer
		c.Glances = map[string]autoscaling.Glance{}
		for _, m := range listing.Machines {
			c.Glances[m.ID] = autoscaling.Glance{IsDown: m.State == providers.MachineStopped}
		}
	}
	return err
}
