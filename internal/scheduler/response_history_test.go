package scheduler

import (
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/judge"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/test/tier"
)

func TestADeployIsJudgedByTheGroupsThatItWatches(t *testing.T) {
	tier.Long(t)
	type option = func(*watchedSite)
	failing := func(share func(*watchedSite) float64) option {
		return func(s *watchedSite) {
			other := s.failing
			s.failing = share
			if other != nil {
				s.failing = func(s *watchedSite) float64 { return max(share(s), other(s)) }
			}
		}
	}
	broken := func(id string, version int32) option {
		return failing(func(s *watchedSite) float64 { return s.shareOf(id, version) })
	}
	outage := func(from, to int, share float64) option {
		return failing(func(s *watchedSite) float64 {
			if s.second >= from && s.second < to {
				return share
			}
			return 0
		})
	}
	rollout := func(edit func(*autoscaling.Rollout)) option {
		return func(s *watchedSite) { s.edit("web", func(g *autoscaling.GroupSpec) { edit(g.Rollout) }) }
	}
	watch := func(ids ...string) option { return rollout(func(r *autoscaling.Rollout) { r.Watch = ids }) }
	rate := func(rate float64) option { return func(s *watchedSite) { s.rate = rate } }
	election := func(second int) option { return func(s *watchedSite) { s.election = second } }
	gap := func(id string, d time.Duration) option { return func(s *watchedSite) { s.launch[id] = d } }
	hang := func(s *watchedSite) { s.timeout = 20 }
	oneBurst := func(s *watchedSite) float64 {
		if s.second >= 0 {
			s.rate = 0
		}
		if s.second == 60 {
			s.rate = 16
		}
		return 0
	}
	bad := broken("web", 2)
	const (
		passes    = `^SUCCESSFUL after \d+s: $`
		rollsBack = `^ROLLED_BACK .* requests to group proxy failed, against \d+ of \d+ before`
		warns     = `^SUCCESSFUL .* not judged by .*: too few requests`
	)
	check := func(name, groups, want string, options ...option) {
		t.Run(name, func(t *testing.T) {
			s := newWatchedSite(1)
			for _, set := range options {
				set(s)
			}
			if got := s.deploy(strings.Fields(groups)...); !regexp.MustCompile(want).MatchString(got) {
				t.Errorf("got %q, want %s", got, want)
			}
		})
	}
	check("good", "web", `^SUCCESSFUL after 7\ds: $`)
	check("a bad canary beside two old instances", "web", `^ROLLED_BACK after [23]\ds`, bad)
	check("bad, and nothing is watched", "web", passes, bad, watch())
	check("bad, and errors are not compared", "web", passes, bad, rollout(func(r *autoscaling.Rollout) { r.MaxErrorPercent = 100 }))
	check("bad, without rollback", "web", "^FAILED", bad, rollout(func(r *autoscaling.Rollout) { r.AutoRollback = false }))
	check("hangs", "web", rollsBack, bad, hang)
	check("fails in the last seconds", "web", rollsBack, outage(62, 999, 1))

	check("good after a gap", "api", passes, gap("api", 40*time.Second))
	check("bad after a gap", "api", rollsBack, gap("api", 40*time.Second), broken("api", 2))
	check("good beside the gap of another", "web api worker proxy", passes, gap("api", 40*time.Second))
	check("two gaps", "worker api", passes, gap("api", 80*time.Second))
	check("bad among others", "web api worker proxy", rollsBack, bad)
	check("bad beside a long gap", "web worker", rollsBack, bad, gap("worker", 80*time.Second))
	check("a gap without an end", "web worker", warns, gap("worker", time.Hour))

	check("a long outage", "web", warns, watch("proxy"), outage(-999, 999, 1))
	check("an outage since a moment", "web", passes, outage(0, 999, 1))
	check("an outage before a gap", "api", passes, outage(-2, 999, 1))
	check("an outage that hangs", "web", passes, outage(-2, 999, 1), hang)
	check("a partial outage", "web", passes, outage(-10, 999, 0.4))
	check("a brief outage", "web", passes, outage(20, 28, 1))
	check("mends an outage", "web", passes, watch("proxy"), broken("web", 1))
	check("bad in a partial outage", "web", rollsBack, bad, outage(-999, 999, 0.3))
	check("bad after an outage", "web", rollsBack, bad, outage(-50, -10, 1))

	check("bad on a quiet site", "web", rollsBack, bad, rate(0.3))
	check("bad, with one burst of requests", "web", rollsBack, bad, failing(oneBurst))
	check("hardly any requests", "web", warns, watch("proxy"), rate(0.05))
	check("no requests", "web", warns, bad, rate(0))
	check("no group to watch", "web", "^SUCCESSFUL .* of missing, api: no such group", watch("missing", "api"))

	for _, second := range []int{2, 6, 16, 36} {
		check("bad, with a new leader", "web", rollsBack, bad, election(second))
		check("an outage, with a new leader", "web", passes, outage(-10, 999, 1), election(second))
		check("a brief outage, with a new leader", "web", passes, outage(8, 14, 1), election(second))
	}
}

