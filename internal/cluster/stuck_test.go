package cluster_test

import (
	"context"
	"errors"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/cluster"
	"github.com/asctl/as/internal/cluster/clustertest"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/sys/bubble"
	"github.com/asctl/as/test/tier"
)

// blocking returns a function that writes, and then blocks until ctx ends.
func blocking(ctx context.Context) func(*fsm.Tx) error {
	return func(tx *fsm.Tx) error {
		tx.PutNode(&autoscaling.Node{ID: "stuck", Version: "before"})
		<-ctx.Done()
		tx.Emit(autoscaling.Event{Type: autoscaling.EventLeaderElected, Subject: "stuck"})
		return put("stuck", "after")(tx)
	}
}

func TestAnotherNodeLeadsWithinAMinuteOfAStuckOperation(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		var log strings.Builder
		var logging sync.Mutex
		c := clustertest.New(t, clustertest.Options{Configure: func(cfg *cluster.Config) {
			cfg.Logger = hclog.New(&hclog.LoggerOptions{Output: &log, Mutex: &logging})
		}})
		old, start := c.Leader(), time.Now()
		blocked, release := context.WithCancel(t.Context())
		defer release()
		errs := old.DoEach(t.Context(), []func(*fsm.Tx) error{put("a", "1"), blocking(blocked), put("b", "1")})
		if refusal := new(autoscaling.Error); errs[1] == nil || errors.As(errs[1], &refusal) {
			t.Errorf("the stuck operation's error is not internal, so clients may retry it: %v", errs[1])
		}
		wantNotReady(t, old, "has abandoned")
		logging.Lock()
		if !strings.Contains(log.String(), "stuck_test.go") {
			t.Errorf("the log lacks the stack:\n%s", log.String())
		}
		logging.Unlock()

		time.Sleep(40*time.Second - time.Since(start))
		if c.Leader() == old {
			t.Fatal("the node still leads")
		}
		release()
		c.Write(put("c", "1"))
		c.Eventually("the node is ready again", func() bool { ready, _ := old.Ready(); return ready })
		c.WaitApplied()
		c.EnsureSame()
		for n, id := range []string{"a", "stuck", "b"} {
			if written := version(old.View(), id) != ""; written != (errs[n] == nil) {
				t.Errorf("%s is written: %t, and its error is %v", id, written, errs[n])
			}
		}
	})
}

func TestWritesGoOnAfterAnOperationWasStuckOnEveryNode(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		c := clustertest.New(t, clustertest.Options{})
		for range c.Members {
			leader := c.Leader()
			impatient, cancel := context.WithTimeout(t.Context(), time.Second)
			if err := leader.Do(impatient, blocking(t.Context())); err == nil {
				t.Fatal("the operation has succeeded")
			}
			cancel()
			time.Sleep(10 * time.Second)
		}
		for _, m := range c.Members {
			wantNotReady(t, m, "has abandoned")
		}
		c.Write(put("x", "1"))
	})
}

func TestANodeStopsWhileItsWriterIsStuck(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		c := clustertest.New(t, clustertest.Options{Nodes: 1})
		m := c.Leader()
		go func() { _ = m.Do(t.Context(), blocking(t.Context())) }()
		time.Sleep(20 * time.Second)
		c.Shutdown(m)
	})
}

func TestALoneNodeWritesOnUntilTooManyOperationsAreStuck(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		c := clustertest.New(t, clustertest.Options{Nodes: 1})
		m := c.Leader()
		for range 4 {
			c.Write(put("x", "1"))
			_ = m.Do(t.Context(), blocking(t.Context()))
		}
		if err := c.Wait(m); err == nil || !strings.Contains(err.Error(), "4 operations") {
			t.Errorf("the node has ended with %v", err)
		}
	})
}

func TestSlowOperationsAndALongRestoreAreNotStuck(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		m := clustertest.New(t, clustertest.Options{Nodes: 1}).Leader()
		slow := func(*fsm.Tx) error { time.Sleep(29 * time.Second); return nil }
		err := m.ReplaceState(t.Context(), func(v fsm.View, _ autoscaling.Time, _ fsm.IDs) (fsm.View, func(*fsm.Tx) error, error) {
			time.Sleep(time.Minute)
			return v, slow, nil
		})
		if err = errors.Join(err, m.Do(t.Context(), slow), m.Do(t.Context(), slow)); err != nil {
			t.Error(err)
		}
	})
}

func TestLeadershipGoesToTheNodeThatLacksLeastAndStays(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		var lacks, short sync.Map
		c := clustertest.New(t, clustertest.Options{Configure: func(cfg *cluster.Config) {
			id := cfg.NodeID
			lacks.Store(id, []string{"a key that all lack"})
			short.Store(id, cluster.Resources{})
			cfg.Lacks = func() []string { v, _ := lacks.Load(id); return v.([]string) }
			cfg.Resources = func() cluster.Resources { v, _ := short.Load(id); return v.(cluster.Resources) }
		}})
		best := c.Followers()[0]
		short.Store(best.ID, cluster.Resources{Files: 1200, FilesFree: 3})
		for _, m := range []*clustertest.Member{c.Leader(), c.Followers()[1]} {
			lacks.Store(m.ID, []string{"a key that all lack", "another"})
		}
		time.Sleep(7 * time.Second)
		first, _ := c.Leader().Leader()
		time.Sleep(time.Minute)
		if later, _ := c.Leader().Leader(); first.ID != best.ID || later != first {
			t.Errorf("%+v and then %+v lead, want %s", first, later, best.ID)
		}
	})
}

// Without the state, a node would seem to lack less than a leader with the same keys.
func TestANodeTellsWhatItLacksOnlyWhenItHasCaughtUp(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		c := clustertest.New(t, clustertest.Options{})
		m := c.Followers()[0]
		c.Partition(m)
		c.Restart(m)
		time.Sleep(time.Second)
		if lacks := m.Pong().Lacks; lacks != nil {
			t.Errorf("it claims to lack %d things", *lacks)
		}
		c.Heal()
		c.Eventually("it tells what it lacks", func() bool { return m.Pong().Lacks != nil })
	})
}
