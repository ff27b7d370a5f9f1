package fsm

import (
	"reflect"
	"sync"
	"testing"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/test/tier"
)

func TestOnlyOldEventsArePacked(t *testing.T) {
	tier.Long(t)
	l := newLeader(t)
	const all = (freshChunks + 3) * eventsPerChunk
	emit := func(tx *Tx, n int) {
		tx.Emit(autoscaling.Event{Type: autoscaling.EventGroupUpdated, Activity: autoscaling.ActivityID(n), Details: autoscaling.NewDetails("n", "1")})
	}
	for n := 0; n < all; n += 100 {
		l.do(func(tx *Tx) {
			for i := range min(100, all-n) {
				emit(tx, n+i)
			}
		})
	}
	log := &l.m.View().st.events
	for i, c := range log.chunks {
		if packed := c.fresh == nil; packed != (i < len(log.chunks)-freshChunks) {
			t.Errorf("chunk %d of %d: packed %v", i, len(log.chunks), packed)
		}
	}
	n := 0
	for e := range l.m.View().Events(0) {
		want := autoscaling.Event{
			Index: uint64(n + 1), Time: e.Time, Type: autoscaling.EventGroupUpdated, Activity: autoscaling.ActivityID(n), Details: autoscaling.NewDetails("n", "1"),
		}
		if !reflect.DeepEqual(*e, want) {
			t.Fatalf("%+v, want %+v", e, want)
		}
		n++
	}
	if n != all {
		t.Errorf("%d events, want %d", n, all)
	}
	oldest, newest := log.get(1), log.get(all)
	if oldest.record != nil || newest.past != "" {
		t.Error("the newest event is not as it was emitted, or the oldest is")
	}
}

// The writer may still emit events when another leader's entry is applied, and readers have older states.
func TestDroppedBatchLeavesTheEventsOfOthersAlone(t *testing.T) {
	tier.Long(t)
	emit := func(name string, count int) func(tx *Tx) {
		return func(tx *Tx) {
			for range count {
				tx.Emit(autoscaling.Event{Subject: name})
			}
		}
	}
	l := newLeader(t)
	l.do(emit("first", eventsPerChunk-2))
	old := l.m.View()
	rival := &leader{t: t, m: replay(t, l.log), now: l.now}
	rival.do(emit("rival", 4))

	b := l.m.Begin(1, l.now, &l.ids)
	var writer sync.WaitGroup
	writer.Go(func() {
		for range 100 {
			_ = b.Run(func(tx *Tx) error { emit("dropped", 1)(tx); return nil })
			_ = b.Run(func(tx *Tx) error { emit("undone", 3)(tx); return errFailing })
		}
	})
	applyEntry(t, l.m, rival.log[0])
	for e := range old.Events(0) {
		if e.Subject != "first" {
			t.Errorf("an old state has event %d of %s", e.Index, e.Subject)
		}
	}
	writer.Wait()
	if _, err := b.Seal(); err != ErrDropped {
		t.Error(err)
	}
	for e := range l.m.View().Events(eventsPerChunk - 2) {
		if e.Subject != "rival" {
			t.Errorf("event %d is of %s", e.Index, e.Subject)
		}
	}
	if last := l.m.View().LastEvent(); last != eventsPerChunk+2 {
		t.Errorf("the last event is %d", last)
	}
}
