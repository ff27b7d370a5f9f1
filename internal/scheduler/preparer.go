package scheduler

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/plan"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
)

const (
	prepareEvery = time.Second // it looks for configurations that no host is prepared for
	// preparePatience is for the largest images over slow connections.
	preparePatience = time.Hour
	prepareAgain    = time.Minute // after a failure
	// preparesPerHost bounds the preparations of a host that are under way.
	preparesPerHost = 2
)

// preparer has all hosts fetch what the machines of the configurations need before they are launched. What fails holds
// no launch: the launch tries it again.
type preparer struct {
	t *term

	// The goroutine of run owns these.
	seen   uint64              // the newest event that was read for wanted
	hosts  map[string][]string // the hosts that responded then, by provider
	wanted map[preparation]*providers.MachineSpec
	rests  bool // all that is wanted is done

	// pinned is set when a group has pinned an image, for which there is no event.
	pinned atomic.Bool

	mu     sync.Mutex
	states map[preparation]*preparing
}

// preparation is a version of a configuration on a host.
type preparation struct {
	provider, host string
	configuration  autoscaling.UID
	version        int32
	// pin tells apart the images that groups have pinned for the version; "": its tag.
	pin string
	// hasNames is set if the host is to fetch what relays need, too.
	hasNames bool
}

// preparationOf returns the preparation of the version on the host. spec has what a group has pinned, if anything.
func preparationOf(v *autoscaling.ConfigurationVersion, spec *providers.MachineSpec, host string) preparation {
	key := preparation{provider: v.Template.Provider, host: host, configuration: v.Configuration, version: v.Version}
	key.hasNames = spec.Names != nil
	if spec.ImageDigest != "" {
		key.pin = spec.Version + " " + spec.ImageDigest
	}
	return key
}

// preparedSpec returns what hosts fetch for the group's launches of the version. g may be nil.
func preparedSpec(g *autoscaling.Group, v *autoscaling.ConfigurationVersion) *providers.MachineSpec {
	spec := plan.VersionSpec(v)
	if g != nil && g.ImageDigest(v) != "" {
		spec = plan.PinnedSpec(g, v)
	}
	if g != nil && len(g.ServiceNames) > 0 {
		spec.Names = &providers.NameSpec{Namespace: g.Namespace}
	}
	return &spec
}

type preparing struct {
	busy, done bool
	next       time.Time // the earliest next attempt
	problem    note.Note // of the last attempt; empty: none
	isMismatch bool      // the problem is the host's architecture
}

func newPreparer(t *term) *preparer { return &preparer{t: t, states: map[preparation]*preparing{}} }

func (p *preparer) run(ctx context.Context) {
	able := map[string]providers.Preparer{}
	for name, c := range p.t.Compute {
		if preparer, ok := c.(providers.Preparer); ok {
			able[name] = preparer
		}
	}
	for len(able) > 0 && providers.Pause(ctx, prepareEvery) == nil {
		p.begin(ctx, able)
	}
}

// begin starts the preparations that are due.
func (p *preparer) begin(ctx context.Context, able map[string]providers.Preparer) {
	if !p.refresh(able) && p.rests {
		return
	}
	p.rests = true
	p.mu.Lock()
	defer p.mu.Unlock()
	maps.DeleteFunc(p.states, func(key preparation, s *preparing) bool { return p.wanted[key] == nil && !s.busy })
	busy := map[string]int{}
	for key, s := range p.states {
		if s.busy {
			busy[key.provider+"/"+key.host]++
		}
	}
	for key, spec := range p.wanted {
		s, host := p.states[key], key.provider+"/"+key.host
		if s == nil {
			s = &preparing{}
			p.states[key] = s
		}
		p.rests = p.rests && s.done
		if s.busy || s.done || time.Now().Before(s.next) || busy[host] >= preparesPerHost {
			continue
		}
		s.busy = true
		busy[host]++
		p.t.calls.Go(func() { p.end(key, s, p.prepare(ctx, able[key.provider], key, *spec)) })
	}
}

