package cluster

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/sys/bubble"
	"github.com/asctl/as/test/tier"
)

func TestACallReturnsWhenItsEntryIsApplied(t *testing.T) {
	tier.Long(t)
	withWriter(t, func(t *testing.T, b *bench) {
		a := b.write("x")
		if a.came() {
			t.Fatal("it came before")
		}
		b.commit(b.proposed()[0])
		b.wantErr(a, nil)
		if b.machine.View().Node("x") == nil {
			t.Error("nothing was written")
		}
	})
}

func TestARefusalBesideAWriteLeavesWhenTheEntryIsApplied(t *testing.T) {
	tier.Long(t)
	withWriter(t, func(t *testing.T, b *bench) {
		first, second := b.write("a"), b.write("b") // both places in flight are taken
		x, no := b.write("x"), b.refuse()
		b.commit(b.proposed()[0])
		b.commit(b.proposed()[1])
		if x.came() || no.came() {
			t.Fatal("it came before")
		}
		b.commit(b.proposed()[2])
		b.wantErr(first, nil)
		b.wantErr(second, nil)
		b.wantErr(x, nil)
		b.wantErr(no, errRefused)
	})
}

func TestARefusalAloneLeavesAfterAVerification(t *testing.T) {
	tier.Long(t)
	withWriter(t, func(t *testing.T, b *bench) {
		b.holding = make(chan struct{})
		no := b.refuse()
		if no.came() {
			t.Fatal("it came before")
		}
		close(b.holding)
		b.wantErr(no, errRefused)
		if len(b.proposed()) != 0 {
			t.Error("an entry was proposed for it")
		}
	})
}

func TestARefusalThatCannotBeVerifiedIsNoRefusal(t *testing.T) {
	tier.Long(t)
	withWriter(t, func(t *testing.T, b *bench) {
		b.verify = raft.ErrNotLeader
		b.wantReason(b.refuse(), autoscaling.NoLeader)
	})
}

func TestARefusalThatRestsOnAnEntryInFlightWaitsForIt(t *testing.T) {
	tier.Long(t)
	withWriter(t, func(t *testing.T, b *bench) {
		b.write("x")
		no := b.do(context.Background(), func(tx *fsm.Tx) error {
			if tx.Node("x") == nil {
				t.Error("the newest state was not seen")
			}
			return errRefused
		})
		if no.came() {
			t.Fatal("it came before")
		}
		b.commit(b.proposed()[0])
		b.wantErr(no, errRefused)
	})
}

func TestARefusalThatRestsOnALostEntryIsNoRefusal(t *testing.T) {
	tier.Long(t)
	withWriter(t, func(t *testing.T, b *bench) {
		x, no := b.write("x"), b.refuse()
		b.fail(b.proposed()[0], raft.ErrLeadershipLost)
		b.wantReason(x, autoscaling.OutcomeUnknown)
		b.wantReason(no, autoscaling.NoLeader)
	})
}

func TestAFunctionThatPanicsFailsAlone(t *testing.T) {
	tier.Long(t)
	withWriter(t, func(t *testing.T, b *bench) {
		b.write("a")
		b.write("b")
		bad := b.do(context.Background(), func(tx *fsm.Tx) error {
			tx.PutNode(&autoscaling.Node{ID: "bad"})
			panic("oh")
		})
		good := b.write("good")
		b.commitAll()
		b.wantErr(good, nil)
		if !bad.came() || bad.err == nil || !strings.Contains(bad.err.Error(), "oh") {
			t.Errorf("result %v", bad.err)
		}
		if v := b.machine.View(); v.Node("bad") != nil || v.Node("good") == nil {
			t.Error("the state is wrong")
		}
	})
}

func TestASkippedEntryWroteNothingAndTheNextStartsFromWhatIsApplied(t *testing.T) {
	tier.Long(t)
	withWriter(t, func(t *testing.T, b *bench) {
		x, y := b.write("x"), b.write("y")
		f := b.proposed()
		f[0].response = fsm.Result{Skipped: true} // another leader's entry came before it
		close(f[0].done)
		synctest.Wait()
		b.commit(f[1]) // rests on it, so the machine skips it
		b.wantReason(x, autoscaling.NoLeader)
		b.wantReason(y, autoscaling.NoLeader)
		z := b.write("z")
		b.commit(b.proposed()[2])
		b.wantErr(z, nil)
		if v := b.machine.View(); v.Node("x") != nil || v.Node("y") != nil || v.Node("z") == nil {
			t.Error("the state is wrong")
		}
	})
}