func TestNoiseInAWatchedGroupRarelyDecidesADeploy(t *testing.T) {
	tier.Long(t, "simulations")
	deploys := 40
	if tier.In("simulations") {
		deploys = 400
	}
	var rolledBack, missed int
	for seed := range uint64(deploys) {
		rate := []float64{0.3, 1, 5, 50}[seed%4]
		noise := []float64{0.01, 0.05, 0.1, 0.2, 0.5}[seed%5]
		good := newWatchedSite(seed)
		good.rate = rate
		good.failing = func(s *watchedSite) float64 { return 2 * noise * s.random.Float64() }
		if got := good.deploy("web"); !strings.HasPrefix(got, "SUCCESSFUL") {
			t.Logf("seed %d, good: %s", seed, got)
			rolledBack++
		}
		if rate < 1 || noise > 0.1 {
			continue
		}
		bad := newWatchedSite(seed)
		bad.rate = rate
		bad.failing = func(s *watchedSite) float64 { return max(good.failing(s), s.shareOf("web", 2)) }
		if got := bad.deploy("web"); !strings.HasPrefix(got, "ROLLED_BACK") {
			t.Logf("seed %d, bad: %s", seed, got)
			missed++
		}
	}
	if most := max(1, deploys/100); rolledBack > most || missed > most {
		t.Errorf("%d of %d good deploys were rolled back, and %d bad ones were not", rolledBack, deploys, missed)
	}
}

func TestOnlyResponsesOfAKnownTimeEnterTheHistory(t *testing.T) {
	g := &autoscaling.Group{}
	g.Balancers = []autoscaling.BalancerRef{{Provider: "edge", Pool: "web"}, {Provider: "edge", Pool: "web"}}
	before := map[poolKey]reading{{"edge", "web"}: {processes: map[string]providers.Traffic{
		"steady": {Requests: 10, Errors: 1}, "restarts": {Requests: 99}, "returns": {Silent: true}, "leaves": {Open: 7},
	}}}
	many := providers.Traffic{Requests: 50, Errors: 50}
	now := map[poolKey]reading{{"edge", "web"}: {processes: map[string]providers.Traffic{
		"steady": {Requests: 30, Errors: 3, Unanswered: 1}, "restarts": many, "returns": many, "joins": many, "leaves": {Silent: true},
	}}}
	if got := responsesBetween(before, now, g); got != (judge.ResponseSample{Requests: 20, Errors: 3}) {
		t.Errorf("got %+v, want only the increase of the steady process", got)
	}
}

func TestTheHistoryOfResponsesIsBounded(t *testing.T) {
	s := newWatchedSite(1)
	for range 3 * maxHistorySamples {
		s.serve()
	}
	if n := len(s.history.of(s.Group("proxy"), s.Now).Samples); n != maxHistorySamples {
		t.Errorf("a busy group has %d samples", n)
	}
	s.rate = 0
	s.Advance(historyRetention)
	s.serve()
	if len(s.history.samples) > 0 {
		t.Errorf("%d idle groups have samples", len(s.history.samples))
	}
}