func (p *preparer) prepare(ctx context.Context, by providers.Preparer, key preparation, spec providers.MachineSpec) error {
	var problem note.Note
	r := p.t.State.View().Reader
	if c := r.Configuration(key.configuration); c != nil {
		spec.Namespace = c.Namespace
	}
	spec.PullSecret, problem = plan.PullSecret(r, key.configuration, key.version, p.t.OpenSecret)
	if problem != "" {
		return errors.New(problem.String())
	}
	ctx, cancel := context.WithTimeout(ctx, preparePatience)
	defer cancel()
	err := by.Prepare(ctx, key.host, spec)
	if broken := plan.HostBroken(key.provider, key.host, err); broken != nil {
		p.t.reporter.report(fact{apply: broken})
	}
	return err
}

// refresh finds out what is wanted if configurations, groups or hosts have changed. It reports whether they have.
func (p *preparer) refresh(able map[string]providers.Preparer) bool {
	pinned := p.pinned.Swap(false)
	hosts, view := map[string][]string{}, p.t.State.View()
	for name := range able {
		hosts[name] = p.t.observed[name].responding()
	}
	changed := pinned || p.wanted == nil || !maps.EqualFunc(hosts, p.hosts, slices.Equal) || changesVersions(view, p.seen)
	p.seen = view.LastEvent()
	if changed {
		p.hosts, p.wanted = hosts, wantedPreparations(view, hosts)
	}
	return changed
}

// changesVersions reports whether groups may launch other versions since the event.
func changesVersions(v fsm.View, since uint64) bool {
	if v.FirstEvent() > since+1 {
		return true // some are no longer kept
	}
	for e := range v.Events(since) {
		switch e.Type {
		case autoscaling.EventConfigurationCreated, autoscaling.EventConfigurationUpdated, autoscaling.EventConfigurationDeleted,
			autoscaling.EventGroupCreated, autoscaling.EventGroupUpdated, autoscaling.EventGroupDeleted, autoscaling.EventRefreshChanged:
			return true
		}
	}
	return false
}

// wantedPreparations returns the newest versions and those that groups launch, for each of the hosts.
func wantedPreparations(v fsm.View, hosts map[string][]string) map[preparation]*providers.MachineSpec {
	wanted := map[preparation]*providers.MachineSpec{}
	add := func(g *autoscaling.Group, v *autoscaling.ConfigurationVersion) {
		if v == nil || len(hosts[v.Template.Provider]) == 0 {
			return
		}
		spec := preparedSpec(g, v)
		for _, host := range hosts[v.Template.Provider] {
			wanted[preparationOf(v, spec, host)] = spec
		}
	}
	for c := range v.Configurations("") {
		add(nil, v.ConfigurationVersion(c.UID, c.Latest))
	}
	for g := range v.Groups("") {
		add(g, assess.ConfigurationOf(v.Reader, g))
		if f := g.Refresh; f.Advances() {
			add(g, v.ConfigurationVersion(f.Source.Configuration, f.Source.Version))
			add(g, v.ConfigurationVersion(f.Target.Configuration, f.Target.Version))
		}
	}
	return wanted
}

func (p *preparer) end(key preparation, s *preparing, err error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	s.busy, s.done, s.problem = false, err == nil, ""
	s.isMismatch = errors.Is(err, providers.ErrWrongArchitecture)
	if err != nil {
		s.next, s.problem = time.Now().Add(prepareAgain), note.Text(err.Error())
		p.t.log.Debug("host is not prepared", "provider", key.provider, "host", key.host, "error", err)
	}
}

// problems returns why hosts are not prepared for the group's launches of the version. An image need not be built for
// the architectures of all hosts.
func (p *preparer) problems(g *autoscaling.Group, v *autoscaling.ConfigurationVersion) (problems []any) {
	o := p.t.observed[v.Template.Provider]
	if o == nil {
		return nil
	}
	hosts, spec := o.responding(), preparedSpec(g, v)
	p.mu.Lock()
	defer p.mu.Unlock()
	var mismatches []any
	for _, host := range hosts {
		switch s := p.states[preparationOf(v, spec, host)]; {
		case s == nil || s.problem == "":
		case s.isMismatch:
			mismatches = append(mismatches, s.problem)
		default:
			problems = append(problems, s.problem)
		}
	}
	if len(mismatches) == len(hosts) {
		return mismatches
	}
	return problems
}