func TestAFailedEntryWroteNothingOrHasAnUnknownOutcome(t *testing.T) {
	tier.Long(t)
	withWriter(t, func(t *testing.T, b *bench) {
		for err, want := range map[error]autoscaling.Reason{
			raft.ErrNotLeader:                    autoscaling.NoLeader, // the entry was not taken
			raft.ErrLeadershipTransferInProgress: autoscaling.NoLeader,
			raft.ErrLeadershipLost:               autoscaling.OutcomeUnknown, // it was not confirmed
			raft.ErrRaftShutdown:                 autoscaling.OutcomeUnknown,
			errors.New("disk"):                   autoscaling.OutcomeUnknown,
		} {
			x := b.write("x")
			log := b.proposed()
			b.fail(log[len(log)-1], err)
			b.wantReason(x, want)
		}
	})
}

func TestTwoEntriesAreInFlightWhatComesThenIsOne(t *testing.T) {
	tier.Long(t)
	withWriter(t, func(t *testing.T, b *bench) {
		var all []*answer
		for i := range 10 {
			all = append(all, b.write(fmt.Sprint(i)))
		}
		if n := len(b.proposed()); n != 2 {
			t.Fatalf("%d entries", n)
		}
		b.commit(b.proposed()[0])
		if n := len(b.proposed()); n != 3 {
			t.Fatalf("%d entries", n)
		}
		b.commitAll()
		for _, a := range all {
			b.wantErr(a, nil)
		}
	})
}

func TestAnEntryHasRoomFor512Functions(t *testing.T) {
	tier.Long(t)
	withWriter(t, func(t *testing.T, b *bench) {
		b.write("a")
		b.write("b")
		for i := range maxCalls + 1 {
			b.write(fmt.Sprint(i))
		}
		b.commit(b.proposed()[0])
		b.commit(b.proposed()[1])
		if n := len(b.proposed()); n != 4 {
			t.Fatalf("%d entries", n)
		}
	})
}

// Later functions would change the state that is about to be replaced.
func TestAnEntryThatReplacesTheStateTakesNoMoreFunctions(t *testing.T) {
	tier.Long(t)
	withWriter(t, func(t *testing.T, b *bench) {
		b.write("a")
		b.write("b")
		b.do(context.Background(), func(tx *fsm.Tx) error { tx.ReplaceState(); return nil })
		b.write("c")
		b.commit(b.proposed()[0])
		b.commit(b.proposed()[1])
		b.commit(b.proposed()[2])
		if n := len(b.proposed()); n != 4 {
			t.Fatalf("%d entries", n)
		}
	})
}

func TestAFullEntryTakesNoMoreFunctions(t *testing.T) {
	tier.Long(t)
	withWriter(t, func(t *testing.T, b *bench) {
		b.write("a")
		b.write("b")
		for i := range 2 {
			b.do(context.Background(), func(tx *fsm.Tx) error {
				tx.PutRequest(&autoscaling.Request{ID: fmt.Sprint("big", i), Answer: make([]byte, fullEntry)})
				return nil
			})
		}
		b.commit(b.proposed()[0])
		b.commit(b.proposed()[1])
		if n := len(b.proposed()); n != 4 {
			t.Fatalf("%d entries", n)
		}
	})
}

func TestAChangeThatFitsNoEntryIsRefused(t *testing.T) {
	tier.Long(t)
	withWriter(t, func(t *testing.T, b *bench) {
		a := b.do(context.Background(), func(tx *fsm.Tx) error {
			tx.PutRequest(&autoscaling.Request{ID: "x", Answer: make([]byte, maxEntry+1)})
			return nil
		})
		b.wantReason(a, autoscaling.LimitExceeded)
		if len(b.proposed()) != 0 {
			t.Error("it was proposed")
		}
	})
}

