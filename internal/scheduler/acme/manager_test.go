package acme

import (
	"bytes"
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/cluster"
	"github.com/asctl/as/internal/cluster/clustertest"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/sys/bubble"
	"github.com/asctl/as/internal/trust/secret"
)

const (
	day  = 24 * time.Hour
	shop = "shop.test"
)

// world is a state without Raft, with a leader that runs only during run. So each run follows a failover.
type world struct {
	*authority
	t       *testing.T
	keys    secret.Keyring
	pool    Pool
	writing sync.Mutex
	machine *fsm.Machine
}

func inWorld(t *testing.T, test func(*world)) {
	bubble.Test(t, func(t *testing.T) {
		w := &world{authority: newAuthority(), t: t, machine: fsm.NewMachine()}
		w.keys.Set(secret.NewKey())
		w.pool = Pool{
			Directory: "https://ca.test/directory", Client: &http.Client{Transport: w.authority}, MaxOrders: 300,
			Uncovered: slices.Clone[[]string], Await: func(context.Context, string, uint64) error { return nil },
		}
		w.answers = func(name, token string) bool { return answers(w.machine.View(), name, token) }
		w.setNames(shop)
		test(w)
	})
}

func answers(v fsm.View, name, token string) bool {
	return strings.HasPrefix(v.Certificate(name).Order.Response, token+".")
}

func (w *world) Machine() *fsm.Machine      { return w.machine }
func (w *world) Now() autoscaling.Time      { return autoscaling.TimeOf(time.Now()) }
func (w *world) MajorityHasKey(string) bool { return true }

func (w *world) Do(ctx context.Context, fn func(*fsm.Tx) error) error {
	w.writing.Lock()
	defer w.writing.Unlock()
	if ctx.Err() != nil {
		return ctx.Err()
	}
	b := w.machine.Begin(1, w.Now(), nil)
	if err := b.Run(fn); b.Empty() {
		w.machine.Discard()
		return err
	}
	entry, err := b.Seal()
	w.machine.Apply(&raft.Log{Data: entry})
	return err
}

// putGroup deletes the group if it has no names.
func putGroup(names ...string) func(*fsm.Tx) error {
	return func(tx *fsm.Tx) error {
		if len(names) == 0 {
			tx.DeleteGroup("g")
			return nil
		}
		g := &autoscaling.Group{Meta: autoscaling.Meta{UID: "g", Namespace: "default", ID: "web"}}
		g.State, g.Balancers = autoscaling.GroupActive, []autoscaling.BalancerRef{{Hostnames: names}}
		tx.PutGroup(g)
		return nil
	}
}

func (w *world) setNames(names ...string) { w.Do(w.t.Context(), putGroup(names...)) }

func (w *world) record() *autoscaling.Certificate { return w.machine.View().Certificate(shop) }

func (w *world) lead(ctx context.Context, node Node) {
	m := Manager{Node: node, Keys: &w.keys, Pools: []*Pool{&w.pool}, Logger: hclog.NewNullLogger()}
	m.LookUp = func(context.Context, string) ([]string, error) { return []string{fmt.Sprint(w.broken)}, nil }
	m.Run(ctx)
}

func (w *world) run(d time.Duration) {
	ctx, cancel := context.WithTimeout(w.t.Context(), d)
	defer cancel()
	w.lead(ctx, w)
}

func (w *world) wantIssued(after time.Duration, want int) {
	w.t.Helper()
	if w.run(after); len(w.issued[shop]) != want {
		w.t.Fatalf("issued at %v, want %d certificates", w.issued[shop], want)
	}
}

func (w *world) wantFewerThanFive(times []time.Time, window time.Duration) {
	w.t.Helper()
	for n := 4; n < len(times); n++ {
		if times[n].Sub(times[n-4]) <= window {
			w.t.Fatalf("five within %s: %v", window, times[n-4:n+1])
		}
	}
}

func TestALeaderKilledAfterAnyRequestLeavesOneCertificate(t *testing.T) {
	for point, killed := 1, true; killed; point++ {
		inWorld(t, func(w *world) { killed = killLeaderAt(w, point) })
		if !killed && point < 10 {
			t.Errorf("an order has only %d requests", point-1)
		}
	}
}

