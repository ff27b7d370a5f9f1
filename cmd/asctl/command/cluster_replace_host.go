package command

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/asctl/as/cmd/asctl/contexts"
	"github.com/asctl/as/cmd/asctl/setup"
)

func clusterReplaceHostVerb() verb {
	var o setup.ReplaceOptions
	var target []string
	old := argument{label: "OLD", complete: completeNodes, read: func(_ *call, words []string) error {
		o.Old = words[0]
		if strings.TrimSpace(o.Old) == "" {
			return errors.New("OLD must be the name or the address of a node or a host")
		}
		return nil
	}}
	return verb{
		name: "replace-host", short: "Put a new machine in the place of a dead node or host",
		long: `OLD is the name or the address of a node or an added host, and its machine must be switched off. The new machine gets its
role, zone and labels, and the asserver that the other nodes run. It may have the old address or name.

To replace a node, asctl also logs in to the other nodes: as the user of the new machine, unless --node says otherwise.
A group whose volume was on OLD stays down until "asctl volume restore", or without a backup until --release-volumes.

It checks all hosts before it changes one; --dry-run prints the steps. Running it again finishes what was interrupted.`,
		examples: []string{"cluster replace-host n3 root@10.0.0.15"},
		args:     []argument{old, targetsTo(&target, false)},
		setup: func(c *call) {
			flags := c.command.Flags()
			flags.StringVar(&o.Name, "name", "main", "`name` of the cluster, and of its context")
			flags.BoolVar(&o.ReleaseVolumes, "release-volumes", false,
				"let exclusive groups start without the data of their volumes on OLD, unless these have a backup")
			flags.StringSliceVar(&o.Targets, "node", nil, "log in to one of the other nodes as `USER@HOST`; may be repeated")
			flags.StringVar(&o.Asserver, "asserver", "", "give all nodes this `file` (default: the one that they run)")
			flags.BoolVar(&o.AllowPublicAddress, "allow-public-address", false, publicAddressUsage)
		},
		check: func(c *call) error {
			for _, login := range o.Targets {
				if err := setup.CheckTarget(login); err != nil {
					return fmt.Errorf("--node: %w", err)
				}
			}
			return checkClusterChoice(c, o.Name)
		},
		run: func(ctx context.Context, c *call) (err error) {
			o.New = target[0]
			if o.Asserver != "" {
				o.Asserver = c.Path(o.Asserver)
			}
			o.Contexts, err = contexts.Read(c.Env)
			if err != nil {
				return err
			}
			o.Terminal = c.terminal(c.Out)
			return c.withinTimeout(ctx, func(ctx context.Context) error { return setup.ReplaceHost(ctx, o) })
		},
	}
}

// checkClusterChoice is the check of the verbs that find a cluster by its directory.
func checkClusterChoice(c *call, name string) error {
	if c.Flags.Context != "" && c.Flags.Context != name {
		return errors.New("--context does not choose the cluster here; --name does")
	}
	return cmp.Or(checkName(name), plainOnly(c))
}
