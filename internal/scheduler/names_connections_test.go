package scheduler

import (
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
)

// connect gives each instance of the group that many connections, and waits for the next count.
func (f namesFixture) connect(group autoscaling.UID, each, unknown int) {
	counts := map[string]int{"": unknown}
	for _, i := range f.instances(group) {
		counts[string(i.ID)] = each
	}
	f.relays.with(func() { f.relays.clients = counts })
	time.Sleep(clientsPause + time.Second)
}

func TestConditionsFollowTheConnectionsToAService(t *testing.T) {
	testNames(t, func(t *testing.T, f namesFixture) {
		db, web := f.withClients(1, func(s *autoscaling.GroupSpec) { s.MaxConnections = 99 })
		bystander := f.group("bystander", 1, nil)
		want := func(warning, reason string) {
			t.Helper()
			got := f.finding(string(autoscaling.ConditionConnectionsMayRunOut)).Problem
			if !strings.Contains(got, warning) || (got == "") != (warning == "") {
				t.Errorf("the warning is %q, want %q", got, warning)
			}
			low := f.View().Group(web).ConditionOf(autoscaling.ConditionConnectionsLow)
			isUsedUp := f.View().Group(web).UsedUpConnections() != ""
			if low.Reason != reason || isUsedUp != (reason == autoscaling.ConnectionsUsedUp) {
				t.Errorf("web has %+v, used up: %t; want %q", low, isUsedUp, reason)
			}
			if got := f.View().Group(bystander).LowConnections(); got != "" {
				t.Errorf("a group that never connects has %q", got)
			}
		}

		f.connect(web, 9, 0) // for 10 instances and a canary
		want("", "")
		f.connect(web, 10, 0)
		want("need 110 connections, and db takes 99", "")
		f.connect(web, 10, 70)
		want("other containers keep 70", autoscaling.ConnectionsTooFewLeft)
		f.connect(web, 49, 0)
		want("web keeps 49", autoscaling.ConnectionsUsedUp)

		revision := f.View().Group(web).Revision
		f.resign()
		f.lead()
		time.Sleep(clientsPause)
		f.connect(web, 1, 0)
		want("web keeps 49", autoscaling.ConnectionsUsedUp)
		if f.View().Group(web).Revision != revision {
			t.Error("a lasting shortage was written again")
		}
		time.Sleep(time.Minute)
		want("web keeps 49", "")
		time.Sleep(10 * time.Minute)
		want("", "")

		f.connect(web, 49, 0)
		f.update(db, withNames())
		time.Sleep(time.Second)
		want("", "")
	})
}

func TestANewLeaderEndsTheShortageOfAServiceThatIsGone(t *testing.T) {
	testNames(t, func(t *testing.T, f namesFixture) {
		db, web := f.withClients(1, func(s *autoscaling.GroupSpec) { s.MaxConnections = 10 })
		f.connect(web, 5, 0)
		if f.View().Group(web).UsedUpConnections() == "" {
			t.Fatal("the connections are not used up")
		}

		// The old leader removes the relays, and loses its majority before it clears the conditions.
		f.resign()
		f.update(db, withNames())
		f.relays.with(func() { clear(f.relays.names) })
		f.lead()
		time.Sleep(time.Minute)
		for _, group := range []autoscaling.UID{db, web} {
			if g := f.View().Group(group); len(g.Conditions) > 0 {
				t.Errorf("%s keeps %v", g.ID, g.Conditions)
			}
		}
	})
}
