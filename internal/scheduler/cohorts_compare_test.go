package scheduler

import (
	"fmt"
	"regexp"
	"slices"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/core/control/controltest"
	"github.com/asctl/as/internal/core/control/controltest/story"
	"github.com/asctl/as/internal/core/judge"
	"github.com/asctl/as/internal/core/plan"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/sys/bubble"
	"github.com/asctl/as/test/tier"
)

// reply is what a client gets. The status 0 means that it gives up. The zero value is no request.
type reply struct {
	status int
	after  time.Duration
}

// program replies to the nth request of a second. The canary serves from second 0.
type program func(second, n int) reply

// deployUnderLoad deploys to three instances with default waits, and returns how and when the refresh has ended.
func deployUnderLoad(older, newer program, perTarget int) string {
	s := story.Run("configuration web ports=80 image=v1", "group web max=9 desired=3 configuration=web pools=edge/web", "drive")
	s.MustDo(func(tx *fsm.Tx) error {
		_, err := s.Ops.UpdateGroup(tx, controltest.EditGroup(tx.Reader, control.GroupName{Namespace: "default", ID: "web"}, func(g *autoscaling.GroupSpec) {
			g.Rollout = new(autoscaling.DefaultRollout())
			g.Rollout.OnChange, g.Rollout.MaxLatencyFactor = true, 3
		}))
		return err
	})
	s.Exec("update-configuration web ports=80 image=v2")
	group := s.Group("web").UID
	newName, oldName := plan.Cohorts(s.Group("web"))
	programs, counts := map[string]program{newName: newer, oldName: older}, map[string]*providers.CohortCounts{}
	for name := range programs {
		counts[name] = &providers.CohortCounts{Latencies: make(providers.Latencies, providers.LatencyBuckets)}
	}
	var c cohorts
	var before map[poolKey]reading
	ending := map[int][]func(){}
	for second := -20; second < 600; second++ {
		for _, target := range plan.PoolShares(s.View().Reader, group)[0].Targets {
			for n := range perTarget {
				r, cohort := programs[target.Cohort](second, n), counts[target.Cohort]
				if r == (reply{}) {
					continue
				}
				cohort.Requests++
				if r.after >= time.Second {
					cohort.Stalled++
				}
				end := second + int(r.after.Seconds())
				ending[end] = append(ending[end], func() { r.count(cohort) })
			}
		}
		for _, end := range ending[second] {
			end()
		}
		time.Sleep(time.Second)
		s.Advance(time.Second)
		if second%2 == 0 {
			continue
		}
		read := map[string]providers.CohortCounts{}
		for name, cohort := range counts {
			read[name] = *cohort
			cohort.Latencies = slices.Clone(cohort.Latencies)
		}
		now := map[poolKey]reading{{"edge", "web"}: {time.Now(), map[string]providers.Traffic{"n1": {Cohorts: read}}}}
		c.add(before, now)
		before = now
		for busy := second >= -1; busy; {
			var seen judge.Observations
			if g := s.Group("web"); g.Refresh.Advances() {
				seen.Traffic, seen.Totals = c.of(s.View().Reader, g, s.Now)
			}
			due := plan.Look(s.View().Reader, group, s.Now, plan.Outside{Seen: seen}).Decisions
			busy = len(due) > 0
			for _, d := range due {
				s.MustDo(func(tx *fsm.Tx) error { return d.Apply(tx, s.Ops) })
			}
			for i := range s.View().Instances(group) {
				if i.State != autoscaling.InService && i.State != autoscaling.Initial {
					s.Write(func(tx *fsm.Tx) { controltest.Answer(tx, s.Ops, i) })
					busy = true
				}
			}
		}
		if f := s.Group("web").Refresh; !f.Runs() {
			return fmt.Sprintf("%s after %ds: %s", f.State, second+1, f.Message())
		}
	}
	return "no end"
}

func (r reply) count(c *providers.CohortCounts) {
	c.Latencies[providers.LatencyBucket(r.after)]++
	switch r.status {
	case 0:
		c.Abandoned++
		c.Errors++
		return
	case 404:
		c.ClientErrors++
	case 500:
		c.Errors++
	}
	if r.after >= time.Second {
		c.Resumed++
	}
}

