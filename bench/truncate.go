package main

import (
	"context"
	"fmt"
)

const (
	truncated  = 2_000_000 // records
	ofOneWrite = 6         // records of a SetDesiredCapacity: group, activity and events
)

// measureTruncation measures the time of one client's writes after two million
// records were added to the log and truncated by a snapshot, compared with the time before.
func measureTruncation(ctx context.Context, o options, dir string, r *report) error {
	t, err := openTestbed(ctx, o, dir)
	if err != nil {
		return err
	}
	defer t.close()
	s := &sides{ours: t.conns, ourPids: t.pids()}
	if err := s.createGroups(ctx); err != nil {
		return err
	}
	before, after := s.loadOurs(s.setDesired), s.loadOurs(s.setDesired)
	if err := alternate(ctx, o, 1, before); err != nil {
		return err
	}
	batches := o.size(truncated) / ofOneWrite / batchSize
	err = concurrently(batches, func(i int) error { return s.setManyDesired(ctx, i%batchClients, i/batchClients) })
	if err != nil {
		return err
	}
	write := func(i int) error { return s.setDesired(ctx, 0, i) }
	if _, _, err := untilSnapshot(ctx, t.leader, write); err != nil {
		return err
	}
	if err := alternate(ctx, o, 1, after); err != nil {
		return err
	}
	what := fmt.Sprintf("p50 of one client after truncating %d records, against before", o.size(truncated))
	r.add(row{Goal: "TRUNCATION", What: what, Unit: "ms", OurRuns: after.p50, Peers: before.p50})
	return nil
}
