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

// measurePoolTargets measures the CPU time for a request in a small and in a large pool and with many prefixes,
// beside --before. The choices of a target and of a route are what can grow. It runs only if it is named.
func measurePoolTargets(ctx context.Context, o options, dir string, r *report) error {
	if !o.only[poolTargetsGoal] {
		return nil
	}
	if o.before == "" {
		return errors.New(poolTargetsGoal + " needs --before, an earlier asserver")
	}
	for n, shape := range []poolShape{{targets: 2}, {targets: 200}, {targets: 2, prefixes: 50}} {
		if err := comparePools(ctx, o, filepath.Join(dir, fmt.Sprint(n)), shape, r); err != nil {
			return err
		}
	}
	return nil
}

// poolShape is what a pool has. The earlier server may know no prefixes, and gets their host in their place.
type poolShape struct {
	targets  int32
	prefixes int
}

func comparePools(ctx context.Context, o options, dir string, shape poolShape, r *report) error {
	var sides []*series
	prefixes := []int{shape.prefixes, 0}
	for n, binary := range []string{o.asserver, o.before} {
		providers := strings.Replace(nodes.DefaultProviders, "127.77.", fmt.Sprintf("127.%d.", 67+n), 1)
		pool, err := startPool(ctx, binary, filepath.Join(dir, fmt.Sprint(n)), providers, shape.targets)
		if err != nil {
			return err
		}
		defer pool.stop()
		if shape.prefixes > 0 {
			if err := pool.routeByName(ctx, prefixes[n]); err != nil {
				return err
			}
		}
		if err := retryFor(ctx, func() error { return pool.load.do(ctx, 0, 0) }); err != nil {
			return err
		}
		sides = append(sides, pool.load)
	}
	if err := alternate(ctx, o, poolClients, sides...); err != nil {
		return err
	}
	what := fmt.Sprintf("CPU time for a request with %d targets, beside the earlier server (at most 1.05)", shape.targets)
	if shape.prefixes > 0 {
		what = fmt.Sprintf("CPU time for a request with %d prefixes, beside the earlier server with one name (at most 1.05)",
			shape.prefixes)
	}
	r.add(row{Goal: poolTargetsGoal, What: what, Unit: "µs", OurRuns: sides[0].cpu, Peers: sides[1].cpu})
	return nil
}
