package scheduler

import (
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/test/tier"
)

// attempt lets the host's relay make an attempt each second.
func (f namesFixture) attempt(host string, during time.Duration, fails bool) {
	for range during / time.Second {
		f.relays.with(func() {
			counters := f.relays.attempts[host]
			counters.Begun++
			if fails {
				counters.Failed++
			}
			f.relays.attempts[host] = counters
		})
		time.Sleep(time.Second)
	}
}

// remoteDatabase returns a group with one instance, its host, and the other one.
func (f namesFixture) remoteDatabase() (db autoscaling.UID, home, client string) {
	db, _ = f.withClients(1, nil)
	home = f.instances(db)[0].Host
	client = map[string]string{"h1": "h2", "h2": "h1"}[home]
	f.attempt(client, time.Minute, false)
	return db, home, client
}

func (f namesFixture) wantPathFinding(when string, texts ...string) {
	f.t.Helper()
	found := f.finding(string(autoscaling.ConditionRelayFailing))
	if len(texts) == 0 && found.Kind != "" {
		f.t.Fatalf("%s, there is the finding %+v", when, found)
	}
	for _, text := range texts {
		if !strings.Contains(found.Problem, text) {
			f.t.Fatalf("%s, the finding lacks %q: %+v", when, text, found)
		}
	}
}

func TestARelayThatCannotConnectIsAFindingUntilItCan(t *testing.T) {
	tier.Long(t)
	testNames(t, func(t *testing.T, f namesFixture) {
		_, _, client := f.remoteDatabase()
		dials := f.relays.countDials()
		f.attempt(client, 45*time.Second, true)
		f.wantPathFinding("after 45 s", "from host "+client+" to db:5432", "--allow-from", "between the hosts")
		f.attempt(client, 10*time.Minute, true)
		if got := f.relays.countDials() - dials; got != 2 {
			t.Errorf("the leader has connected %d times", got)
		}
		f.attempt(client, 20*time.Second, false)
		f.wantPathFinding("after connections have succeeded")

		f.attempt(client, 45*time.Second, true)
		f.wantPathFinding("after new failures", client)
		time.Sleep(2*time.Minute + 20*time.Second)
		f.wantPathFinding("without clients")
	})
}

func TestATargetThatRestartsIsNoFinding(t *testing.T) {
	tier.Long(t)
	testNames(t, func(_ *testing.T, f namesFixture) {
		_, _, client := f.remoteDatabase()
		for down := time.Second; down < time.Minute; down += time.Second {
			f.relays.listen(false)
			f.attempt(client, down, true)
			f.relays.listen(true)
			f.attempt(client, 2*time.Second, true) // HAProxy counts a failure when it begins the next attempt
			f.attempt(client, time.Second, false)
			time.Sleep(30 * time.Second)
			f.wantPathFinding("after an outage of " + down.String())
			if down%(3*time.Second) == 0 { // after the other outages, the client keeps its one connection
				f.attempt(client, time.Second, false)
				time.Sleep(2 * pathsPause)
			}
		}
	})
}

func TestAHostWithAStaleTableIsNamed(t *testing.T) {
	tier.Long(t)
	testNames(t, func(_ *testing.T, f namesFixture) {
		db, home, client := f.remoteDatabase()
		f.update(db, func(s *autoscaling.GroupSpec) { s.Exclusive = true; s.Max = 1 })
		f.relays.SwitchOff(home, true)
		f.attempt(client, time.Minute, true)
		f.wantPathFinding("after a minute", "from host "+client, "the engine of "+home+" does not respond")
	})
}
