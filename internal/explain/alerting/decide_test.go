package alerting_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/upkeep"
	"github.com/asctl/as/internal/explain"
	"github.com/asctl/as/internal/explain/alerting"
	"github.com/asctl/as/internal/fsm"
)

const (
	warnings = autoscaling.FindingsWarning
	errors   = autoscaling.FindingsError
)

func TestAFindingIsToldAfterAMinuteAndItsEndAfterFive(t *testing.T) {
	w := newWorld(t, warnings)
	w.add(ofGroup(explain.Warning, "A", "web"), ofGroup(explain.Notice, "NOTICE", "web"), ofGroup(explain.Error, "BRIEF", "web"))
	w.run(50 * time.Second)
	w.remove("BRIEF")
	w.run(550 * time.Second)
	w.remove("A")
	w.run(time.Hour)
	w.expect("1m0s +A", "15m0s -A")
	if entries := w.View().AlertLedger(target).Entries; len(entries) > 0 {
		t.Errorf("the ledger keeps %+v", entries)
	}
}

func TestAFindingThatIsOnAndOffForAnHourSendsTwoMessagesWheneverTheLeaderDies(t *testing.T) {
	for kill := time.Duration(0); kill < 70*time.Minute; kill += max(interval, kill/10/interval*interval) {
		w := newWorld(t, warnings)
		w.blindFor = 90 * time.Second
		for passed := time.Duration(0); passed < 75*time.Minute; passed += interval {
			w.observed = nil
			if passed < time.Hour && passed%(4*time.Minute) < 2*time.Minute {
				w.observed = []explain.Finding{ofGroup(explain.Warning, "A", "web")}
			}
			if passed == kill {
				w.leaderSince = w.Now
			}
			w.run(interval)
		}
		if len(w.alerts) != 2 || len(w.alerts[0].Began) != 1 || w.times[1] < 63*time.Minute {
			t.Errorf("with a new leader at %s, there are messages at %v", kill, w.times)
		}
	}
}

func TestAFindingThatKeepsReturningBecomesOneProblem(t *testing.T) {
	w := newWorld(t, errors)
	comeAndGo := func() {
		w.add(ofGroup(explain.Error, "A", "web"))
		w.run(3 * time.Minute)
		w.remove("A")
		w.run(9 * time.Minute)
	}
	for range 120 {
		comeAndGo()
	}
	w.run(2 * time.Hour)
	w.expect("1m0s +A", "8m0s -A", "13m0s +A", "20m0s -A", "25m0s +A", "24h51m0s -A")
	comeAndGo()
	w.expect("26h1m0s +A", "26h8m0s -A")
}

func TestANewLeaderThatCannotSeeAFindingYetNeitherEndsNorLosesIt(t *testing.T) {
	w := newWorld(t, warnings)
	w.blindFor = 90 * time.Second
	w.observed = []explain.Finding{ofGroup(explain.Warning, "A", "web")}
	w.run(30 * time.Second)
	w.leaderSince = w.Now
	w.run(100 * time.Second)
	w.expect("2m0s +A")
	for range 10 { // none of these leaders sees it
		w.leaderSince = w.Now
		w.run(time.Minute)
	}
	w.run(time.Hour)
	w.expect()
}

func TestTheFindingsOfANodeDoNotEndBecauseItIsUnreachable(t *testing.T) {
	w := newWorld(t, warnings)
	w.observed = []explain.Finding{finding(explain.Warning, "DISK_LOW", "nodes/n1")}
	w.run(2 * time.Minute)
	w.observed = []explain.Finding{finding(explain.Error, "NODE_UNREACHABLE", "nodes/n1")}
	w.run(time.Hour)
	w.expect("1m0s +DISK_LOW", "3m0s +NODE_UNREACHABLE")
}

func TestFindingsThatBeginOrEndWithinThirtySecondsAreOneMessage(t *testing.T) {
	w := newWorld(t, warnings)
	w.add(ofGroup(explain.Warning, "A", "web"))
	w.run(30 * time.Second)
	w.add(ofGroup(explain.Error, "B", "api"))
	w.run(30 * time.Second)
	w.add(ofGroup(explain.Error, "C", "api"))
	w.run(9 * time.Minute)
	w.expect("1m30s +B +A", "2m0s +C")
	w.remove("A")
	w.run(30 * time.Second)
	w.found = nil
	w.run(time.Hour)
	w.expect("15m30s -B -C -A")
}

