package virtual

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/explain"
	"github.com/asctl/as/internal/explain/alerting"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers/compute/sim"
	"github.com/asctl/as/internal/scheduler"
	"github.com/asctl/as/test/tier"
)

// alertTarget creates a target for the warnings and errors of the cluster. The function that it returns counts the
// messages that have arrived, without the repeats of a delivery.
func (w *World) alertTarget() (messages func() int) {
	w.t.Helper()
	url := w.Target("ops")
	w.must("tell it of findings", func(tx *fsm.Tx) (string, error) {
		tx.RaiseStateLevel(fsm.StateLevel, "test")
		target := *tx.NotificationTargetByID("default", "ops")
		target.Findings = autoscaling.FindingsWarning
		target.AllNamespaces = true
		tx.PutNotificationTarget(&target)
		return "", nil
	})
	return func() int {
		return len(slices.CompactFunc(w.Receivers.Taken(url), func(a, b Received) bool { return a.ID == b.ID }))
	}
}

func (w *World) killLeader() {
	w.t.Helper()
	w.Kill(w.Leader())
	w.Leader()
	w.RestartAll()
}

// expectMessages fails the test unless so many messages have arrived.
func (w *World) expectMessages(messages func() int, want int, when string) {
	w.t.Helper()
	if got := messages(); got != want {
		ledgers := slices.Collect(w.Leader().View().AlertLedgers())
		w.t.Fatalf("%d messages %s, want %d; the ledger is %+v", got, when, want, ledgers[0])
	}
}

var alertLimits = scheduler.Limits{
	ObserveInterval: 5 * time.Second, PoolInterval: 10 * time.Second, UsageInterval: time.Minute,
}

// Each new leader needs 45 s to see the finding. The first one dies around the time of the first message.
func TestAFindingThatIsOnAndOffForAnHourSendsTwoMessagesAcrossLeaders(t *testing.T) {
	tier.Long(t)
	for _, firstKill := range []time.Duration{30 * time.Second, 70 * time.Second} {
		t.Run(fmt.Sprint("the first leader dies after ", firstKill), func(t *testing.T) {
			var start time.Time // the same in every bubble
			flap := func(found *alerting.Findings, inOffice time.Duration) {
				passed := time.Since(start) - 5*time.Minute
				isOn := passed >= 0 && passed < time.Hour && passed%(4*time.Minute) < 2*time.Minute
				if isOn && inOffice >= 45*time.Second {
					found.Observed = append(found.Observed, explain.Finding{
						Kind: explain.KindCPUShortage, Severity: explain.Warning, Resource: "cluster", Problem: "It flaps.",
					})
				}
			}
			start = time.Date(2000, 1, 1, 0, 0, 0, 0, time.UTC)
			inWorld(t, Options{Pace: 25, Limits: alertLimits, Findings: flap}, func(t *testing.T, w *World) {
				messages := w.alertTarget()
				w.Advance(time.Until(start.Add(5*time.Minute + firstKill)))
				for range 5 {
					w.killLeader()
					w.Advance(11 * time.Minute)
					w.expectMessages(messages, 1, "while it flaps")
				}
				w.killLeader()
				w.Advance(15 * time.Minute)
				w.expectMessages(messages, 2, "after its end")
			})
		})
	}
}

// The other host has no space for all instances, so the groups stay short while the host is off.
func TestADeadHostSendsOneMessageAndItsReturnAnother(t *testing.T) {
	tier.Long(t)
	hosts := map[string]sim.HostSettings{"h1": {Zone: "a", MemoryMiB: 1000}, "h2": {Zone: "a", MemoryMiB: 1000}}
	options := Options{
		Pace: 25, Lenient: true, Limits: alertLimits, Findings: func(*alerting.Findings, time.Duration) {},
		Cloud: sim.Settings{Hosts: hosts, HostLostAfter: 2 * time.Minute},
	}
	inWorld(t, options, func(t *testing.T, w *World) {
		w.Configure("sized", func(t *autoscaling.Template) { t.MemoryMiB = 200 })
		for _, id := range []string{"api", "web"} {
			w.Group(id, 4, func(g *autoscaling.GroupSpec) {
				g.Configuration.ID = "sized"
				g.Zones = []autoscaling.Zone{{Name: "a"}}
				g.Balancers[0].Pool = id
				g.HealthCheck.Types = []autoscaling.HealthType{autoscaling.HealthProvider, autoscaling.HealthBalancer}
			})
		}
		w.Settle(5 * time.Minute)
		messages := w.alertTarget()
		w.PowerOff("h2")
		w.Advance(3 * time.Minute)
		w.expectMessages(messages, 1, "after three minutes")
		w.killLeader()
		w.Advance(30 * time.Minute)
		leader := w.Leader()
		if found := explain.Findings(leader.View().Reader, "", leader.Now()); len(found) < 2 {
			t.Errorf("the host affects no group: %+v", found)
		}
		w.expectMessages(messages, 1, "while the host is off")
		w.SwitchOn("h2")
		w.Advance(20 * time.Minute)
		w.expectMessages(messages, 2, "after its return")
	})
}
