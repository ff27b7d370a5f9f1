package scheduler

import (
	"context"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/providers"
)

const (
	// usageWait is how long a round waits for its hosts. The answer of a slower one counts in a later round.
	usageWait = 3 * time.Second
	// usageOverdue is how long all hosts must have answered before a metric without samples counts as not measured.
	usageOverdue = 10 * time.Second
)

// usageReading is what the machines of one provider use.
type usageReading struct {
	provider  string
	instances map[string]*providers.Usage
	silent    map[string]bool       // hosts that cannot be measured
	answers   map[string]*usageCall // by host: those that have told of all their memory
}

// lacks reports whether an instance without a usage has none because its host is silent, and may still take load.
func (r *usageReading) lacks(i *autoscaling.Instance) bool {
	return r.silent[i.Host] && i.Provider == r.provider && !i.HostLost
}

// usageCalls has the calls whose results no round has taken yet, by provider and host.
type usageCalls map[string]map[string]*usageCall

type usageCall struct {
	done   chan struct{} // closed when the other fields are set
	usages []providers.Usage
	err    error
	// memory is nil unless the provider is a MemoryReporter, and has answered.
	memory  *providers.HostMemory
	endTime time.Time
}

// usages asks all hosts of the provider that respond what their machines use. It leaves out averages that reach back far
// before the term: this node may not have measured for hours. A recent reading of an earlier term serves as the start,
// because on starved nodes a term is too short for two.
func (t *term) usages(ctx context.Context, name string, calls usageCalls) *usageReading {
	reporter, ok := t.observed[name].compute.(providers.UsageReporter)
	if !ok {
		t.observed[name].noteMeasured(true)
		return &usageReading{}
	}
	if calls[name] == nil {
		calls[name] = map[string]*usageCall{}
	}
	r := &usageReading{provider: name, silent: t.observed[name].silentHosts(), answers: map[string]*usageCall{}}
	t.askUsages(ctx, reporter, t.observed[name].responding(), calls[name])
	var answers []*usageCall
	machines := 0
	for host, call := range calls[name] {
		select {
		case <-call.done:
			delete(calls[name], host)
			answers, machines = append(answers, call), machines+len(call.usages)
			if call.memory != nil {
				r.answers[host] = call
			}
			if call.err != nil {
				r.silent[host] = true
				t.log.Debug("usage not measured", "provider", name, "host", host, "error", call.err)
			}
		default:
			r.silent[host] = true // a slow host is often a busy one, and the others' mean says too little
		}
	}
	t.observed[name].noteMeasured(len(answers) > 0 && len(calls[name]) == 0 && len(r.silent) == 0)
	r.instances = make(map[string]*providers.Usage, machines)
	longest := max(time.Since(t.began), maxUsageOverlap)
	for _, call := range answers {
		for n := range call.usages {
			if u := &call.usages[n]; u.Interval <= longest {
				r.instances[u.Instance] = u
			}
		}
	}
	return r
}

// askUsages calls each of the hosts that has no call yet, and waits for these calls for at most usageWait.
func (t *term) askUsages(ctx context.Context, reporter providers.UsageReporter, hosts []string, calls map[string]*usageCall) {
	var begun []*usageCall
	for _, host := range hosts {
		if calls[host] != nil {
			continue
		}
		call := &usageCall{done: make(chan struct{})}
		calls[host], begun = call, append(begun, call)
		t.calls.Go(func() {
			defer close(call.done)
			ctx, cancel := context.WithTimeout(ctx, t.Limits.CallTimeout)
			defer cancel()
			call.usages, call.err = reporter.Usage(ctx, host, t.fence.Cluster)
			if meter, measuresMemory := reporter.(providers.MemoryReporter); measuresMemory && call.err == nil {
				call.memory = t.askMemory(ctx, meter, host)
			}
			call.endTime = time.Now()
		})
	}
	waiting, cancel := context.WithTimeout(ctx, usageWait)
	defer cancel()
	for _, call := range begun {
		select {
		case <-call.done:
		case <-waiting.Done():
			return
		}
	}
}

// askMemory returns nil if the host does not answer. The metrics of its instances count all the same.
func (t *term) askMemory(ctx context.Context, meter providers.MemoryReporter, host string) *providers.HostMemory {
	memory, err := meter.HostMemory(ctx, host, t.fence.Cluster)
	if err != nil {
		t.log.Debug("memory not measured", "host", host, "error", err)
		return nil
	}
	return &memory
}

// noteMeasured notes whether all hosts have answered in a round.
func (o *observer) noteMeasured(all bool) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if !all {
		o.measuredSince = time.Time{}
	} else if o.measuredSince.IsZero() {
		o.measuredSince = time.Now()
	}
}

// usageAnswers reports whether all hosts of the provider have answered for so long that it has given all that it measures.
func (t *term) usageAnswers(provider string) bool {
	o := t.observed[provider]
	if o == nil {
		return false
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	return !o.measuredSince.IsZero() && time.Since(o.measuredSince) >= usageOverdue
}

// silentHosts returns the hosts whose listings fail. One that a new leader has not listed yet is given time.
func (o *observer) silentHosts() map[string]bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	silent := map[string]bool{}
	for id, h := range o.shown {
		if h.err != nil || !h.listed && !o.t.grace() {
			silent[id] = true
		}
	}
	return silent
}