func TestAHostIsToldOnceWithAllThatItCausesAndOnceWhenItIsBack(t *testing.T) {
	for _, least := range []autoscaling.FindingSeverity{warnings, errors} {
		w := newWorld(t, least)
		w.addHost()
		w.add(finding(explain.Error, "NODE_UNREACHABLE", "nodes/n1"))
		w.run(40 * time.Second)
		w.setSilent(true)
		w.add(ofGroup(explain.Error, "NO_HEALTHY_INSTANCE", "web"))
		w.run(2 * time.Minute)
		w.expect("1m0s +HOST_UNREACHABLE +NODE_UNREACHABLE +NO_HEALTHY_INSTANCE")
		if text := w.last().Text(); !strings.Contains(text, "Affected groups: web.") {
			t.Errorf("it does not name the group:\n%s", text)
		}
		w.remove("NO_HEALTHY_INSTANCE")
		w.add(ofGroup(explain.Error, "NO_CAPACITY", "web"))
		w.run(time.Hour)
		w.setSilent(false)
		w.run(2 * time.Minute)
		w.found = nil
		w.run(time.Hour)
		w.expect("1h9m40s -HOST_UNREACHABLE -NODE_UNREACHABLE -NO_HEALTHY_INSTANCE")
	}
}

func TestAHostHidesNothingThatItDoesNotCause(t *testing.T) {
	for name, c := range map[string]struct {
		after time.Duration
		found explain.Finding
		want  string
	}{
		"another group": {2 * time.Minute, ofGroup(explain.Error, "NO_CAPACITY", "other"), "3m0s +NO_CAPACITY"},
		"another kind":  {2 * time.Minute, ofGroup(explain.Error, "NOT_ROLLED_OUT", "web"), "3m0s +NOT_ROLLED_OUT"},
		"another node":  {2 * time.Minute, finding(explain.Error, "NODE_UNREACHABLE", "nodes/n2"), "3m0s +NODE_UNREACHABLE"},
		"much later":    {20 * time.Minute, ofGroup(explain.Error, "NO_CAPACITY", "web"), "21m0s +NO_CAPACITY"},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, warnings)
			w.addHost()
			w.setSilent(true)
			w.run(c.after)
			w.add(c.found)
			w.run(10 * time.Minute)
			w.expect("1m0s +HOST_UNREACHABLE", c.want)
		})
	}
}

func TestAnEffectIsToldIfItOutlastsItsHostOrComesBackLater(t *testing.T) {
	w := newWorld(t, warnings)
	w.addHost()
	w.setSilent(true)
	w.add(ofGroup(explain.Error, "NOTHING_IN_SERVICE", "web"))
	w.run(2 * time.Minute)
	w.remove("NOTHING_IN_SERVICE")
	w.add(ofGroup(explain.Error, "NO_CAPACITY", "web"))
	w.run(58 * time.Minute)
	w.expect("1m0s +HOST_UNREACHABLE +NOTHING_IN_SERVICE")
	w.setSilent(false)
	w.run(10 * time.Minute)
	w.expect("1h5m0s +NO_CAPACITY -HOST_UNREACHABLE -NOTHING_IN_SERVICE")

	w.setSilent(true)
	w.add(ofGroup(explain.Error, "NOTHING_IN_SERVICE", "web"))
	w.run(2 * time.Minute)
	w.remove("NOTHING_IN_SERVICE")
	w.run(48 * time.Minute)
	w.add(ofGroup(explain.Error, "NOTHING_IN_SERVICE", "web"))
	w.run(10 * time.Minute)
	w.expect("1h11m0s +HOST_UNREACHABLE +NOTHING_IN_SERVICE", "2h1m0s +NOTHING_IN_SERVICE")
}

func TestAWarningIsToldEachTimeThatItBecomesAnError(t *testing.T) {
	for least, want := range map[autoscaling.FindingSeverity][]string{
		warnings: {"1m0s +A", "11m0s +A", "31m0s +A", "45m0s -A"},
		errors:   {"11m0s +A", "25m0s -A", "31m0s +A", "45m0s -A"},
	} {
		w := newWorld(t, least)
		for _, severity := range []explain.Severity{explain.Warning, explain.Error, explain.Warning, explain.Error} {
			w.found = []explain.Finding{ofGroup(severity, "A", "web")}
			w.run(10 * time.Minute)
		}
		w.found = nil
		w.run(10 * time.Minute)
		w.expect(want...)
	}
}

func TestAHostThatBecomesAnErrorMustLastAsOneAndHidesNoLaterError(t *testing.T) {
	w := newWorld(t, errors)
	w.addHost()
	w.setSilent(true)
	w.run(time.Minute)
	untold := w.View().AlertLedger(target)
	w.run(9 * time.Minute)
	if w.View().AlertLedger(target) != untold {
		t.Error("a host that is not told causes writes")
	}
	w.found[0].Severity = explain.Error
	w.run(2 * time.Minute)
	w.expect("11m0s +HOST_UNREACHABLE")

	w = newWorld(t, warnings)
	w.addHost()
	w.setSilent(true)
	w.add(ofGroup(explain.Warning, "REQUESTS_FAILING", "web"))
	w.run(20 * time.Minute)
	w.found[1].Severity = explain.Error
	w.run(2 * time.Minute)
	w.expect("1m0s +HOST_UNREACHABLE +REQUESTS_FAILING", "21m0s +REQUESTS_FAILING")
}

