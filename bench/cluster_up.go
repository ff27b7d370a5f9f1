package main

import (
	"context"
	"time"

	"github.com/asctl/as/test/rig"
)

const clusterUpGoal = "CLUSTER-UP"

// measureClusterUp measures "asctl cluster up" on three hosts that have Docker, beside one. The ratio should be at most
// 1.5. It runs only if it is named, because it needs root and the programs of a rig.
func measureClusterUp(ctx context.Context, o options, _ string, r *report) error {
	if !o.only[clusterUpGoal] {
		return nil
	}
	x := row{Goal: clusterUpGoal, What: "cluster up on three hosts, beside one", Unit: "ms"}
	for range o.repeat {
		one, err := timeClusterUp(ctx, o, 1)
		if err != nil {
			return err
		}
		three, err := timeClusterUp(ctx, o, 1, 2, 3)
		if err != nil {
			return err
		}
		x.OurRuns, x.Peers = append(x.OurRuns, milliseconds(three)), append(x.Peers, milliseconds(one))
	}
	r.add(x)
	return nil
}

// timeClusterUp sets up new hosts with the asctl beside asserver.
func timeClusterUp(ctx context.Context, o options, numbers ...int) (time.Duration, error) {
	network, err := rig.Start(ctx, o.rigBinaries())
	if err != nil {
		return 0, err
	}
	defer network.Close()
	hosts, err := network.BootHosts(ctx, numbers...)
	if err != nil {
		return 0, err
	}
	start := time.Now()
	_, err = network.You.Run(ctx, rig.ClusterUp+rig.Logins(hosts...))
	return time.Since(start), err
}
