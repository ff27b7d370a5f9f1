package scheduler

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/metrics"
	"github.com/asctl/as/internal/providers"
)

// The readings of a group's last turns stand for it. The groups of a provider share sharedTurns, but each has minTurns.
const (
	sharedTurns = 6
	minTurns    = 3
)

// cloudMeter measures the machines of a provider that needs a request for it. The groups that act on usage take turns, and so
// do the machines of each.
type cloudMeter struct {
	t        *term
	provider string
	reader   providers.Sampler

	groups    []*meteredGroup
	wanted    []string // the metrics that they act on
	reads     int
	next      time.Time // of the next read
	hasFailed bool      // the last read
}

// run stores samples as often as for other providers, so that no period of an alarm is empty between two reads.
func (m *cloudMeter) run(ctx context.Context) {
	for providers.Pause(ctx, m.t.Limits.UsageInterval) == nil {
		m.findGroups(m.t.State.View())
		if len(m.groups) > 0 && !time.Now().Before(m.next) {
			g := m.groups[m.reads%len(m.groups)]
			m.read(ctx, g.takeTurn().MachineID)
			m.reads++
			m.next = time.Now().Add(m.reader.SamplePause())
		}
		m.store()
	}
}

// findGroups finds the groups of which a metric of the provider is read, and that have its machines in service.
func (m *cloudMeter) findGroups(v fsm.View) {
	known := map[autoscaling.UID]*meteredGroup{}
	for _, g := range m.groups {
		known[g.uid] = g
	}
	m.groups = nil
	m.wanted = nil
	read := m.t.usageReaders.read(v)
	for group := range v.LiveGroups() {
		wanted := slices.DeleteFunc(m.reader.Metrics(), func(metric string) bool { return !slices.Contains(read[group.UID].all, metric) })
		if len(wanted) == 0 {
			continue
		}
		g := cmp.Or(known[group.UID], &meteredGroup{uid: group.UID, readings: map[autoscaling.InstanceID]machineReading{}})
		g.instances = m.instances(v, g.uid)
		if len(g.instances) > 0 {
			m.groups = append(m.groups, g)
			m.wanted = append(m.wanted, wanted...)
		}
	}
}

// instances returns those that count for the group's mean: the ones that warm up only if there is no other.
func (m *cloudMeter) instances(v fsm.View, group autoscaling.UID) []*autoscaling.Instance {
	var warm, warming []*autoscaling.Instance
	now := m.t.Now()
	for i := range v.Instances(group) {
		switch {
		case i.State != autoscaling.InService, i.Provider != m.provider:
		case now < i.WarmUntil:
			warming = append(warming, i)
		default:
			warm = append(warm, i)
		}
	}
	if len(warm) == 0 {
		return warming
	}
	return warm
}

// read asks for a machine. The response may cover those of all groups. One failure may be the fault of that machine.
// The second in a row is an outage, in which old readings must not stand for the present.
func (m *cloudMeter) read(ctx context.Context, machineID string) {
	usages, err := m.ask(ctx, machineID)
	if err != nil {
		m.t.log.Debug("usage not measured", "provider", m.provider, "machine", machineID, "error", err)
	}
	isOutage := err != nil && m.hasFailed
	m.hasFailed = err != nil
	for _, g := range m.groups {
		switch {
		case isOutage:
			g.forget()
		case err != nil:
			g.recordFailure(machineID)
		default:
			g.record(m.t.State.View(), usages, m.t.Now())
		}
	}
}

func (m *cloudMeter) ask(ctx context.Context, machineID string) (map[string]providers.Readings, error) {
	if len(m.t.observed[m.provider].responding()) == 0 { // the credentials may be wrong, or of another project
		return nil, errors.New("the provider is not listed")
	}
	ctx, cancel := context.WithTimeout(ctx, m.t.Limits.CallTimeout)
	defer cancel()
	return m.reader.Sample(ctx, machineID, m.wanted)
}

// store stores the samples of the groups that have enough readings. The first machine alone may be the only busy one.
func (m *cloudMeter) store() {
	allMeasured := !m.hasFailed || len(m.groups) == 0
	for _, g := range m.groups {
		turns := max(minTurns, sharedTurns/len(m.groups))
		g.keepLast(turns)
		hasEnough := g.turns >= turns || len(g.readings) >= len(g.instances)
		if !hasEnough {
			allMeasured = false
			continue
		}
		var samples []metrics.Sample
		for _, metric := range m.reader.Metrics() {
			samples = append(samples, g.samples(metric, m.t.State.View().Counts(g.uid).Serving, m.t.Now())...)
		}
		if len(samples) == 0 {
			continue
		}
		if err := m.t.Measured(g.uid, autoscaling.MetricSourceProvider, samples); err != nil {
			m.t.log.Debug("usage not kept", "group", g.uid, "error", err)
		}
	}
	m.t.observed[m.provider].noteMeasured(allMeasured)
}