func TestTheFindingOfAnInstanceDoesNotEndBecauseItsHostGoesSilent(t *testing.T) {
	w := newWorld(t, warnings)
	w.addHost()
	for i := range w.View().Instances(w.Group("web").UID) {
		w.add(ofGroup(explain.Warning, "CHECK_FAILING", "web/instances/"+string(i.ID)))
	}
	w.run(2 * time.Minute)
	w.setSilent(true)
	w.run(20 * time.Minute)
	w.expect("1m0s +CHECK_FAILING", "3m0s +HOST_UNREACHABLE +CHECK_FAILING")
}

func TestAfterARestoreATargetHearsAgainOfWhatLasts(t *testing.T) {
	w := newWorld(t, warnings)
	w.add(ofGroup(explain.Warning, "A", "web"), ofGroup(explain.Warning, "B", "web"))
	w.run(10 * time.Minute)
	w.remove("A")
	w.Write(func(tx *fsm.Tx) {
		upkeep.HoldCluster(tx, autoscaling.Hold{})
		confirmed := *tx.Cluster()
		confirmed.Hold = nil
		tx.PutCluster(&confirmed)
	})
	w.run(10 * time.Minute)
	w.expect("1m0s +A +B", "10m0s +B", "15m0s -A")
}

func TestOnlyErrorsAreRepeatedOnceADay(t *testing.T) {
	w := newWorld(t, warnings)
	w.add(ofGroup(explain.Error, "E", "web"), ofGroup(explain.Warning, "W", "web"))
	w.run(49 * time.Hour)
	w.expect("1m0s +E +W", "24h1m0s =E", "48h1m0s =E")
}

func TestTheTwentiethMessageOfAnHourSaysHowManyAreHeldBackAndNoneIsLost(t *testing.T) {
	w := newWorld(t, warnings)
	for n := range 100 {
		w.add(ofGroup(explain.Error, "A", fmt.Sprint("g", n)))
		w.run(2 * time.Minute)
	}
	w.run(time.Hour)
	if a := w.alerts[19]; a.HeldBack != 1 || len(a.Began) != 0 || !strings.Contains(a.Text(), "held back until 2027-01-15 09:01 UTC") {
		t.Errorf("the 20th message is %+v:\n%s", a, a.Text())
	}
	told := 0
	for n, a := range w.alerts {
		told += len(a.Began) + int(a.Omitted)
		if n >= 20 && w.times[n]-w.times[n-20] < time.Hour {
			t.Errorf("21 messages from %s to %s", w.times[n-20], w.times[n])
		}
	}
	if told != 100 {
		t.Errorf("%d of 100 findings are told", told)
	}
}

func TestMessagesAndLedgersAreBoundedAndWarningsLeaveSpaceForErrors(t *testing.T) {
	w := newWorld(t, warnings)
	for n := range 1000 {
		f := ofGroup(explain.Warning, "W", fmt.Sprint("g", n))
		f.Cause = strings.Repeat("é\n", 5000)
		w.add(f)
	}
	w.run(2 * time.Minute)
	a := w.last()
	counted := int(a.Omitted)
	for _, f := range a.Began {
		counted += 1 + int(f.Others)
	}
	if len(w.alerts) != 1 || counted != 1000 || len(a.Text()) > 10_000 || len(a.Subject()) > 200 {
		t.Errorf("%d messages, with %d findings in %d bytes", len(w.alerts), counted, len(a.Text()))
	}
	w.taken = 1
	w.add(ofGroup(explain.Error, "E", "web"))
	w.run(2 * time.Minute)
	w.expect("3m0s +E")
}

func TestInstancesThatComeAndGoWithOneProblemAreOneFindingAndNoWrites(t *testing.T) {
	w := newWorld(t, warnings)
	var settled *autoscaling.AlertLedger
	for n := range 60 {
		w.found = []explain.Finding{
			ofGroup(explain.Warning, "STEP_FAILING", fmt.Sprint("web/instances/i-", n)),
			ofGroup(explain.Warning, "STEP_FAILING", fmt.Sprint("web/instances/i-", n+1)),
		}
		w.run(30 * time.Second)
		if n == 5 {
			settled = w.View().AlertLedger(target)
		}
	}
	w.expect("1m0s +STEP_FAILING")
	if w.last().Began[0].Others != 1 || w.View().AlertLedger(target) != settled {
		t.Errorf("the message is %+v, or the ledger was written again", w.last())
	}
}

