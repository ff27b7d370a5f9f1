package scheduler

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/inspect"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
)

// surveyInterval is how soon a volume is missed that something else has removed.
const surveyInterval = time.Minute

// surveyor keeps the records of a provider's volumes in step with its engines between launches.
type surveyor struct {
	t            *term
	provider     string
	keepsVolumes bool

	asked map[autoscaling.InstanceID]time.Time // when each machine that needs a survey had its last one

	// These are of the last survey.
	hosts   []string
	settled map[autoscaling.InstanceID]bool
	time    time.Time
}

func (s *surveyor) run(ctx context.Context) {
	s.asked = map[autoscaling.InstanceID]time.Time{}
	for providers.Pause(ctx, s.t.Limits.ObserveInterval) == nil {
		v := s.t.State.View()
		if v.Hold() != nil {
			continue
		}
		if s.keepsVolumes {
			s.surveyIfDue(ctx, v.Reader)
		}
		s.surveyMachines(ctx, v.Reader)
	}
}

// surveyMachines asks about each machine that needs it, and again after surveyInterval.
func (s *surveyor) surveyMachines(ctx context.Context, r fsm.Reader) {
	maps.DeleteFunc(s.asked, func(_ autoscaling.InstanceID, at time.Time) bool { return time.Since(at) >= surveyInterval })
	for _, i := range inspect.UnsurveyedMachines(r, s.provider) {
		if _, wasAsked := s.asked[i.ID]; wasAsked {
			continue
		}
		s.asked[i.ID] = time.Now()
		if err := s.surveyMachine(ctx, r, i); err != nil {
			s.t.log.Debug("volumes not listed", "instance", i.ID, "error", err)
			return // its host may hang, and the next state may know that
		}
	}
}

func (s *surveyor) surveyMachine(ctx context.Context, r fsm.Reader, i *autoscaling.Instance) error {
	if err := s.keep(ctx, r.Group(i.Group), i); err != nil {
		return err
	}
	surveyed, err := inspect.SurveyMachine(r, i, s.t.engines(ctx, s.t.Compute[s.provider]))
	if surveyed != nil {
		s.t.reporter.report(fact{apply: surveyed})
	}
	return err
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
	changes, err := inspect.SurveyVolumes(r, s.provider, s.t.engines(ctx, s.t.Compute[s.provider]))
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
		i := inspect.SettledInstance(r, g)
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