// Otherwise, a request would wait for everything that another caller or the leader does.
func TestRequestsTakeTurnsWithBatchesAndBackgroundWork(t *testing.T) {
	tier.Long(t)
	withWriter(t, func(t *testing.T, b *bench) {
		b.write("a")
		b.write("b") // both places in flight are taken
		var ran []string
		note := func(id string) func(*fsm.Tx) error {
			return func(*fsm.Tx) error { ran = append(ran, id); return nil }
		}
		for in, name := range []string{requests: "request", batches: "batch", background: "work"} {
			for range 1 + 2*in {
				if err := b.writer.admit(line(in), &call{fn: note(name), done: make(chan error, 1)}); err != nil {
					t.Fatal(err)
				}
			}
		}
		b.commitAll()
		if len(ran) != 9 || !slices.Contains(ran[:4], "request") {
			t.Errorf("ran %v", ran)
		}
	})
}

func TestAnEntryTakesNoMoreFunctionsAfterAWhile(t *testing.T) {
	tier.Long(t)
	withWriter(t, func(t *testing.T, b *bench) {
		b.write("a")
		b.write("b")
		for _, id := range []string{"slow", "next"} {
			b.do(context.Background(), func(tx *fsm.Tx) error {
				time.Sleep(longestEntry)
				tx.PutNode(&autoscaling.Node{ID: id})
				return nil
			})
		}
		b.commit(b.proposed()[0])
		b.commit(b.proposed()[1])
		time.Sleep(2 * longestEntry)
		if n := len(b.proposed()); n != 4 {
			t.Fatalf("%d entries", n)
		}
	})
}

func TestWhatDoesNotFitInTheQueueIsRefused(t *testing.T) {
	tier.Long(t)
	withWriter(t, func(t *testing.T, b *bench) {
		b.write("a")
		b.write("b")
		for range maxQueue {
			if err := b.writer.admit(requests, &call{fn: func(*fsm.Tx) error { return nil }, done: make(chan error, 1)}); err != nil {
				t.Fatal(err)
			}
		}
		a := b.write("x")
		b.wantReason(a, autoscaling.LimitExceeded)
		if e := new(autoscaling.Error); !errors.As(a.err, &e) || e.RetryAfter <= 0 {
			t.Error("it does not say when to come again")
		}
	})
}

func TestAnOperationWhoseCallerGivesUpInTheQueueIsNotRun(t *testing.T) {
	tier.Long(t)
	withWriter(t, func(t *testing.T, b *bench) {
		b.write("a")
		b.write("b")
		ctx, cancel := context.WithCancel(context.Background())
		ran := false
		a := b.do(ctx, func(*fsm.Tx) error { ran = true; return nil })
		cancel()
		b.wantErr(a, context.Canceled)
		b.commitAll()
		if ran {
			t.Error("it ran")
		}
	})
}

func TestACallerThatGivesUpLaterGetsAnUnknownOutcome(t *testing.T) {
	tier.Long(t)
	withWriter(t, func(t *testing.T, b *bench) {
		ctx, cancel := context.WithCancel(context.Background())
		a := b.do(ctx, func(tx *fsm.Tx) error { tx.PutNode(&autoscaling.Node{ID: "x"}); return nil })
		cancel()
		b.wantReason(a, autoscaling.OutcomeUnknown)
	})
}

func TestAClosedWriterRefusesWhatWaitsAndWhatComes(t *testing.T) {
	tier.Long(t)
	withWriter(t, func(t *testing.T, b *bench) {
		b.write("a")
		b.write("b")
		waiting := b.write("x")
		b.writer.queue.close()
		b.wantReason(waiting, autoscaling.NoLeader)
		b.wantReason(b.write("y"), autoscaling.NoLeader)
	})
}

func TestAStoppedWriterAnswersWhatItProposedAndKeepsTheRest(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		b := newBench(t)
		x, y := b.write("x"), b.write("y")
		held := b.write("held")
		stopped := make(chan struct{})
		go func() {
			b.stop <- struct{}{} // like a close, for this run only
			close(stopped)
		}()
		b.commit(b.proposed()[0])
		b.commit(b.proposed()[1])
		<-stopped
		b.wantErr(x, nil)
		b.wantErr(y, nil)
		if held.came() {
			t.Fatal("an operation in the queue returned")
		}
		go b.writer.run(b.stop)
		b.commit(b.proposed()[2])
		b.wantErr(held, nil)
	})
}

