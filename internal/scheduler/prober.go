package scheduler

import (
	"cmp"
	"context"
	"errors"
	"net"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/reports"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/probe"
)

// prober checks instances over HTTP or TCP. It counts passes and failures in memory
// and reports only changes of an instance's health.
type prober struct {
	t     *term
	slots chan struct{}
	begun chan struct{} // capacity 1: signalled when there is something to check

	mu     sync.Mutex
	groups map[autoscaling.UID]map[autoscaling.InstanceID]*probed
}

// probed is one instance that is checked.
type probed struct {
	group    autoscaling.UID
	id       autoscaling.InstanceID
	check    probeCheck
	passed   probeCheck // the last one that has passed
	probe    autoscaling.Probe
	next     time.Time
	running  bool
	passes   int32
	failures int32
}

// probeCheck is what decides the result of a single probe.
type probeCheck struct {
	address string
	host    string // of clients' requests
	path    string
	timeout time.Duration
}

// probeCheckOf returns how the instance is probed, and whether it is.
func probeCheckOf(r fsm.Reader, g *autoscaling.Group, i *autoscaling.Instance) (probeCheck, bool) {
	config := assess.ProbeOf(g, i)
	if config == nil {
		return probeCheck{}, false
	}
	ip, port, reached := i.Reach(assess.ProbePort(g, r.ConfigurationVersion(i.Configuration, i.Version)))
	check := probeCheck{
		address: net.JoinHostPort(ip, strconv.Itoa(int(port))),
		path:    config.HTTPPath,
		timeout: cmp.Or(config.Timeout, autoscaling.DefaultProbeTimeout),
	}
	for _, b := range g.For(i).Balancers {
		check.host = cmp.Or(check.host, b.CheckHost())
	}
	return check, reached
}

// probeTick is the precision of the interval between probes.
const probeTick = 100 * time.Millisecond

func newProber(t *term) *prober {
	return &prober{t: t, slots: make(chan struct{}, t.Limits.Probes), begun: make(chan struct{}, 1), groups: map[autoscaling.UID]map[autoscaling.InstanceID]*probed{}}
}

// set replaces the instances of a group that are checked.
func (p *prober) set(group autoscaling.UID, instances []*autoscaling.Instance) {
	p.mu.Lock()
	defer p.mu.Unlock()
	old := p.groups[group]
	if len(instances) == 0 {
		if old != nil {
			delete(p.groups, group)
		}
		return
	}
	view := p.t.State.View()
	g := view.Group(group)
	if g == nil {
		return
	}
	watched := make(map[autoscaling.InstanceID]*probed, len(instances))
	for _, i := range instances {
		check, isProbed := probeCheckOf(view.Reader, g, i)
		if !isProbed {
			continue
		}
		w := old[i.ID]
		if w == nil {
			w = &probed{group: group, id: i.ID}
		}
		config := *assess.ProbeOf(g, i)
		if check != w.check || config.Interval < w.probe.Interval {
			w.next = time.Time{} // the change shows at once, however long the former interval was
		}
		w.probe = config
		w.check = check
		watched[i.ID] = w
	}
	p.groups[group] = watched
	select {
	case p.begun <- struct{}{}:
	default:
	}
}

func (p *prober) run(ctx context.Context) {
	var running sync.WaitGroup
	defer running.Wait()
	for providers.Pause(ctx, probeTick) == nil && p.wait(ctx) {
		for _, w := range p.due() {
			select {
			case p.slots <- struct{}{}:
			case <-ctx.Done():
				return
			}
			running.Go(func() {
				defer func() { <-p.slots }()
				p.check(ctx, w)
			})
		}
	}
}

// wait returns when there is something to check. It returns false if ctx ends first.
func (p *prober) wait(ctx context.Context) bool {
	for {
		p.mu.Lock()
		idle := len(p.groups) == 0
		p.mu.Unlock()
		if !idle {
			return true
		}
		select {
		case <-p.begun:
		case <-ctx.Done():
			return false
		}
	}
}

// due returns the instances whose next check is due, and marks them as running.
func (p *prober) due() []*probed {
	p.mu.Lock()
	defer p.mu.Unlock()
	now := time.Now()
	var due []*probed
	for _, watched := range p.groups {
		for _, w := range watched {
			if !w.running && !now.Before(w.next) {
				w.running = true
				w.next = now.Add(cmp.Or(w.probe.Interval, autoscaling.DefaultProbeInterval))
				due = append(due, w)
			}
		}
	}
	return due
}

// check makes one check and reports a change of the instance's health.
func (p *prober) check(ctx context.Context, w *probed) {
	p.mu.Lock()
	config, check := w.probe, w.check
	p.mu.Unlock()
	err := probe.Check(ctx, check.address, probe.Request{Path: check.path, Host: check.host, Scheme: probe.Unknown}, check.timeout)
	if ctx.Err() != nil {
		return
	}
	isExcused := errors.Is(err, probe.ErrTimeout) && p.isBusy(w)
	p.mu.Lock()
	w.running = false
	if isExcused { // it counts, but never as the last failure: a hang is then found soon after its excuse has ended
		w.failures = min(w.failures+1, cmp.Or(config.UnhealthyThreshold, autoscaling.DefaultUnhealthyThreshold)-1)
		p.mu.Unlock()
		return
	}
	redirected := errors.Is(err, probe.ErrRedirected)
	if err == nil || redirected {
		w.passes, w.failures = w.passes+1, 0
		w.passed = check
	} else {
		w.passes, w.failures = 0, w.failures+1
	}
	healthy := w.passes >= cmp.Or(config.HealthyThreshold, autoscaling.DefaultHealthyThreshold)
	unhealthy := w.failures >= cmp.Or(config.UnhealthyThreshold, autoscaling.DefaultUnhealthyThreshold)
	p.mu.Unlock()
	view := p.t.State.View()
	i := view.Instance(w.group, w.id)
	if i == nil || (!healthy && !unhealthy) {
		return
	}
	r := reports.Health{Group: w.group, Instance: w.id, Healthy: healthy, Redirected: redirected}
	if !healthy {
		err = p.t.masker().Failure(i, err)
		r.Message = note.ProbesFailed(cmp.Or(config.UnhealthyThreshold, autoscaling.DefaultUnhealthyThreshold), err)
	}
	if !r.IsNews(i, i.ProbeChecked, i.ProbeHealthy, i.ProbeRedirected) && !r.Confirms(view.Reader, i, p.t.Now()) {
		return
	}
	p.t.reporter.report(fact{apply: func(tx *fsm.Tx) { reports.RecordProbe(tx, r) }})
}

// hasPassed reports whether the instance has passed the check. A timeout that was excused is no pass.
func (p *prober) hasPassed(i *autoscaling.Instance, check probeCheck) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	w := p.groups[i.Group][i.ID]
	return w != nil && w.passed == check
}

// isBusy reports whether the instance works on requests of a balancer, so that a probe waits behind them.
func (p *prober) isBusy(w *probed) bool {
	i := p.t.State.View().Instance(w.group, w.id)
	return i != nil && slices.ContainsFunc(i.Balancers, func(b autoscaling.BalancerAttachment) bool {
		reporter, ok := p.t.Balancers[b.Provider].(providers.BusyReporter)
		return ok && reporter.IsBusy(b.Pool, string(i.ID))
	})
}
