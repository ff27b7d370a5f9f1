package acme

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/scheduler/acme/renewal"
)

func (w *world) write(change func(*fsm.Tx)) {
	w.Do(w.t.Context(), func(tx *fsm.Tx) error { change(tx); return nil })
}

// setNamesOf gives the one group of another namespace these names.
func (w *world) setNamesOf(namespace string, names ...string) {
	g := &autoscaling.Group{Meta: autoscaling.Meta{UID: autoscaling.UID(namespace), Namespace: namespace, ID: "app"}}
	g.State = autoscaling.GroupActive
	g.Balancers = []autoscaling.BalancerRef{{Hostnames: names}}
	w.write(func(tx *fsm.Tx) { tx.PutGroup(g) })
}

// during runs a story within one term of leadership.
func (w *world) during(story func()) {
	ctx, cancel := context.WithCancel(w.t.Context())
	var leader sync.WaitGroup
	leader.Go(func() { w.lead(ctx, w) })
	defer leader.Wait()
	defer cancel()
	story()
}

func (w *world) ordersOf(suffix string) (n int) {
	w.with(func() {
		for _, o := range w.orders {
			if strings.HasSuffix(o.name, suffix) {
				n++
			}
		}
	})
	return n
}

func (w *world) records() int { return len(slices.Collect(w.machine.View().Certificates())) }

func numbered(n int, domain string) (names []string) {
	for i := range n {
		names = append(names, fmt.Sprint("n", i, ".", domain))
	}
	return names
}

func TestANamespaceThatKeepsChangingItsNamesLeavesOrdersAndNoRecords(t *testing.T) {
	inWorld(t, func(w *world) {
		w.setNames()
		w.pool.MaxOrders = 30
		w.answers = func(name, _ string) bool { return name == shop }
		w.during(func() {
			for round := range 50 {
				w.setNamesOf("other", numbered(100, fmt.Sprint("r", round, ".other.test"))...)
				time.Sleep(30 * time.Second)
			}
			if orders := w.ordersOf(".other.test"); orders != 20 || w.records() > 20 {
				w.t.Errorf("%d orders, %d records", orders, w.records())
			}
			w.setNames(shop)
			w.setNamesOf("other")
			time.Sleep(10 * time.Second)
			if c := w.record(); c == nil || !c.WasIssued() {
				w.t.Errorf("the name of another namespace has %+v", c)
			}
			time.Sleep(62 * time.Minute)
			if w.records() != 1 {
				w.t.Errorf("%d records stay", w.records())
			}
		})
		account := w.machine.View().ACMEAccount(w.pool.Directory)
		if account.Orders == nil || w.record().Namespace == "" {
			w.t.Errorf("%+v, %+v", account.Orders, w.record())
		}
	})
}

func TestAUsedShareOutlastsFailoversAndDelaysNoRenewal(t *testing.T) {
	inWorld(t, func(w *world) {
		w.pool.MaxOrders = 12
		w.lifetime = 90 * time.Minute
		w.wantIssued(time.Minute, 1)
		w.lifetime = 90 * day
		w.setNames(append(numbered(12, "new.test"), shop)...)
		for range 3 {
			w.run(time.Minute)
		}
		w.wantIssued(time.Hour, 2)
		if got := w.ordersOf(".new.test"); got != 7 {
			w.t.Errorf("%d orders beside the first, want 7", got)
		}
		w.during(func() {
			time.Sleep(10 * time.Second)
			w.write(func(tx *fsm.Tx) { tx.DeleteCertificate(shop) })
			time.Sleep(10 * time.Second)
		})
		w.wantIssued(0, 3)

		w.setNamesOf("other", "n9.new.test") // which has waited so far
		w.run(10 * time.Second)
		if w.ordersOf("n9.new.test") != 1 {
			w.t.Error("a namespace holds up a name that it shares with another")
		}
		w.run(2*time.Hour + 5*time.Minute)
		if got := w.ordersOf(".new.test"); got != 12 {
			w.t.Errorf("%d orders after three hours, want 12", got)
		}
	})
}

func TestSlowAndFailingNamesOfOneNamespaceDelayNoOther(t *testing.T) {
	inWorld(t, func(w *world) {
		w.setNames()
		w.answers = func(name, _ string) bool { return strings.HasSuffix(name, ".slow.test") }
		w.setNamesOf("broken", numbered(30, "broken.test")...)
		w.run(time.Minute)
		w.stuck = true
		w.setNamesOf("slow", numbered(100, "slow.test")...)
		w.during(func() {
			time.Sleep(10 * time.Second)
			w.setNames(shop)
			time.Sleep(10 * time.Second)
		})
		if c := w.record(); c == nil || c.Failure.Backoff != time.Minute {
			w.t.Errorf("it has %+v", c)
		}
	})
}

func TestAnOrderThatStaysProcessingIsReplaced(t *testing.T) {
	inWorld(t, func(w *world) {
		w.stuck = true
		w.wantIssued(6*time.Minute, 0)
		if got := w.record().Failure.Message; got != errUnfinished.Error() {
			w.t.Errorf("it reports %q", got)
		}
		w.stuck = false
		w.wantIssued(20*time.Minute, 1)

		w.stuck = true // a renewal has time
		w.advice = time.Now()
		w.wantIssued(minRenewalAge+20*time.Minute, 1)
		if got := w.ordersOf(shop); got != 3 {
			w.t.Errorf("%d orders, want 3", got)
		}
	})
}

const minRenewalAge = 44 * time.Hour

func TestDeletingARecordInterruptsItsOrder(t *testing.T) {
	inWorld(t, func(w *world) {
		w.stuck = true
		w.during(func() {
			time.Sleep(time.Minute)
			w.with(func() { w.stuck = false })
			w.write(func(tx *fsm.Tx) { tx.DeleteCertificate(shop) })
			time.Sleep(10 * time.Second)
		})
		w.wantIssued(0, 1)
	})
}

func TestANamespaceKeepsOnlyItsLatestUnusedCertificates(t *testing.T) {
	inWorld(t, func(w *world) {
		w.setNames("n1.other.test")
		put := func(tx *fsm.Tx, name, namespace string, unused time.Duration) {
			tx.PutCertificate(&autoscaling.Certificate{
				ID: name, Namespace: namespace, Chain: []byte("chain"), NotAfter: tx.Now().Add(day), UnusedTime: tx.Now().Add(-unused),
			})
		}
		w.write(func(tx *fsm.Tx) {
			put(tx, shop, "default", 3*time.Hour)
			for n, name := range numbered(renewal.MaxUnused+2, "other.test") {
				put(tx, name, "other", time.Hour-time.Duration(n)*time.Second)
			}
		})
		w.run(3 * time.Second)
		view := w.machine.View()
		if view.Certificate("n0.other.test") != nil || w.records() != renewal.MaxUnused+2 {
			w.t.Errorf("%d records", w.records())
		}
	})
}
