package command

import (
	"cmp"
	"context"
	"io"

	"github.com/asctl/as/cmd/asctl/resource"
	"github.com/asctl/as/cmd/asctl/top"
)

const topHelp = `Enter opens a group with its instances, and Esc returns. Arrows, j, k, PgUp, PgDn, Home and End move; q quits.

The capacity strip has a cell for each instance: # serving (a square in a UTF-8 locale), x unhealthy, + joining,
~ waiting for a hook, - leaving, s on standby, w warm. Dots go up to max, and | marks desired. A large group is drawn
to scale. The trend is the number of instances in service in each of the last 10 minutes.

After the state come requests and errors (status 5xx) per second and the p99 latency, as averages of the last minute,
then the image and the host names. Each appears if it fits the screen; an open group has them below its capacity.
The list of its instances ends with their images, if they fit. "?" marks a value that could not be read.

If the cluster has no leader or no node responds, the last data stays, with its age. Without a terminal, one frame is
printed. --timeout limits each request (default 5s).`

func topVerb() verb {
	group, all := "", false
	optional := nameTo(resource.Groups, &group)
	optional.optional = true
	return verb{
		name: "top", short: "Show groups, their instances and activities, live", long: topHelp,
		examples: []string{"top", "top web", "top --all-namespaces"},
		args:     []argument{optional},
		setup: func(c *call) {
			c.command.Flags().BoolVarP(&all, "all-namespaces", "A", false, "show the groups of all namespaces")
		},
		check: func(c *call) error {
			return cmp.Or(c.selectAllNamespaces(all, group), plainOnly(c))
		},
		run: func(ctx context.Context, c *call) error {
			quiet := *c.App // the connection's notices would be written over the screen
			quiet.Err, quiet.Flags.Timeout = io.Discard, cmp.Or(c.Flags.Timeout, top.RequestTimeout)
			conn, err := quiet.ConnectTo(c.Flags.Addresses)
			if err != nil {
				return err
			}
			defer func() { _ = conn.Close() }()
			o := top.Options{
				Namespace: cmp.Or(resource.NamespaceIn(group), c.Flags.Namespace), Group: group,
				In: c.In, Out: c.Out, Width: 120, Env: c.Env, Now: c.Now,
				Color: c.InColor(c.OutTerminal) && c.Env("TERM") != "dumb",
			}
			if c.OutTerminal {
				o.Width = c.Width()
			}
			if c.InTerminal && c.OutTerminal && c.Env("TERM") != "dumb" {
				return top.Run(ctx, conn, o)
			}
			return top.Print(ctx, conn, o)
		},
	}
}