func TestADeployIsJudgedByWhatClientsGot(t *testing.T) {
	tier.Long(t)
	// during gives some of ten requests the reply for a time.
	during := func(from, to, some int, r reply) program {
		return func(second, n int) reply {
			if second >= from && second < to && n < some {
				return r
			}
			return reply{200, time.Millisecond}
		}
	}
	always := func(some int, r reply) program { return during(-99, 999, some, r) }
	good, hang, slow := always(0, reply{}), reply{0, time.Minute}, reply{200, 300 * time.Millisecond}
	const passes = `^SUCCESSFUL after \d+s: $`
	for name, c := range map[string]struct {
		older, newer program // older is nil if both behave alike
		want         string
	}{
		"good":                    {good, good, "^SUCCESSFUL after 60s: $"},
		"hangs":                   {good, always(10, hang), "^ROLLED_BACK after 22s: 100 % .* no complete response"},
		"one path hangs":          {good, always(3, hang), "^ROLLED_BACK"},
		"clients wait for ever":   {good, always(3, reply{0, time.Hour}), "^ROLLED_BACK after 150s: 30 %"},
		"hangs beside long polls": {always(3, reply{200, 25 * time.Second}), always(10, hang), "^ROLLED_BACK after 22s"},
		"a slow program hangs":    {always(10, reply{200, 2 * time.Second}), always(10, hang), "^ROLLED_BACK"},
		"long polls":              {nil, always(5, reply{200, 25 * time.Second}), passes},
		"only long polls":         {nil, always(10, reply{200, 55 * time.Second}), passes},
		"polls that clients end":  {nil, always(5, reply{0, 52 * time.Second}), passes},
		"adds long polls":         {always(10, slow), always(1, reply{200, 25 * time.Second}), passes},
		"errors beside polls":     {always(5, hang), always(3, reply{status: 500}), "^ROLLED_BACK .* failed"},
		"only 404":                {always(3, reply{status: 404}), always(10, reply{status: 404}), "^ROLLED_BACK .* 4xx"},
		"more 404":                {good, always(7, reply{status: 404}), passes},
		"404 as before":           {nil, always(10, reply{status: 404}), passes},
		"outage":                  {nil, during(3, 999, 10, reply{status: 500}), passes},
		"late outage":             {nil, during(26, 999, 10, reply{status: 500}), passes},
		"outage that hangs":       {nil, during(20, 999, 10, reply{0, 5 * time.Second}), passes},
		"slow database":           {nil, during(20, 999, 10, slow), passes},
		"slow start":              {good, during(0, 10, 10, slow), passes},
		"slow":                    {good, always(10, slow), `^ROLLED_BACK after 3\ds: the p90`},
	} {
		if c.older == nil {
			c.older = c.newer
		}
		t.Run(name, func(t *testing.T) {
			bubble.Test(t, func(t *testing.T) {
				if got := deployUnderLoad(c.older, c.newer, 10); !regexp.MustCompile(c.want).MatchString(got) {
					t.Errorf("got %q, want %s", got, c.want)
				}
			})
		})
	}
	bubble.Test(t, func(t *testing.T) {
		if got := deployUnderLoad(good, good, 0); !regexp.MustCompile("^SUCCESSFUL .* too little traffic").MatchString(got) {
			t.Errorf("without requests: %s", got)
		}
	})
}

func TestADeployOnAQuietSite(t *testing.T) {
	tier.Long(t)
	type burst struct {
		requests int // to each instance
		reply
	}
	type visits map[int]burst // by second; the last old instance leaves at 30
	programOf := func(v visits) program {
		return func(second, n int) reply {
			if n < v[second].requests {
				return v[second].reply
			}
			return reply{}
		}
	}
	ok, notFound, silence := reply{200, time.Millisecond}, reply{status: 404}, reply{0, time.Hour}
	one, page, poll := burst{1, ok}, burst{10, ok}, burst{1, reply{0, 50 * time.Second}}
	for name, c := range map[string]struct {
		older, newer visits
		want         string
	}{
		"a slow first page":      {visits{24: page}, visits{24: {6, reply{200, 4 * time.Second}}}, "^SUCCESSFUL"},
		"a page that hangs":      {visits{24: page}, visits{24: {6, silence}}, "^ROLLED_BACK"},
		"one long poll":          {visits{5: one}, visits{9: {1, silence}}, "^SUCCESSFUL"},
		"one tab that polls":     {visits{-9: page, -5: poll}, visits{25: poll, 75: poll, 125: poll}, "^SUCCESSFUL"},
		"one client that hangs":  {visits{-9: page}, visits{25: poll, 75: poll, 125: poll}, "^ROLLED_BACK"},
		"idle streams move over": {visits{5: one}, visits{32: {3, silence}}, "^SUCCESSFUL"},
		"a scanner":              {visits{5: one}, visits{40: {30, notFound}}, "^SUCCESSFUL"},
		"a scanner and visitors": {visits{5: page}, visits{5: page, 40: {99, notFound}}, "^SUCCESSFUL"},
		"visitors get 404":       {visits{5: page}, visits{40: {10, notFound}}, "^ROLLED_BACK .* 4xx"},
		"the canary gives 404":   {visits{5: {5, ok}}, visits{5: {5, notFound}}, "^ROLLED_BACK .* 4xx"},
		"an outage at the end":   {visits{5: page}, visits{40: {10, reply{status: 500}}}, "^ROLLED_BACK .* an outage"},
	} {
		t.Run(name, func(t *testing.T) {
			bubble.Test(t, func(t *testing.T) {
				got := deployUnderLoad(programOf(c.older), programOf(c.newer), 99)
				if !regexp.MustCompile(c.want).MatchString(got) {
					t.Errorf("got %q, want %s", got, c.want)
				}
			})
		})
	}
}
