package scheduler

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/core/plan"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/sys/bubble"
)

// receivers are endpoints by URL. Each accepts every notice after a millisecond, unless the
// test sets a function for it.
type receivers struct {
	mu    sync.Mutex
	fn    map[string]func(ctx context.Context, n providers.Notice) error
	got   map[string][]providers.Notice // what was taken
	tries map[string]int
	open  map[string]int
	most  map[string]int // under way at once
	all   int
	peak  int
}

func newReceivers() *receivers {
	return &receivers{fn: map[string]func(context.Context, providers.Notice) error{}, got: map[string][]providers.Notice{}, tries: map[string]int{}, open: map[string]int{}, most: map[string]int{}}
}

func (r *receivers) answer(url string, fn func(ctx context.Context, n providers.Notice) error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.fn[url] = fn
}

func (r *receivers) Notify(ctx context.Context, to providers.Endpoint, n providers.Notice) error {
	r.mu.Lock()
	r.tries[to.URL]++
	r.open[to.URL]++
	r.all++
	r.most[to.URL], r.peak = max(r.most[to.URL], r.open[to.URL]), max(r.peak, r.all)
	fn := r.fn[to.URL]
	r.mu.Unlock()
	ctx, cancel := context.WithTimeout(ctx, to.Timeout)
	defer cancel()
	var err error
	if fn != nil {
		err = fn(ctx, n)
	} else {
		time.Sleep(time.Millisecond)
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.open[to.URL]--
	r.all--
	if err == nil {
		r.got[to.URL] = append(r.got[to.URL], n)
	}
	return err
}

func (r *receivers) taken(url string) []providers.Notice {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Clone(r.got[url])
}

func (r *receivers) tried(url string) int {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.tries[url]
}

func refuses(context.Context, providers.Notice) error {
	return providers.Errorf(providers.Failed, "it answered 500 Internal Server Error")
}

func hangs(ctx context.Context, _ providers.Notice) error {
	<-ctx.Done()
	return &providers.Error{Class: providers.UnknownOutcome, Message: "no answer", Err: ctx.Err()}
}

// inOutbox runs a test of a scheduler that has receivers.
func inOutbox(t *testing.T, test func(t *testing.T, f *fixture, r *receivers)) {
	t.Helper()
	bubble.Test(t, func(t *testing.T) {
		f, r := newFixture(t, options{quick: true}), newReceivers()
		f.scheduler.Notifier = r
		f.configure()
		t.Cleanup(f.resign)
		test(t, f, r)
		if broken := f.View().CheckInvariants(); len(broken) > 0 {
			t.Error(strings.Join(broken, "\n"))
		}
	})
}

const testSecret = "whsec_MDEyMzQ1Njc4OWFiY2RlZjAxMjM0NTY3ODlhYmNkZWY="

func (f *fixture) addTarget(id string) (uid autoscaling.UID, url string) {
	f.t.Helper()
	url = "https://" + id + ".example.com/"
	f.must(func(tx *fsm.Tx) error {
		target, err := f.ops.CreateNotificationTarget(tx, control.CreateNotificationTargetRequest{
			Namespace: "default", NewMeta: control.NewMeta{ID: id}, Secret: testSecret,
			Target: autoscaling.NotificationTarget{Webhook: &autoscaling.Webhook{URL: url, Timeout: 10 * time.Second}},
		})
		if err == nil {
			uid = target.UID
		}
		return err
	})
	return uid, url
}

func (f *fixture) subscribe(group, id, target string, types ...autoscaling.EventType) {
	f.t.Helper()
	f.must(func(tx *fsm.Tx) error {
		_, err := f.ops.CreateNotification(tx, control.CreateChildRequest[autoscaling.Notification]{
			Parent: control.GroupName{Namespace: "default", ID: group}, NewMeta: control.NewMeta{ID: id},
			Record: autoscaling.Notification{Target: target, EventTypes: types},
		})
		return err
	})
}

// emit writes events about instances of a group, as many of each in turn.
func (f *fixture) emit(group autoscaling.UID, instances, rounds int) {
	f.t.Helper()
	f.must(func(tx *fsm.Tx) error {
		for round := range rounds {
			for i := range instances {
				tx.Emit(autoscaling.Event{
					Type: autoscaling.EventInstanceHealth, Namespace: "default", GroupID: "web", Group: group,
					Instance: autoscaling.InstanceID(fmt.Sprintf("i-%017x", i+1)), Message: note.Text(fmt.Sprint(round)),
				})
			}
		}
		return nil
	})
}

// lines are the messages taken about each instance, first occurrences only.
func lines(t *testing.T, notices []providers.Notice) map[string][]string {
	t.Helper()
	seen, all := map[string]bool{}, map[string][]string{}
	for _, n := range notices {
		if seen[n.ID] || n.Type == plan.NoticeType(autoscaling.EventNotificationTest) {
			continue
		}
		seen[n.ID] = true
		var data struct{ Instance, Message string }
		if err := json.Unmarshal(n.Data, &data); err != nil {
			t.Fatal(err)
		}
		all[data.Instance] = append(all[data.Instance], data.Message)
	}
	return all
}

// complete checks that every round of each instance arrived, in order.
func complete(t *testing.T, notices []providers.Notice, instances, rounds int) {
	t.Helper()
	got := lines(t, notices)
	if len(got) != instances {
		t.Errorf("something came about %d instances, not %d", len(got), instances)
	}
	for id, messages := range got {
		if len(messages) != rounds {
			t.Errorf("%s: %d came, not %d", id, len(messages), rounds)
		}
		for n, m := range messages {
			if m != fmt.Sprint(n) {
				t.Errorf("%s: not in order: %v", id, messages)
				break
			}
		}
	}
}

func (f *fixture) pending(target autoscaling.UID) fsm.OutboxCounts {
	return f.View().OutboxCounts(target)
}

func (f *fixture) delivered(within time.Duration, target autoscaling.UID) {
	f.t.Helper()
	f.eventually(within, "everything is delivered", func() bool { return f.pending(target).Pending == 0 })
}
