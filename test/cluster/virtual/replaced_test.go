package virtual

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/cluster"
	"github.com/asctl/as/internal/cluster/clustertest"
	"github.com/asctl/as/internal/core/upkeep"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/test/tier"
)

func isReplaced(m *clustertest.Member) bool {
	return slices.ContainsFunc(m.Status().Conditions, func(c autoscaling.Condition) bool { return c.Type == cluster.ConditionReplaced })
}

func TestAClusterThatMeetsALaterIncarnationStopsActing(t *testing.T) {
	tier.Long(t)
	// Each case leaves a trace of the later incarnation, and returns what removes it again.
	for name, leave := range map[string]func(w *World, later providers.Fence) (remove func(), err error){
		"in a listing": func(w *World, later providers.Fence) (func(), error) {
			like := w.machines()[0]
			like.Instance, like.Incarnation = "i-00000000000000001", later.Incarnation
			_, err := w.Cloud.CreateOutside(like)
			return func() { _ = w.Cloud.Remove(w.t.Context(), later, "", like.Instance) }, err
		},
		"in the refusal of a list": func(w *World, later providers.Fence) (func(), error) {
			return func() {}, w.Lists.SetEntries(w.t.Context(), later, "db", w.Lists.Entries("db"))
		},
		"in the refusal of a call": func(w *World, later providers.Fence) (func(), error) {
			w.Refuse(func(c Call) error {
				if c.Op != Ensure {
					return nil
				}
				return providers.Fence{}.Check(later.Incarnation, 1)
			})
			w.SetDesired("web", 3)
			return func() { w.Refuse(nil) }, nil
		},
	} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, Options{Pace: 5, Lenient: true}, func(t *testing.T, w *World) {
				w.Group("web", 2, nil)
				w.Settle(time.Minute)
				c := w.Leader().View().Cluster()
				later := autoscaling.NextIncarnation(w.Leader().Now(), "later", c.Incarnation)
				remove, err := leave(w, providers.Fence{Cluster: string(c.ID), Incarnation: string(later), Epoch: 1})
				if err != nil {
					t.Fatal(err)
				}
				w.Within(2*time.Minute, "all nodes know", func() bool {
					return !slices.ContainsFunc(w.Members, func(m *clustertest.Member) bool { return !isReplaced(m) })
				})
				remove()
				w.KillMachine(w.Instances("web")[0].ID)
				effects := w.Books.Lines()
				w.Advance(30 * time.Second)
				w.Kill(w.Leader())
				w.Advance(30 * time.Second)
				for _, m := range w.Members {
					if m.Running() {
						w.Kill(m)
					}
				}
				w.RestartAll()
				w.Advance(30 * time.Second)
				if now := w.Books.Lines(); now != effects {
					t.Errorf("the replaced cluster has acted:\n%s", strings.TrimPrefix(now, effects))
				}
				err = w.Leader().Do(t.Context(), func(*fsm.Tx) error { return nil })
				if err == nil || !strings.Contains(err.Error(), "empty their data directories") {
					t.Errorf("a change: %v", err)
				}
			})
		})
	}
}

// A deposed leader can meet the incarnation of a restore in its own cluster before it has applied the restore.
func TestARestoreDoesNotReplaceItsOwnCluster(t *testing.T) {
	tier.Long(t)
	inWorld(t, Options{Lenient: true}, func(t *testing.T, w *World) {
		w.Group("web", 1, nil)
		w.Settle(time.Minute)
		deposed := w.Leader()
		w.Partition(deposed)
		w.Within(time.Minute, "another node leads", func() bool { return w.Leader() != deposed })
		w.replace(upkeep.Restore(deposed.View()))
		w.replace(upkeep.ConfirmRestore(true, upkeep.Listed{}))
		deposed.MeetIncarnation(w.Leader().View().Cluster().Incarnation)
		if !isReplaced(deposed) {
			t.Error("the deposed leader goes on")
		}
		w.Heal()
		w.Within(time.Minute, "no node counts as replaced", func() bool { return !slices.ContainsFunc(w.Members, isReplaced) })
		w.SetDesired("web", 2)
		w.Within(time.Minute, "the group grows", func() bool { return w.serves("web", 2) })
	})
}
