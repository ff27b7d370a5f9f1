package app

import (
	"context"
	"slices"
	"time"

	"github.com/asctl/as/cmd/asctl/client"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// While an apply of a Compose project waits for its services, it checks their groups in rounds, with a pause in between. A full
// pause would delay each level of depends_on. So while every awaited group still lacks instances, asctl reads the instance
// counts of one group during the pause, and ends the pause as soon as that group has its desired capacity.

const (
	// checkPause is the time between two checks of several groups, each of which takes several calls.
	checkPause = 2 * PollInterval
	// The counts are read at intervals of a fiftieth of the wait so far, so that a long wait makes few reads.
	capacityPauseShare = 50
	minCapacityPause   = 25 * time.Millisecond
	// capacityTimeout ends those reads in an outage, for which the checks have their own rules.
	capacityTimeout = time.Second
)

// PauseChecks sleeps until the next round of checks. It watches the counts of groups[0]. If any group has its instances, the
// pause is not shortened: the relays, which forward connections to service names, need it to learn a newly opened port.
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
		if hasCapacity(g) { // already at the first read: the server may call such a group short for long, so do not hurry
			break
		}
		if err := client.Sleep(ctx, min(step, time.Until(end))); err != nil {
			return err
		}
	}
	return client.Sleep(ctx, time.Until(end))
}
