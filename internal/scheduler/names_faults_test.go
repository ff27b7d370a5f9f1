package scheduler

import (
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/upkeep"
	"github.com/asctl/as/internal/explain"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/test/tier"
)

func TestSilentHostLosesItsTargetsAndCatchesUp(t *testing.T) {
	tier.Long(t)
	testNames(t, func(t *testing.T, f namesFixture) {
		db, _ := f.withClients(2, nil)
		f.relays.SwitchOff("h2", true)
		f.eventually(time.Minute, "silent", func() bool { return f.hostIs("h2").IsSilent() })
		time.Sleep(time.Second)
		if got, want := f.relays.on("h1"), leadsTo("db", f.on(db, "h1")...); got != want {
			t.Errorf("h1 has %s, want %s", got, want)
		}
		f.setDesired("db", 3)
		all := f.serving(3*time.Second, db, 3)
		f.relays.SwitchOff("h2", false)
		f.eventually(time.Minute, "back", func() bool { return !f.hostIs("h2").IsSilent() })
		f.wantNames(time.Second, leadsTo("db", all...))
	})
}

func TestHostThatHangsInSetNamesDelaysOthersOnlyOnce(t *testing.T) {
	tier.Long(t)
	testNames(t, func(t *testing.T, f namesFixture) {
		db, _ := f.withClients(0, nil)
		f.cordon("h2", true)
		f.relays.with(func() {
			f.relays.fault = func(ctx context.Context, host string) error {
				if host != "h2" {
					return nil
				}
				<-ctx.Done()
				return ctx.Err()
			}
		})
		f.setDesired("db", 1)
		f.serving(slowSite+2*time.Second, db, 1)
		for range 50 {
			f.setDesired("db", 2)
			f.serving(2*time.Second, db, 2)
			f.setDesired("db", 1)
			f.serving(2*time.Second, db, 1)
			time.Sleep(5 * time.Second)
		}
		if got := f.condition(db, autoscaling.ConditionRelayFailing); !strings.Contains(got, "host h2") {
			t.Errorf("condition: %q", got)
		}
	})
}

func TestRelayThatFailsIsTheReasonOfALaunch(t *testing.T) {
	tier.Long(t)
	for _, class := range []providers.Class{providers.Failed, providers.Unavailable} {
		testNames(t, func(t *testing.T, f namesFixture) {
			f.relays.with(func() {
				f.relays.fault = func(context.Context, string) error { return providers.Errorf(class, "no image haproxy") }
			})
			db := f.group("db", 1, withNames("db"))
			time.Sleep(20 * time.Second)
			reason := f.View().Group(db).LastLaunchError
			if class == providers.Unavailable {
				reason = f.instances(db)[0].StatusReason
			}
			found := f.finding(string(autoscaling.ConditionRelayFailing))
			if !strings.Contains(reason.String(), "no image haproxy") || found.Severity != explain.Warning {
				t.Errorf("%s: the reason is %q, the finding %+v", class, reason, found)
			}
			f.relays.with(func() { f.relays.fault = nil })
			f.serving(2*time.Minute, db, 1)
			f.eventually(time.Minute, "cleared", func() bool { return f.condition(db, autoscaling.ConditionRelayFailing) == "" })
		})
	}
}

func TestRemovingNamesEndsTheWaitsForThem(t *testing.T) {
	tier.Long(t)
	testNames(t, func(t *testing.T, f namesFixture) {
		db, _ := f.withClients(1, nil)
		f.relays.listenOnlyWhereAccepted()
		f.setDesired("db", 2)
		time.Sleep(5 * time.Second)
		f.resign()
		f.update(db, withNames())
		f.lead()
		f.serving(time.Second, db, 2)
		f.wantNames(repairNamesEvery+time.Second, "")
	})
}

func TestNewLeaderChangesNoTarget(t *testing.T) {
	tier.Long(t)
	testNames(t, func(t *testing.T, f namesFixture) {
		f.withClients(2, nil)
		changes := f.changesDuring(func() {
			f.lead()
			time.Sleep(time.Minute)
		})
		if len(changes) > 0 || f.relays.countDials() != 2 {
			t.Errorf("changes: %v; %d dials", changes, f.relays.countDials())
		}
	})
}

