package main

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
)

// comparison loads two clusters of ours in turn.
type comparison struct {
	goal, what   string
	ours, theirs options
}

// compared are the loads of a comparison.
var compared = []struct {
	what    string
	clients int
	call    func(*sides) call
}{
	{"SetDesiredCapacity", 1000, func(s *sides) call { return s.setDesired }},
	{"SetDesiredCapacity", 64, func(s *sides) call { return s.setDesired }},
	{"GetGroup", readClients, func(s *sides) call { return s.getGroup }},
}

// measureEarlier compares the server with an earlier version of it (--before).
func measureEarlier(ctx context.Context, o options, dir string, r *report) error {
	if o.before == "" {
		if len(o.only) > 0 {
			return errors.New("the flag --before must name the earlier server")
		}
		return nil
	}
	return comparison{goal: "BEFORE", what: "this version", ours: o, theirs: o.earlier()}.measure(ctx, dir, r)
}

// earlier returns the options that run the server of --before.
func (o options) earlier() options {
	o.asserver = o.before
	return o
}

func (c comparison) measure(ctx context.Context, dir string, r *report) error {
	ours, err := openPaused(ctx, c.ours, filepath.Join(dir, "ours"))
	if err != nil {
		return err
	}
	defer ours.close()
	theirs, err := openPaused(ctx, c.theirs, filepath.Join(dir, "theirs"))
	if err != nil {
		return err
	}
	defer theirs.close()
	for _, load := range compared {
		a, b := ours.loadOurs(load.call(ours)), theirs.loadOurs(load.call(theirs))
		if err := alternate(ctx, c.ours, load.clients, a, b); err != nil {
			return err
		}
		what := fmt.Sprintf("%s: %s, %d clients", c.what, load.what, load.clients)
		r.add(row{Goal: c.goal, What: what, Unit: "/s", OurRuns: a.perSecond, Peers: b.perSecond})
		r.add(row{Goal: c.goal, What: what + ": p99", Unit: "ms", OurRuns: a.p99, Peers: b.p99})
		r.add(row{Goal: c.goal, What: what + ": CPU of the three nodes for each", Unit: "µs", OurRuns: a.cpu, Peers: b.cpu})
	}
	return nil
}

// openPaused starts a cluster with a paused group for each client.
func openPaused(ctx context.Context, o options, dir string) (*sides, error) {
	t, err := openTestbed(ctx, o, dir)
	if err != nil {
		return nil, err
	}
	s := &sides{ours: t.conns, ourPids: t.pids(), closers: []func(){t.close}}
	if err := s.createGroups(ctx); err != nil {
		s.close()
		return nil, err
	}
	return s, nil
}
