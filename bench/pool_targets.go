package main

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"strings"

	"github.com/asctl/as/test/cluster/nodes"
)

const poolTargetsGoal = "POOL-TARGETS"

// measurePoolTargets measures the CPU time for a request in a small and in a large pool, beside --before. The choice
// of a target is the part that can grow with the pool. It runs only if it is named.
func measurePoolTargets(ctx context.Context, o options, dir string, r *report) error {
	if !o.only[poolTargetsGoal] {
		return nil
	}
	if o.before == "" {
		return errors.New(poolTargetsGoal + " needs --before, an earlier asserver")
	}
	for _, targets := range []int32{2, 200} {
		if err := comparePools(ctx, o, filepath.Join(dir, fmt.Sprint(targets)), targets, r); err != nil {
			return err
		}
	}
	return nil
}

func comparePools(ctx context.Context, o options, dir string, targets int32, r *report) error {
	var sides []*series
	for n, binary := range []string{o.asserver, o.before} {
		providers := strings.Replace(nodes.DefaultProviders, "127.77.", fmt.Sprintf("127.%d.", 67+n), 1)
		pool, err := startPool(ctx, binary, filepath.Join(dir, fmt.Sprint(n)), providers, targets)
		if err != nil {
			return err
		}
		defer pool.stop()
		if err := retryFor(ctx, func() error { return pool.load.do(ctx, 0, 0) }); err != nil {
			return err
		}
		sides = append(sides, pool.load)
	}
	if err := alternate(ctx, o, poolClients, sides...); err != nil {
		return err
	}
	what := fmt.Sprintf("CPU time for a request with %d targets, beside the earlier server (at most 1.10)", targets)
	r.add(row{Goal: poolTargetsGoal, What: what, Unit: "µs", OurRuns: sides[0].cpu, Peers: sides[1].cpu})
	return nil
}