func TestLeadersThatDieFinishADeploy(t *testing.T) {
	tier.Long(t)
	testNames(t, func(t *testing.T, f namesFixture) {
		db, _ := f.withClients(2, nil)
		changes := f.changesDuring(func() {
			for n := range 12 {
				f.setDesired("db", int32(3-n%2))
				time.Sleep(time.Duration(n) * 70 * time.Millisecond)
				f.lead()
				f.serving(5*time.Second, db, 3-n%2)
				f.wantNames(0, leadsTo("db", f.instances(db)...))
			}
		})
		if slices.Contains(changes["h1"], "db[]") {
			t.Errorf("changes: %v", changes)
		}
	})
}

// The machine that is newer than the saved state is a stand-in after a restore, and an instance after a take-over.
func TestRestoreTakesNoTargetAway(t *testing.T) {
	tier.Long(t)
	for _, takeOver := range []bool{false, true} {
		testNames(t, func(t *testing.T, f namesFixture) {
			db, _ := f.withClients(1, nil)
			saved := f.View()
			f.setDesired("db", 0)
			f.serving(time.Minute, db, 0)
			f.setDesired("db", 1)
			newer := f.serving(time.Minute, db, 1)[0]
			changes := f.changesDuring(func() {
				f.resign()
				restore := upkeep.Restore(saved)
				if takeOver {
					o := &outdated{fixture: f.fixture}
					o.loseAllData(t)
					*f.fixture = *o.fixture
					f.scheduler.Accepts = f.relays.accepts
					restore = upkeep.TakeOver(saved, nil)
				}
				f.replace(restore)
				f.lead()
				time.Sleep(time.Minute)
				f.replace(upkeep.ConfirmRestore(true, f.scheduler.ListHeld(t.Context(), f.View())))
				f.lead()
				time.Sleep(time.Minute)
			})
			if slices.Contains(changes["h1"], "db[]") || slices.Contains(changes["h1"], "") {
				t.Errorf("%s served, and the changes are %v", newer.ID, changes)
			}
			f.wantNames(5*time.Minute, leadsTo("db", f.serving(time.Minute, db, 1)...))
		})
	}
}

func TestLaunchMovesFromAHostThatTakesNoNames(t *testing.T) {
	tier.Long(t)
	testNames(t, func(t *testing.T, f namesFixture) {
		f.relays.with(func() {
			f.relays.fault = func(_ context.Context, host string) error {
				if host == "h2" {
					return nil
				}
				return providers.Errorf(providers.Failed, "the disk is full: %w", providers.ErrHostBroken)
			}
		})
		db := f.group("db", 2, withNames("db"))
		f.serving(3*time.Second, db, 2)
		if failures := f.View().Group(db).LaunchFailures; failures > 0 || !f.hostIs("h1").IsBroken() {
			t.Errorf("%d failures, and h1 is %+v", failures, f.hostIs("h1"))
		}
	})
}

func TestInstanceWaitsForAHostThatIsSlowToCreateItsRelay(t *testing.T) {
	tier.Long(t)
	testNames(t, func(t *testing.T, f namesFixture) {
		f.withClients(0, nil)
		f.cordon("h2", true)
		f.relays.with(func() {
			f.relays.fault = func(ctx context.Context, host string) error {
				if host == "h2" && !strings.Contains(f.relays.on(host), "cache") {
					return providers.Pause(ctx, 3*slowSite)
				}
				return nil
			}
		})
		cache := f.group("cache", 1, func(s *autoscaling.GroupSpec) { s.ServiceNames = []string{"cache"} })
		i := f.serving(time.Minute, cache, 1)[0]
		if got := f.relays.on("h2"); !strings.Contains(got, leadsTo("cache", i)) {
			t.Errorf("it is in service while h2 has %q", got)
		}
	})
}

func TestInstancePassesASlowHostOnlyOnceItsGroupSaysSo(t *testing.T) {
	tier.Long(t)
	testNames(t, func(t *testing.T, f namesFixture) {
		f.withClients(0, nil)
		f.cordon("h2", true)
		f.relays.with(func() {
			f.relays.fault = func(ctx context.Context, host string) error {
				if host != "h2" {
					return nil
				}
				return providers.Pause(ctx, slowRelays+slowSite)
			}
		})
		cache := f.group("cache", 1, withNames("cache"))
		i := f.serving(time.Minute, cache, 1)[0]
		isTold := func() bool { return strings.Contains(f.condition(cache, autoscaling.ConditionRelayFailing), "host h2") }
		f.eventually(2*time.Minute, "h2 leads to it, and the condition ends", func() bool {
			leads := strings.Contains(f.relays.on("h2"), leadsTo("cache", i))
			if !leads && !isTold() {
				t.Fatalf("it is in service without a condition, while h2 has %q", f.relays.on("h2"))
			}
			return !isTold()
		})
	})
}