func killLeaderAt(w *world, point int) (killed bool) {
	var c *clustertest.Cluster
	built := make(chan struct{})
	w.advice = time.Now().Add(60 * day)
	w.pool.Await = func(ctx context.Context, _ string, _ uint64) error { return providers.Pause(ctx, time.Second) }
	c = clustertest.New(w.t, clustertest.Options{Configure: func(cfg *cluster.Config) {
		cfg.MasterKeys = w.keys.IDs
		cfg.Lead = func(ctx context.Context, _ cluster.Leadership) error {
			<-built
			w.lead(ctx, c.Members[cfg.NodeID[1]-'1'].Node)
			return nil
		}
	}})
	close(built)
	leader, follower, requests := c.Leader(), c.Followers()[0], 0
	w.with(func() {
		w.answers = func(name, token string) bool { return answers(follower.View(), name, token) }
		w.after = func() {
			if requests++; requests == point {
				c.Kill(leader)
			}
		}
	})
	c.Write(putGroup(shop))
	time.Sleep(15 * time.Second)
	synctest.Wait()
	if killed = requests >= point; killed {
		c.Start(leader)
	}
	c.WaitApplied()
	for _, m := range c.Members {
		isLast := bytes.Equal(m.View().Certificate(shop).Chain, w.orders[len(w.orders)-1].chain)
		if !isLast || len(w.issued[shop]) != 1 || len(w.failed) > 0 {
			w.t.Errorf("request %d: issued %v, failed %v; %s has it: %t", point, w.issued, w.failed, m.ID, isLast)
		}
	}
	return killed
}

func TestBrokenDNSStaysWithinTheLimitsAndItsFixIsNoticed(t *testing.T) {
	for _, days := range []int{1, 31} {
		inWorld(t, func(w *world) {
			w.broken[shop] = true
			for n := range 300 { // terms that end at all points of orders, while the group comes and goes
				w.setNames()
				w.run(2 * time.Second)
				w.setNames(shop)
				w.run(time.Duration(n%40) * 700 * time.Millisecond)
			}
			for range days {
				w.run(day)
			}
			w.wantFewerThanFive(w.failed[shop], time.Hour)
			if n, f := len(w.failed[shop]), w.record().Failure; n < 72 || n > 1100 || f.Message != "NXDOMAIN" {
				w.t.Errorf("%d failures: %+v", n, f)
			}
			w.broken[shop] = false
			w.wantIssued(20*time.Minute, 1)
		})
	}
}

func TestBrokenNamesDelayNoOtherAndLeaveItOrders(t *testing.T) {
	inWorld(t, func(w *world) {
		names := []string{"*.wild.test", "192.0.2.1", "intranet"}
		for n := range 50 {
			names = append(names, fmt.Sprint(n, ".test"))
			w.broken[fmt.Sprint(n, ".test")] = true
		}
		w.setNames(names...)
		w.run(time.Minute)
		w.setNames(append(names, shop)...)
		w.wantIssued(5*time.Second, 1)
		if w.run(3 * time.Hour); len(w.orders) >= 300 || len(w.issued) != 1 {
			w.t.Errorf("%d orders in three hours, issued: %v", len(w.orders), w.issued)
		}
	})
}

func TestRenewalStartsInTheLastThird(t *testing.T) {
	for lifetime, refusal := range map[time.Duration]int{time.Minute: 0, time.Hour: 409, 160 * time.Hour: 403} {
		inWorld(t, func(w *world) {
			w.lifetime, w.refusal = lifetime, refusal
			w.wantIssued(lifetime*2/3, 1)
			w.wantIssued(15*time.Second, 2)
			if named := w.orders[1].replaces != ""; named != (refusal == 0) {
				w.t.Errorf("with refusal %d, the order replaces %q", refusal, w.orders[1].replaces)
			}
			w.wantIssued(lifetime*10/3+10*time.Second, 7)
		})
	}
}

func TestALimitOfTheAuthorityIsWaitedOut(t *testing.T) {
	inWorld(t, func(w *world) {
		w.lifetime, w.refusal = 3*time.Hour, 429
		w.wantIssued(2*time.Hour+time.Minute, 1)
		w.refusal = 0
		w.wantIssued(15*time.Minute, 1)
		w.wantIssued(5*time.Minute, 2)
	})
}

