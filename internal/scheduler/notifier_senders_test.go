package scheduler

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/core/control/controltest"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/test/tier"
)

func (f *fixture) editTarget(id string, edit func(*autoscaling.NotificationTarget)) {
	f.t.Helper()
	f.must(func(tx *fsm.Tx) error {
		name := control.NotificationTargetName{Namespace: "default", ID: id}
		_, err := f.ops.UpdateNotificationTarget(tx, controltest.EditTarget(tx.Reader, name, edit))
		return err
	})
}

// queueAlerts writes alerts whose clusters are the names.
func (f *fixture) queueAlerts(target autoscaling.UID, names ...string) {
	f.t.Helper()
	f.must(func(tx *fsm.Tx) error {
		for _, name := range names {
			tx.DeliverAlert(tx.NotificationTarget(target), autoscaling.SampleAlert(name, tx.Now()))
		}
		return nil
	})
}

func TestAReceiverThatFailsLosesNoAlertAndDelaysNoOther(t *testing.T) {
	tier.Long(t)
	throttles := func(context.Context, providers.Notice) error {
		return &providers.Error{Class: providers.Throttled, Message: "it answered 429", RetryAfter: 10 * time.Minute}
	}
	for name, fault := range map[string]func(context.Context, providers.Notice) error{"down": refuses, "slow": hangs, "429": throttles} {
		t.Run(name, func(t *testing.T) {
			inOutbox(t, func(t *testing.T, f *fixture, r *receivers) {
				bad, badURL := f.addTarget("bad")
				good, _ := f.addTarget("good")
				r.answer(badURL, fault)
				f.lead()
				f.queueAlerts(bad, "a", "b", "c")
				time.Sleep(time.Second)
				f.queueAlerts(good, "a", "b", "c")
				f.delivered(time.Second, good)
				time.Sleep(time.Hour)
				r.answer(badURL, nil)
				f.delivered(20*time.Minute, bad)
				order := ""
				for _, n := range r.taken(badURL) {
					order += n.Title[:3]
					if n.Alert == nil {
						t.Errorf("%s lacks the findings, from which a shorter message is written", n.Title)
					}
				}
				if order != "[a][b][c]" {
					t.Errorf("came %s", order)
				}
			})
		})
	}
}

func TestAURLIsReadFromItsSecretAtEachAttempt(t *testing.T) {
	tier.Long(t)
	inOutbox(t, func(t *testing.T, f *fixture, r *receivers) {
		f.scheduler.OpenSecret = func(_, _ string, sealed []byte) (string, error) { return string(sealed), nil }
		set := func(value string) {
			f.must(func(tx *fsm.Tx) error {
				name := control.SecretName{Namespace: "default", ID: "url"}
				_, err := f.ops.SetSecret(tx, control.SetSecretRequest{Name: name, KeyID: "k", Sealed: []byte(value)})
				return err
			})
		}
		set("chat.example/planted")
		target, _ := f.addTarget("team")
		f.editTarget("team", func(t *autoscaling.NotificationTarget) {
			t.Webhook = &autoscaling.Webhook{URLSecret: "url", Timeout: time.Second}
		})
		f.lead()
		f.queueAlerts(target, "a")
		time.Sleep(time.Hour)
		for d := range f.View().Deliveries(target) {
			if why := d.LastError.String(); !strings.Contains(why, "the URL in secret url") || strings.Contains(why, "planted") {
				t.Error(why)
			}
		}
		set("https://chat.example/planted\n")
		f.delivered(time.Second, target)
		if n := len(r.taken("https://chat.example/planted")); n != 1 {
			t.Errorf("%d came", n)
		}
	})
}

func TestHeartbeatsComeOnlyFromAWorkingLeader(t *testing.T) {
	tier.Long(t)
	inOutbox(t, func(t *testing.T, f *fixture, r *receivers) {
		_, url := f.addTarget("alive")
		_, hanging := f.addTarget("hanging")
		r.answer(hanging, hangs)
		want := func(within time.Duration, beats int, when string) {
			t.Helper()
			before := r.tried(url)
			time.Sleep(within)
			if got := r.tried(url) - before; got != beats {
				t.Errorf("%s: %d heartbeats, want %d", when, got, beats)
			}
		}
		for _, id := range []string{"alive", "hanging"} {
			f.editTarget(id, func(t *autoscaling.NotificationTarget) { t.Heartbeat = time.Minute })
		}
		f.lead()
		time.Sleep(10 * time.Second)
		want(10*time.Minute, 10, "at work")

		stuck := make(chan struct{})
		f.scheduler.current.Load().post(func(context.Context) { <-stuck })
		want(3*time.Minute, 0, "with a stuck loop")
		close(stuck)
		time.Sleep(10 * time.Second)

		r.answer(url, refuses)
		want(5*time.Minute, 9, "to a receiver that fails")
		f.editTarget("alive", func(t *autoscaling.NotificationTarget) { t.Disabled = true })
		want(5*time.Minute, 0, "while disabled")
		f.resign()
		f.editTarget("alive", func(t *autoscaling.NotificationTarget) { t.Disabled = false })
		want(5*time.Minute, 0, "without a leader")
	})
}
