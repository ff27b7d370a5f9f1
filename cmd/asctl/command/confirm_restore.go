package command

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/asctl/as/cmd/asctl/app"
	"github.com/asctl/as/cmd/asctl/output"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

func confirmRestoreVerb() verb {
	var adopt, abandon bool
	return verb{
		name: "confirm-restore", short: "Decide about the machines after a restore or recovery, and end its hold",
		long: `With --adopt, the machines of the restored state belong to the cluster again. Those that run go on without a restart,
and those that are gone are replaced. Machines that the state does not know serve until their groups do, and are then left
alone; after "snapshot restore --take-over", they become instances. --dry-run compares the state with what runs.

With --abandon, all machines are left alone. The instances of the state end, and the groups launch new ones. Rented machines
are printed with their price, and "asctl doctor" names each machine until it is gone. This is the only way for the state of
another cluster that was not taken over.

Schedules and deadlines go on as if no time had passed since the snapshot.`,
		examples: []string{"cluster confirm-restore --adopt", "cluster confirm-restore --abandon"},
		method:   "ConfirmRestore",
		setup: func(c *call) {
			c.command.Flags().BoolVar(&adopt, "adopt", false, "take over the machines of the restored state")
			c.command.Flags().BoolVar(&abandon, "abandon", false, "leave all machines alone and launch new ones")
		},
		check: func(c *call) error {
			if adopt == abandon {
				return app.Usagef("say what becomes of the machines: --adopt or --abandon")
			}
			request := c.request.(*pb.ConfirmRestoreRequest)
			request.Machines = pb.ConfirmRestoreRequest_ABANDON
			if adopt {
				request.Machines = pb.ConfirmRestoreRequest_ADOPT
			}
			return nil
		},
		show: func(_ context.Context, c *call, m proto.Message) error {
			if c.AsDocument() {
				return c.Printer().One(m, nil)
			}
			text := "the restore is confirmed: the groups are managed again"
			if c.Flags.DryRun {
				text = "the restore can be confirmed"
			}
			if _, err := fmt.Fprintln(c.Out, text); err != nil {
				return err
			}
			return showComparisons(c, m.(*pb.ClusterStatus))
		},
	}
}

// showComparisons tells how a held state differs from what runs. It is a note: the output of these commands is fixed.
func showComparisons(c *call, status *pb.ClusterStatus) error {
	for _, warning := range status.GetWarnings() {
		c.Note("warning: %s", warning)
	}
	if len(status.GetComparisons()) == 0 {
		return nil
	}
	rows := [][]string{{"GROUP", "FOUND", "GONE", "UNCHECKED", "UNKNOWN", "WITH --adopt"}}
	for _, g := range status.GetComparisons() {
		name := strings.Replace(strings.TrimPrefix(g.GetGroup(), "namespaces/"), "/groups/", "/", 1)
		rows = append(rows, []string{
			cmp.Or(name, "(none)"), fmt.Sprint(g.GetFound()), fmt.Sprint(g.GetGone()), fmt.Sprint(g.GetUnchecked()),
			fmt.Sprint(g.GetUnknown()), g.GetOutcome(),
		})
	}
	return output.WriteTable(c.Err, rows, output.Style{})
}
