package app

import (
	"context"
	"slices"
	"time"

	"github.com/asctl/as/cmd/asctl/client"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

const (
	// checkPause is the time between two checks of several groups, each of which takes several calls.
	checkPause = 2 * PollInterval
	// The time between two reads of one group's counts is a fiftieth of the wait so far, so a long wait makes few.
	capacityPauseShare = 50
	minCapacityPause   = 25 * time.Millisecond
	// capacityTimeout ends those reads in an outage, for which the checks have their own rules.
	capacityTimeout = time.Second
)

// PauseChecks returns when the groups are to be checked again. If they all lack instances, that is as soon as the first
// has got them. Any other wait keeps its full pause, in which the relays get a port that has just opened.
func (a *App) PauseChecks(ctx context.Context, groups []*Readiness) error {
	hasInstances := func(r *Readiness) bool { return !r.last.holds("SHORT") }
	if len(groups) == 0 || slices.ContainsFunc(groups, hasInstances) {
		return client.Sleep(ctx, checkPause)
	}
	first := groups[0]
	return pauseUntilCapacity(ctx, pb.NewGroupServiceClient(a.conn), first.group, a.Now().Sub(first.start))
}

// pauseUntilCapacity returns after checkPause, or when it sees the group reach its desired capacity.
func pauseUntilCapacity(ctx context.Context, groups pb.GroupServiceClient, name string, waited time.Duration) error {
	step := max(waited/capacityPauseShare, minCapacityPause)
	if step >= checkPause {
		return client.Sleep(ctx, checkPause)
	}
	end := time.Now().Add(checkPause)
	reading, cancel := context.WithTimeout(ctx, capacityTimeout)
	defer cancel()
	for wasShort := false; time.Now().Before(end); wasShort = true {
		g, err := groups.GetGroup(reading, &pb.GetGroupRequest{Name: name})
		if err != nil { // the next check reports it
			break
		}
		if hasCapacity(g) && wasShort {
			return nil
		}
		if hasCapacity(g) { // the server may doubt its counts for long
			break
		}
		if err := client.Sleep(ctx, min(step, time.Until(end))); err != nil {
			return err
		}
	}
	return client.Sleep(ctx, time.Until(end))
}
