package command

import (
	"context"

	"github.com/asctl/as/cmd/asctl/contexts"
	"github.com/asctl/as/cmd/asctl/setup"
)

func clusterDownVerb() verb {
	var o setup.Options
	return verb{
		name: "down", short: "Remove AS from hosts over SSH",
		long: `It removes the node with its backups and audit log, AS's users, keys and containers, and what AS has changed in Docker's
settings. Docker and your volumes stay. Instances first move to other hosts.
A node is refused unless three healthy voters remain.

If all nodes are named, the cluster ends and its applications stop. That is refused while a machine is rented. A snapshot is
first saved in ~/.config/as/clusters/NAME.

It checks all hosts before it changes one; --dry-run prints the steps. Running it again finishes what was interrupted.`,
		examples: []string{"cluster down root@10.0.0.14", "cluster down root@10.0.0.11 root@10.0.0.12 root@10.0.0.13"},
		args:     []argument{targetsTo(&o.Targets, true)},
		setup: func(c *call) {
			c.command.Flags().StringVar(&o.Name, "name", "main", "`name` of the cluster, and of its context")
		},
		check: func(c *call) error { return checkClusterChoice(c, o.Name) },
		run: func(ctx context.Context, c *call) (err error) {
			o.Contexts, err = contexts.Read(c.Env)
			if err != nil {
				return err
			}
			o.Terminal = c.terminal(c.Out)
			return c.withinTimeout(ctx, func(ctx context.Context) error { return setup.Down(ctx, o) })
		},
	}
}
