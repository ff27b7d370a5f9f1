package scheduler

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/plan"
	"github.com/asctl/as/internal/providers"
)

// surveyInterval is how soon a volume is missed that something else has removed.
const surveyInterval = time.Minute

// surveyor keeps the records of a provider's volumes in step with its engines between launches.
type surveyor struct {
	t        *term
	provider string

	// These are of the last survey.
	hosts   []string
	settled map[autoscaling.InstanceID]bool
	time    time.Time
}

func (s *surveyor) run(ctx context.Context) {
	for providers.Pause(ctx, s.t.Limits.ObserveInterval) == nil {
		if v := s.t.State.View(); v.HasLevel(5) && v.Hold() == nil {
			s.surveyIfDue(ctx, v.Reader)
		}
	}
}

// surveyIfDue asks the engines when a host has returned or an exclusive group has settled on an instance. Otherwise it
// asks only now and then, and only if there are records.
func (s *surveyor) surveyIfDue(ctx context.Context, r fsm.Reader) {
	var hosts []string
	for h := range r.Hosts(s.provider) {
		if !h.Missing && !h.IsSilent() {
			hosts = append(hosts, h.ID+" "+h.Store)
		}
	}
	settled := s.keepSettled(ctx, r)
	isOld := time.Since(s.time) >= surveyInterval && len(slices.Collect(r.VolumeHomes())) > 0
	if !isOld && slices.Equal(hosts, s.hosts) && maps.Equal(settled, s.settled) {
		return
	}
	changes, err := plan.SurveyVolumes(r, s.provider, s.t.engines(ctx, s.t.Compute[s.provider]))
	if changes != nil {
		s.t.reporter.report(fact{apply: changes})
	}
	if err != nil {
		s.t.log.Debug("volumes not listed", "provider", s.provider, "error", err)
	}
	s.settled = settled
	s.time = time.Now()
	s.hosts = hosts
	if changes != nil || err != nil { // a record that has changed meanwhile is not written
		s.hosts = nil
	}
}

// keepSettled returns the settled instances whose volumes the provider keeps. One may be older than its group's setting.
func (s *surveyor) keepSettled(ctx context.Context, r fsm.Reader) map[autoscaling.InstanceID]bool {
	settled := map[autoscaling.InstanceID]bool{}
	for g := range r.Groups("") {
		if !g.Exclusive {
			continue
		}
		i := plan.SettledInstance(r, g)
		if i == nil || i.Provider != s.provider {
			continue
		}
		if h := r.Host(i.Provider, i.Host); h == nil || h.IsSilent() {
			continue
		}
		if s.settled[i.ID] || s.keep(ctx, g, i) == nil {
			settled[i.ID] = true
		}
	}
	return settled
}

func (s *surveyor) keep(ctx context.Context, g *autoscaling.Group, i *autoscaling.Instance) error {
	ctx, cancel := context.WithTimeout(ctx, s.t.Limits.CallTimeout)
	defer cancel()
	return keepVolumes(ctx, s.t.Compute[s.provider], i.Host, i.ID, autoscaling.GroupResource(g.Namespace, g.ID))
}
