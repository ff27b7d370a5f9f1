package fsm

import (
	"bytes"
	"fmt"
	"testing"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/test/tier"
)

func TestOnlyTheNewestEventsAreKept(t *testing.T) {
	tier.Long(t)
	if testing.Short() {
		t.Skip("it needs many records")
	}
	l := newLeader(t)
	total := uint64(0)
	for total < MaxEvents+3*eventsPerChunk {
		l.do(func(tx *Tx) {
			for range 10_007 {
				tx.Emit(autoscaling.Event{Type: autoscaling.EventInstanceState})
				total++
			}
		})
	}
	for name, m := range map[string]*Machine{"leader": l.m, "follower": replay(t, l.log), "restored": restored(t, snapshotOf(t, l.m))} {
		v := m.View()
		kept, next := 0, v.FirstEvent()
		for e := range v.Events(0) {
			if e.Index != next {
				t.Fatalf("%s: event %d where %d should be", name, e.Index, next)
			}
			kept++
			next++
		}
		if kept != MaxEvents || v.LastEvent() != total || v.FirstEvent() != total-MaxEvents+1 {
			t.Errorf("%s: %d kept, from %d to %d of %d", name, kept, v.FirstEvent(), v.LastEvent(), total)
		}
		if chunks := len(v.st.events.chunks); chunks > MaxEvents/eventsPerChunk+10_007/eventsPerChunk+3 {
			t.Errorf("%s: %d chunks are held", name, chunks)
		}
		if broken := v.CheckInvariants(); broken != nil {
			t.Errorf("%s: %v", name, broken)
		}
	}
}

func TestEventsAfterAnIndex(t *testing.T) {
	tier.Long(t)
	l := newLeader(t)
	if l.m.View().FirstEvent() != 0 || l.m.View().LastEvent() != 0 {
		t.Error("there are events at the beginning")
	}
	l.do(func(tx *Tx) {
		for range 600 {
			tx.Emit(autoscaling.Event{})
		}
	})
	for after, want := range map[uint64]int{0: 600, 1: 599, 255: 345, 256: 344, 257: 343, 600: 0, 1000: 0} {
		got := 0
		for e := range l.m.View().Events(after) {
			if got == 0 && e.Index != after+1 {
				t.Errorf("after %d comes %d", after, e.Index)
			}
			got++
		}
		if got != want {
			t.Errorf("after %d come %d", after, got)
		}
	}
}

func TestOldestRequestsAreForgottenByEveryReplica(t *testing.T) {
	tier.Long(t)
	if testing.Short() {
		t.Skip("it fills a table to its limit")
	}
	l := newLeader(t)
	l.do(func(tx *Tx) {
		tx.PutRequest(&autoscaling.Request{Namespace: "default", ID: "of a quiet caller", Time: tx.Now(), Principal: "quiet"})
	})
	const over = 100
	for n := 0; n < autoscaling.MaxRequests+over; {
		l.do(func(tx *Tx) {
			for range 10_010 {
				tx.PutRequest(&autoscaling.Request{Namespace: "default", ID: fmt.Sprint(n), Time: tx.Now()})
				n++
			}
		})
	}
	follower := replay(t, l.log)
	if !bytes.Equal(snapshotOf(t, l.m), snapshotOf(t, follower)) {
		t.Error("leader and follower differ")
	}
	kept, last := 0, autoscaling.Time(0)
	for r := range follower.View().Requests() {
		if r.Time < last {
			t.Fatal("they are not in order of time")
		}
		last = r.Time
		kept++
	}
	if kept != autoscaling.MaxRequests || follower.View().Request("default", "0") != nil {
		t.Errorf("%d are kept", kept)
	}
	if follower.View().Request("default", "of a quiet caller") == nil {
		t.Error("a busy caller made the cluster forget the request of another one")
	}
}

func TestLongAnswersAreForgottenByEveryReplica(t *testing.T) {
	tier.Long(t)
	if testing.Short() {
		t.Skip("it fills a table to its limit")
	}
	l := newLeader(t)
	put := func(principal string, requests, answer int) {
		l.do(func(tx *Tx) {
			for n := range requests {
				id := fmt.Sprintf("%s-%d-%d", principal, answer, n)
				tx.PutRequest(&autoscaling.Request{Namespace: "default", ID: id, Time: tx.Now(), Principal: principal, Answer: make([]byte, answer)})
			}
		})
	}
	const most = autoscaling.MaxAnswers / autoscaling.MaxAnswer
	put("quiet", 1, 100)
	put("busy", 6400, 100)
	put("busy", most+10, autoscaling.MaxAnswer)
	for name, m := range map[string]*Machine{"leader": l.m, "follower": replay(t, l.log), "restored": restored(t, snapshotOf(t, l.m))} {
		v := m.View()
		if v.Request("default", "quiet-100-0") == nil || v.Request("default", fmt.Sprintf("busy-4096-%d", most+9)) == nil {
			t.Errorf("%s: the request of a quiet caller, or the newest one, is forgotten", name)
		}
		if kept := v.st.requests.len(); kept != most || v.Request("default", "busy-100-6399") != nil {
			t.Errorf("%s: %d requests are kept", name, kept)
		}
		if broken := v.CheckInvariants(); broken != nil {
			t.Errorf("%s: %v", name, broken)
		}
	}
}

func TestARequestIsNotForgottenForItself(t *testing.T) {
	tier.Long(t)
	b := NewMachine().Begin(1, 1_000, nil)
	err := b.Run(func(tx *Tx) error {
		answer := make([]byte, autoscaling.MaxAnswer)
		for n := range autoscaling.MaxAnswers / autoscaling.MaxAnswer {
			tx.PutRequest(&autoscaling.Request{ID: fmt.Sprint(n), Time: tx.Now(), Principal: "busy", Answer: answer})
		}
		// Time was set back, so the new request is the oldest.
		tx.PutRequest(&autoscaling.Request{ID: "new", Time: tx.Now() - 1, Principal: "quiet", Answer: answer})
		if tx.Request("", "new") == nil {
			t.Error("the new request is forgotten at once")
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
}
