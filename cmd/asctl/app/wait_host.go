package app

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/asctl/as/cmd/asctl/client"
	"github.com/asctl/as/cmd/asctl/resource"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// WaitForDrain waits until a host that is being drained has no instances, and returns it. Meanwhile it reports how many
// are left, and why instances stay. It does not wait beyond the deadline of the drain.
// For a host that is being removed, it waits until the record is gone, and before a reboot until all that can move has.
func (a *App) WaitForDrain(ctx context.Context, h *pb.Host) (*pb.Host, error) {
	conn, err := a.Connect()
	if err != nil {
		return nil, err
	}
	patience := cmp.Or(a.Flags.Timeout, waitPatience)
	waiting, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	name, reported := resource.ShortName(h.Name), ""
	removes, removed := h.Drain.GetRemove(), &pb.Host{Name: h.Name}
	for !isDrained(h) || removes {
		if h.Drain == nil {
			return nil, fmt.Errorf("the drain of host %s was cancelled", name)
		}
		count := fmt.Sprintf("host %s: %d instances left", name, h.Allocated.GetInstances())
		left := strings.Join(append([]string{count}, h.Drain.Blockers...), "\n  ")
		if left != reported {
			a.Note("%s", left)
			reported = left
		}
		if slices.ContainsFunc(h.Conditions, func(c *pb.Condition) bool { return c.Type == "DRAIN_BLOCKED" }) {
			return nil, Exit{ExitTimedOut, fmt.Errorf(
				"the drain of host %s is blocked; it goes on: asctl host describe %s", name, name)}
		}
		if err := client.Sleep(waiting, PollInterval); err == nil {
			h, err = pb.NewHostServiceClient(conn).GetHost(waiting, &pb.GetHostRequest{Name: h.Name})
			if removes && client.Reason(err) == "NOT_FOUND" {
				return removed, nil
			}
			if err != nil && waiting.Err() == nil {
				return nil, err
			}
		}
		switch {
		case ctx.Err() != nil:
			return nil, Exit{ExitInterrupted, fmt.Errorf(
				"detached; the drain of host %s goes on: asctl host describe %s", name, name)}
		case waiting.Err() != nil:
			return nil, Exit{ExitTimedOut, fmt.Errorf(
				"host %s is not empty after %s; its drain goes on: asctl host describe %s", name, patience, name)}
		}
	}
	return h, nil
}

func isDrained(h *pb.Host) bool {
	if h.Drain.GetForReboot() {
		return h.Drain.ReadyForReboot
	}
	return h.Allocated.GetInstances() == 0 && len(h.Drain.GetBlockers()) == 0
}