func TestFunctionsOfABatchShareAnEntryAndFailAlone(t *testing.T) {
	tier.Long(t)
	withWriter(t, func(t *testing.T, b *bench) {
		b.write("a")
		b.write("b") // both places in flight are taken
		var ran []string
		put := func(id string, err error) func(*fsm.Tx) error {
			return func(tx *fsm.Tx) error {
				ran = append(ran, id)
				tx.PutNode(&autoscaling.Node{ID: id})
				return err
			}
		}
		var errs []error
		done := make(chan struct{})
		go func() {
			defer close(done)
			errs = b.writer.doEach(context.Background(), []func(*fsm.Tx) error{
				put("x", nil), put("y", errRefused), func(*fsm.Tx) error { panic("z") }, put("v", nil),
			})
		}()
		b.commitAll()
		<-done
		if len(b.proposed()) != 3 {
			t.Errorf("%d entries", len(b.proposed()))
		}
		if errs[0] != nil || !errors.Is(errs[1], errRefused) || errs[2] == nil || errs[3] != nil {
			t.Errorf("errors %v", errs)
		}
		if v := b.machine.View(); v.Node("x") == nil || v.Node("y") != nil || v.Node("v") == nil {
			t.Error("a function did not succeed or fail alone")
		}
		if strings.Join(ran, "") != "xyv" {
			t.Errorf("ran %v", ran)
		}
	})
}

func TestABatchWithoutACallerEndsBeforeItReturns(t *testing.T) {
	tier.Long(t)
	withWriter(t, func(t *testing.T, b *bench) {
		b.write("a")
		b.write("b")
		ctx, cancel := context.WithCancel(context.Background())
		cancel()
		never := func(*fsm.Tx) error { t.Error("a function ran after its caller gave up"); return nil }
		for _, err := range b.writer.doEach(ctx, []func(*fsm.Tx) error{never, never}) {
			if !errors.Is(err, context.Canceled) {
				t.Errorf("error %v", err)
			}
		}
	})
}

func TestBatchesLeaveRoomForSingleChanges(t *testing.T) {
	tier.Long(t)
	withWriter(t, func(t *testing.T, b *bench) {
		b.write("a")
		b.write("b") // both places in flight are taken
		nothing := slices.Repeat([]func(*fsm.Tx) error{func(*fsm.Tx) error { return nil }}, 1000)
		var batches sync.WaitGroup
		for range maxQueue/len(nothing) + 1 {
			batches.Go(func() {
				for _, err := range b.writer.doEach(context.Background(), nothing) {
					if err != nil {
						t.Error(err)
						return
					}
				}
			})
		}
		synctest.Wait()
		single := b.write("x")
		b.commitAll()
		batches.Wait()
		b.wantErr(single, nil)
	})
}

func TestFollowersAreToldOnceThatAnEntryIsCommitted(t *testing.T) {
	tier.Long(t)
	withWriter(t, func(t *testing.T, b *bench) {
		time.Sleep(quietAfter)
		synctest.Wait()
		before := b.told.Load()
		for _, id := range []string{"a", "b", "c"} { // a burst
			b.write(id)
			b.commitAll()
			time.Sleep(quietAfter / 2)
		}
		synctest.Wait()
		if b.told.Load() != before {
			t.Error("they are told during the burst")
		}
		time.Sleep(time.Minute)
		synctest.Wait()
		if b.told.Load() != before+1 {
			t.Errorf("they are told %d times after the burst", b.told.Load()-before)
		}
	})
}

func TestFollowersAreToldAgainAfterALateCommit(t *testing.T) {
	tier.Long(t)
	withWriter(t, func(t *testing.T, b *bench) {
		for entries := 1; entries <= maxInFlight; entries++ {
			time.Sleep(time.Minute)
			synctest.Wait()
			before := b.told.Load()
			for n := range entries {
				b.write(strconv.Itoa(n))
			}
			time.Sleep(quietAfter * 3 / 2)
			synctest.Wait()
			if told := b.told.Load() - before; told != 1 {
				t.Errorf("%d in flight: they are told %d times before the commit", entries, told)
			}
			b.commitAll()
			time.Sleep(time.Minute)
			synctest.Wait()
			if told := b.told.Load() - before; told != 2 {
				t.Errorf("%d in flight: they are told %d times in all", entries, told)
			}
		}
	})
}
