package lookout_test

import (
	"context"
	"errors"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control/controltest"
	"github.com/asctl/as/internal/explain"
	"github.com/asctl/as/internal/explain/alerting"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/scheduler/lookout"
	"github.com/asctl/as/internal/sys/bubble"
)

// leader is a state in the time of a bubble, with one error.
type leader struct {
	*controltest.World
	scopes []string // for which it has looked
	panics int      // so many more times
	// commit is called in place of each write, which it is given.
	commit func(write func() error) error
}

func newLeader() *leader {
	return &leader{World: controltest.New(), commit: func(write func() error) error { return write() }}
}

func (l *leader) Now() autoscaling.Time { return autoscaling.TimeOf(time.Now()) }

func (l *leader) Do(_ context.Context, fn func(*fsm.Tx) error) error {
	return l.commit(func() error { return l.World.Do(fn) })
}

func (l *leader) findings(_ fsm.View, scope string, _ autoscaling.Time) alerting.Findings {
	l.scopes = append(l.scopes, scope)
	if l.panics > 0 {
		l.panics--
		panic("a bug")
	}
	group := autoscaling.GroupResource("default", "web")
	return alerting.Findings{Stored: []explain.Finding{{Kind: "A", Severity: explain.Error, Resource: group, Group: group}}}
}

// lead runs one term.
func (l *leader) lead(d time.Duration) {
	ctx, cancel := context.WithTimeout(context.Background(), d)
	defer cancel()
	var running sync.WaitGroup
	running.Go(func() { lookout.Lookout{Node: l, Findings: l.findings, Logger: hclog.NewNullLogger()}.Run(ctx) })
	running.Wait()
}

func (l *leader) put(id string, t autoscaling.NotificationTarget) {
	t.Meta = autoscaling.Meta{UID: autoscaling.UID(id), Namespace: "default", ID: id}
	l.Write(func(tx *fsm.Tx) { tx.PutNotificationTarget(&t) })
}

var forErrors = autoscaling.NotificationTarget{Findings: autoscaling.FindingsError}

func TestNothingIsLookedForWithoutATargetAndEachScopeOnlyOnce(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		l := newLeader()
		l.put("events", autoscaling.NotificationTarget{})
		l.put("disabled", autoscaling.NotificationTarget{Findings: autoscaling.FindingsError, Disabled: true})
		l.lead(time.Hour)
		l.put("a", forErrors)
		l.put("b", forErrors)
		l.put("c", autoscaling.NotificationTarget{Findings: autoscaling.FindingsError, AllNamespaces: true})
		l.lead(time.Second)
		if !slices.Equal(l.scopes, []string{"default", ""}) {
			t.Errorf("it has looked for %q", l.scopes)
		}
	})
}

func TestAWriteThatFailsOrLosesItsAnswerAndAPanicLeaveOneMessage(t *testing.T) {
	for failing := range 2 {
		for _, isWritten := range []bool{false, true} {
			bubble.Test(t, func(t *testing.T) {
				l := newLeader()
				l.put("a", forErrors)
				l.panics = 1
				writes := -1
				l.commit = func(write func() error) error {
					writes++
					if writes != failing {
						return write()
					}
					if isWritten {
						_ = write()
					}
					return errors.New("the outcome is unknown")
				}
				l.lead(75 * time.Second)
				l.lead(time.Hour)
				if n := l.View().OutboxCounts("a").Pending; n != 1 {
					t.Errorf("%d messages if write %d fails (written: %t)", n, failing, isWritten)
				}
			})
		}
	}
}

func TestTheLedgerGoesWithItsTargetOrItsFindings(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		l := newLeader()
		for _, id := range []string{"deleted", "kept", "events"} {
			l.put(id, forErrors)
		}
		l.lead(2 * time.Minute)
		l.put("events", autoscaling.NotificationTarget{})
		l.Write(func(tx *fsm.Tx) { tx.DeleteNotificationTarget("deleted") })
		l.lead(time.Second)
		if left := slices.Collect(l.View().AlertLedgers()); len(left) != 1 || left[0].Target != "kept" {
			t.Errorf("the ledgers are %+v", left)
		}
	})
}

func TestSlowChecksArePacedToHalfAPercentOfACore(t *testing.T) {
	for cost, want := range map[time.Duration]time.Duration{
		0: 10 * time.Second, 100 * time.Millisecond: 20 * time.Second, time.Hour: time.Minute,
	} {
		if got := lookout.PauseAfter(cost); got != want {
			t.Errorf("the pause after %s is %s, want %s", cost, got, want)
		}
	}
}