func TestATargetOfOneNamespaceLearnsNothingOfOthers(t *testing.T) {
	w := newWorld(t, warnings)
	w.addHost()
	w.setSilent(true)
	own := ofGroup(explain.Error, "NO_CAPACITY", "web")
	own.Cause = "Group hidden/x needs it."
	w.add(own, finding(explain.Error, "FOREIGN", "namespaces/default2/groups/web"), finding(explain.Error, "ORPHAN", "namespaces/default"))
	w.run(2 * time.Minute)
	w.expect("1m0s +HOST_UNREACHABLE +FOREIGN +NO_CAPACITY +ORPHAN")
	w.edit(func(t *autoscaling.NotificationTarget) { t.AllNamespaces = false })
	w.run(2 * time.Minute)
	w.expect("3m0s +NO_CAPACITY")
	if text := w.last().Text(); strings.Contains(text, "hidden/x") {
		t.Errorf("it names another group:\n%s", text)
	}
	w.found = nil
	w.run(10 * time.Minute)
	w.expect("9m0s -NO_CAPACITY")
}

func TestATargetHearsOfOtherTargetsThatFailButNotOfItself(t *testing.T) {
	w := newWorld(t, warnings)
	w.add(finding(explain.Error, "OWN", autoscaling.NotificationTargetResource("default", "ops")))
	w.add(finding(explain.Error, "OTHER", autoscaling.NotificationTargetResource("default", "mail")))
	w.run(time.Hour)
	w.expect("1m0s +OTHER")
}

func TestADisabledTargetAndAHeldStateCatchUpLater(t *testing.T) {
	for name, pause := range map[string]func(w *world, on bool){
		"disabled": func(w *world, on bool) { w.edit(func(t *autoscaling.NotificationTarget) { t.Disabled = on }) },
		"held": func(w *world, on bool) {
			w.Write(func(tx *fsm.Tx) {
				c := *tx.Cluster()
				c.Hold = map[bool]*autoscaling.Hold{true: {}}[on]
				tx.PutCluster(&c)
			})
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, warnings)
			w.add(ofGroup(explain.Error, "A", "web"), ofGroup(explain.Error, "B", "web"))
			w.run(10 * time.Minute)
			pause(w, true)
			w.remove("A")
			w.add(ofGroup(explain.Error, "C", "web"))
			w.run(10 * time.Minute)
			pause(w, false)
			w.run(10 * time.Minute)
			w.expect("1m0s +A +B", "21m0s +C", "25m0s -A")
		})
	}
}

func TestTimeThatIsSetBackDelaysNothing(t *testing.T) {
	w := newWorld(t, warnings)
	w.add(ofGroup(explain.Error, "A", "web"))
	w.run(30 * time.Second)
	past := w.Now.Add(-48 * time.Hour)
	c := alerting.NewCheck(w.View().Reader, "", alerting.Findings{Stored: w.found}, past, 0)
	if l := alerting.Decide(w.View().Reader, target, c).Ledger; l == nil || l.Entries[0].SeenSince != past {
		t.Errorf("the ledger becomes %+v", l)
	}
}

// Whatever comes and goes, the target ends up knowing of exactly the findings that stay.
func TestEachTargetEndsUpWithTheTruth(t *testing.T) {
	all := []explain.Finding{
		finding(explain.Error, "NODE_UNREACHABLE", "nodes/n1"), ofGroup(explain.Error, "NO_CAPACITY", "web"),
		ofGroup(explain.Warning, "BELOW_DESIRED", "web"), ofGroup(explain.Warning, "A", "other"),
	}
	rapid.Check(t, func(r *rapid.T) {
		w := newWorld(t, warnings)
		w.addHost()
		for range rapid.IntRange(1, 20).Draw(r, "steps") {
			w.observed = slices.DeleteFunc(slices.Clone(all), func(explain.Finding) bool { return rapid.Bool().Draw(r, "gone") })
			w.setSilent(rapid.Bool().Draw(r, "silent"))
			if rapid.IntRange(0, 9).Draw(r, "failover") == 9 {
				w.leaderSince = w.Now
			}
			w.run(time.Duration(rapid.IntRange(1, 40).Draw(r, "checks")) * interval)
		}
		w.setSilent(false)
		w.run(20 * time.Minute)
		w.Advance(time.Hour) // for the limit
		w.run(time.Minute)
		known := map[string]bool{}
		for _, a := range w.alerts {
			for _, f := range a.Began {
				known[f.Kind] = true
			}
			for _, f := range a.Ended {
				delete(known, f.Kind)
			}
		}
		isUnknown := func(f explain.Finding) bool { return !known[f.Kind] }
		if len(known) != len(w.observed) || slices.ContainsFunc(w.observed, isUnknown) {
			r.Fatalf("it knows of %v, and there are %v", known, w.observed)
		}
	})
}