func TestRenewalFollowsAdviceButDoesNotRunAway(t *testing.T) {
	inWorld(t, func(w *world) {
		w.wantIssued(day, 1)
		w.advice = time.Now().Add(2 * day)
		w.wantIssued(2*day, 1)
		w.wantIssued(61*time.Minute, 2)
		w.wantIssued(8*day, 6) // the advice stays in the past
		w.skew = -365 * day    // certificates arrive expired
		w.wantIssued(8*day, 10)
		w.wantFewerThanFive(w.issued[shop], 7*day)
	})
}

func TestAnUnusedCertificateIsKeptButNotRenewed(t *testing.T) {
	inWorld(t, func(w *world) {
		w.lifetime = 9 * day
		for range 6 {
			w.setNames(shop)
			w.wantIssued(time.Minute, 1)
			w.setNames()
			w.run(time.Minute)
		}
		if w.wantIssued(8*day, 1); w.record() == nil {
			w.t.Error("it is deleted while it is valid")
		}
		if w.wantIssued(day, 1); w.record() != nil {
			w.t.Error("it is kept after its end")
		}
	})
}

func TestAnotherDirectoryGetsAnAccountAndOrdersImmediately(t *testing.T) {
	inWorld(t, func(w *world) {
		w.wantIssued(time.Minute, 1)
		w.pool.Directory, w.broken[shop] = "https://second.test/directory", true
		if w.wantIssued(5*time.Minute, 1); !bytes.Equal(w.record().Chain, w.orders[0].chain) || !w.record().IsFailing() {
			w.t.Errorf("while the order fails: %+v", w.record())
		}
		w.pool.Directory, w.broken[shop] = "https://third.test/directory", false
		if w.wantIssued(5*time.Second, 2); len(slices.Collect(w.machine.View().ACMEAccounts())) != 3 {
			w.t.Error("directories share an account")
		}
	})
}

func TestOrdersRecover(t *testing.T) {
	inWorld(t, func(w *world) {
		w.pool.Email = "ops@example.com"
		w.wantIssued(day, 0)
		w.pool.Email = "ops@shop.test"
		w.wantIssued(20*time.Minute, 1)

		w.keys.Set(secret.NewKey()) // the old master key is removed
		await := w.pool.Await
		w.pool.Await = func(context.Context, string, uint64) error { return context.DeadlineExceeded }
		if w.wantIssued(time.Hour, 1); len(w.orders) != 2 || len(w.failed) > 0 {
			w.t.Errorf("while a node lacks the challenge: %d orders, failed %v", len(w.orders), w.failed)
		}
		w.orders, w.pool.Await, w.pool.Email = nil, await, "new@shop.test" // the authority has lost the order
		if w.wantIssued(20*time.Minute, 2); w.contact[0] != "mailto:new@shop.test" {
			w.t.Errorf("the account has the contact %v", w.contact)
		}
	})
}

func TestNothingIsOrderedDuringARestore(t *testing.T) {
	inWorld(t, func(w *world) {
		w.Do(t.Context(), func(tx *fsm.Tx) error { tx.PutCluster(&autoscaling.Cluster{Hold: &autoscaling.Hold{}}); return nil })
		w.wantIssued(time.Hour, 0)
	})
}

// busyWorld follows each write with one that wakes no pool, and whose index no node reports.
type busyWorld struct {
	*world
	reported uint64
}

func (w *busyWorld) Do(ctx context.Context, fn func(*fsm.Tx) error) error {
	err := w.world.Do(ctx, fn)
	_, w.reported = w.machine.View().LogPosition()
	w.world.Do(ctx, func(tx *fsm.Tx) error { tx.PutToken(&autoscaling.Token{ID: "t"}); return nil })
	return err
}

func TestTheLeaderAwaitsExactlyTheEntryWithTheChallenge(t *testing.T) {
	inWorld(t, func(w *world) {
		node := &busyWorld{world: w}
		w.pool.Await = func(_ context.Context, _ string, index uint64) error {
			if index != node.reported {
				w.t.Errorf("it awaits entry %d, not %d", index, node.reported)
			}
			return nil
		}
		ctx, cancel := context.WithTimeout(w.t.Context(), time.Minute)
		defer cancel()
		w.lead(ctx, node)
		w.wantIssued(0, 1)
	})
}
