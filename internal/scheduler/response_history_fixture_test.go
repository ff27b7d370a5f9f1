package scheduler

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/core/control/controltest"
	"github.com/asctl/as/internal/core/control/controltest/story"
	"github.com/asctl/as/internal/core/judge"
	"github.com/asctl/as/internal/core/plan"
	"github.com/asctl/as/internal/core/upkeep"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
)

// watchedSite has the groups proxy and static in one pool. web, with two instances, and the exclusive api and worker
// watch both. Requests to proxy fail while api has no instance, and those to static never do.
type watchedSite struct {
	*story.Story
	second int // deploys start at 0

	rate     float64                    // requests to proxy in a second
	failing  func(*watchedSite) float64 // the share of them that fails; may be nil
	timeout  int                        // seconds for which those hang
	launch   map[string]time.Duration   // by group, beyond 4 s
	election int                        // the second at which the leader changes; 0: never

	random  *rand.Rand
	counts  map[string]providers.GroupTraffic
	leaving map[int]uint64 // clients that give up, by second
	history *responseHistory
	before  map[poolKey]reading
}

func newWatchedSite(seed uint64) *watchedSite {
	s := &watchedSite{
		Story: story.Run(), second: -300, rate: 10, launch: map[string]time.Duration{}, history: &responseHistory{},
		random: rand.New(rand.NewPCG(seed, 1)), counts: map[string]providers.GroupTraffic{}, leaving: map[int]uint64{},
	}
	for _, group := range [][2]string{
		{"proxy", "max=1 desired=1 pools=edge/web"}, {"static", "max=1 desired=1 pools=edge/web"},
		{"web", "max=2 desired=2"}, {"api", "max=1 desired=1"}, {"worker", "max=1 desired=1"},
	} {
		id := group[0]
		s.Exec("configuration " + id + " ports=80 image=v1")
		s.Exec("group " + id + " configuration=" + id + " " + group[1])
		s.edit(id, func(g *autoscaling.GroupSpec) {
			g.Rollout.OnChange = true
			if len(g.Balancers) == 0 {
				g.Rollout.Watch = []string{"missing", "proxy", "static"}
				g.Exclusive = g.Max == 1
			}
		})
	}
	s.Drive()
	return s
}

func (s *watchedSite) edit(id string, edit func(*autoscaling.GroupSpec)) {
	s.MustDo(func(tx *fsm.Tx) error {
		name := control.GroupName{Namespace: "default", ID: id}
		_, err := s.Ops.UpdateGroup(tx, controltest.EditGroup(tx.Reader, name, func(g *autoscaling.GroupSpec) {
			g.Rollout = new(g.RolloutOrDefault())
			edit(g)
		}))
		return err
	})
}

// shareOf returns the share of a group's instances in service that have the version.
func (s *watchedSite) shareOf(id string, version int32) float64 {
	var some, all float64
	for i := range s.View().Instances(s.Group(id).UID) {
		if i.State == autoscaling.InService {
			all++
			if i.Version == version {
				some++
			}
		}
	}
	return some / max(all, 1)
}

// serve lets two seconds of requests pass, and has the leader read the counts.
func (s *watchedSite) serve() {
	share := 0.0
	if s.shareOf("api", 1)+s.shareOf("api", 2) == 0 {
		share = 1
	} else if s.failing != nil {
		share = s.failing(s)
	}
	proxy := s.counts[string(s.Group("proxy").UID)]
	for at := s.random.ExpFloat64(); at < 2*s.rate; at += s.random.ExpFloat64() {
		proxy.Requests++
		switch {
		case s.random.Float64() >= share:
		case s.timeout > 0:
			proxy.Open++
			s.leaving[s.second+s.timeout]++
		default:
			proxy.Errors++
		}
	}
	proxy.Open -= int64(s.leaving[s.second])
	proxy.Unanswered += s.leaving[s.second]
	s.counts[string(s.Group("proxy").UID)] = proxy
	s.counts[string(s.Group("static").UID)] = providers.GroupTraffic{Requests: 100 * proxy.Requests}

	s.second += 2
	s.Advance(2 * time.Second)
	if s.election != 0 && s.second == s.election {
		s.history = &responseHistory{}
		s.before = nil
	}
	now := map[poolKey]reading{{"edge", "web"}: {processes: map[string]providers.Traffic{"n1": {Groups: maps.Clone(s.counts)}}}}
	s.history.add(s.View().Reader, s.Now, s.before, now)
	s.before = now
}

func (s *watchedSite) reconcile(id string) {
	group := s.Group(id).UID
	inGrace := s.election != 0 && s.second >= s.election && s.second < s.election+10
	for range 100 {
		for _, portion := range upkeep.Portions(s.View().Reader, s.Platform, group, s.Now, nil) {
			s.Write(portion)
		}
		seen := judge.Observations{Responses: s.history.watchedBy(s.View().Reader, s.Group(id), s.Now)}
		due := plan.Look(s.View().Reader, group, s.Now, plan.Outside{Seen: seen, HoldReplacements: inGrace}).Decisions
		busy := len(due) > 0
		for _, d := range due {
			s.MustDo(func(tx *fsm.Tx) error { return d.Apply(tx, s.Ops) })
		}
		for i := range s.View().Instances(group) {
			hasStarted := s.Now.Sub(i.CreateTime) >= 4*time.Second+s.launch[id]
			if hasStarted && i.State != autoscaling.InService && i.State != autoscaling.Initial {
				s.Write(func(tx *fsm.Tx) { controltest.Answer(tx, s.Ops, i) })
				busy = true
			}
		}
		if !busy {
			return
		}
	}
	panic("the passes of group " + id + " do not end")
}

// deploy gives the groups a second version, and returns how and when the refresh of the first one has ended.
func (s *watchedSite) deploy(ids ...string) string {
	for s.second < 0 {
		s.serve()
	}
	for _, id := range ids {
		s.Exec("update-configuration " + id + " ports=80 image=v2")
	}
	for ; s.second < 900; s.serve() {
		for _, id := range ids {
			s.reconcile(id)
		}
		if f := s.Group(ids[0]).Refresh; !f.Runs() {
			return fmt.Sprintf("%s after %ds: %s%s", f.State, s.second, f.Message(), f.WatchWarning)
		}
	}
	return "no end: " + s.Group(ids[0]).Refresh.Message().String()
}
