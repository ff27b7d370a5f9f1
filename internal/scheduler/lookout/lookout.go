// Package lookout checks for findings on the leader, and passes them to package alerting. It remembers nothing that the
// next leader needs.
package lookout

import (
	"context"
	"fmt"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/explain/alerting"
	"github.com/asctl/as/internal/fsm"
)

const (
	// Interval is the pause between two checks, unless they are slow.
	Interval    = 10 * time.Second
	maxInterval = time.Minute
	// pauseFactor is how many times as long as a check the pause after it is: checks take 0.5 % of a core.
	pauseFactor = 200
)

// Node is the leader.
type Node interface {
	View() fsm.View
	Do(context.Context, func(*fsm.Tx) error) error
	Now() autoscaling.Time
}

// Lookout runs for one term of leadership.
type Lookout struct {
	Node     Node
	Findings alerting.Source
	Logger   hclog.Logger
}

// Run checks until ctx ends.
func (l Lookout) Run(ctx context.Context) {
	began := time.Now()
	var previous time.Duration
	for {
		cost, err := l.check(ctx, time.Since(began))
		if err != nil && ctx.Err() == nil {
			l.Logger.Warn("alerts are delayed until the next check", "error", err)
		}
		select {
		case <-ctx.Done():
			return
		case <-time.After(PauseAfter(min(cost, previous))): // one slow check may have been a stall
		}
		previous = cost
	}
}

// PauseAfter returns the pause after checks that take so long.
func PauseAfter(cost time.Duration) time.Duration {
	return min(max(pauseFactor*cost, Interval), maxInterval)
}

// check looks for the findings of each scope that has a target, and writes what follows from them. It returns the time
// that it took without the writes.
func (l Lookout) check(ctx context.Context, inOffice time.Duration) (cost time.Duration, err error) {
	defer func() {
		if cause := recover(); cause != nil { // a bug in a finding fails `asctl doctor`, and must not end the leader
			err = fmt.Errorf("look for findings: panic: %v", cause)
		}
	}()
	start := time.Now()
	writes := l.Plan(inOffice)
	cost = time.Since(start)
	for _, write := range writes { // one for each target, which bounds the size of an entry
		if err := l.Node.Do(ctx, func(tx *fsm.Tx) error { write(tx); return nil }); err != nil {
			return cost, fmt.Errorf("record alerts: %w", err)
		}
	}
	return cost, nil
}

// Plan returns the writes of one check by a node that has led for so long. Without a target that wants findings, it
// looks for none.
func (l Lookout) Plan(inOffice time.Duration) (writes []func(*fsm.Tx)) {
	v := l.Node.View()
	now := l.Node.Now()
	if v.Hold() != nil {
		return nil
	}
	if len(alerting.UnusedLedgers(v.Reader)) > 0 {
		writes = append(writes, deleteUnusedLedgers)
	}
	checks := map[string]alerting.Check{} // by scope
	for t := range v.NotificationTargets("") {
		if !alerting.Listens(t) {
			continue
		}
		scope := alerting.ScopeOf(t)
		c, exists := checks[scope]
		if !exists {
			c = alerting.NewCheck(v.Reader, scope, l.Findings(v, scope, now), now, now.Add(-inOffice))
			checks[scope] = c
		}
		if alerting.Decide(v.Reader, t.UID, c).Ledger != nil {
			writes = append(writes, func(tx *fsm.Tx) { alerting.Apply(tx, t.UID, c) })
		}
	}
	return writes
}

func deleteUnusedLedgers(tx *fsm.Tx) {
	for _, target := range alerting.UnusedLedgers(tx.Reader) {
		tx.DeleteAlertLedger(target)
	}
}
