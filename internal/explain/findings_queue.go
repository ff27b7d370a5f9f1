package explain

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/asctl/as/internal/autoscaling"
)

// The findings about the queue of the built-in balancer.
const (
	KindRequestsQueued = "REQUESTS_QUEUED"
	KindQueueHidden    = "QUEUE_HIDDEN"
	KindRuleMissesLoad = "RULE_MISSES_LOAD"
)

const (
	// QueueWindow is the time over which a queue is judged.
	QueueWindow = 10 * time.Second
	// HiddenQueueWindow is how long a hidden queue is reported after it was last seen.
	HiddenQueueWindow = 10 * time.Minute

	// noticeableWait tells a queue that stands from requests that wait for the next free worker.
	noticeableWait = time.Second
)

// Queue is what the built-in balancers have measured of a group's queue in the last QueueWindow.
type Queue struct {
	Queued    float64       // requests, in the latest sample
	Pinned    float64       // those of them that wait for one instance while others have places
	Wait      time.Duration // the highest 99th percentile of the waits that have ended
	Completed float64       // responses a second

	// IsHidden is set if requests have piled up inside the instances in the last HiddenQueueWindow.
	IsHidden bool
	// Parallel is how many requests of one node an instance worked on at a time, for the busiest node. 0: not known.
	Parallel float64
}

func (q Queue) stands() bool {
	isSlow := q.Wait >= noticeableWait || q.Completed == 0
	return q.Queued >= 1 && isSlow
}

func (q Queue) waitsForSomeInstances() bool { return q.stands() && q.Pinned > q.Queued/2 }

// whoIsBusy begins the cause of a queue that stands.
func (q Queue) whoIsBusy() string {
	if q.waitsForSomeInstances() {
		return "affinity keeps clients with busy instances while others have places"
	}
	return "all instances are busy"
}

// queued adds a notice about a queue that stands, with the size that it asks for.
func (f *finder) queued(g *autoscaling.Group, q Queue, statuses []autoscaling.RuleStatus) {
	if !q.stands() {
		return
	}
	name := autoscaling.GroupResource(g.Namespace, g.ID)
	found := Finding{
		Kind: KindRequestsQueued, Severity: Notice, Resource: name, Group: name,
		Problem: fmt.Sprintf("%.0f requests are queued", q.Queued),
		Cause:   q.whoIsBusy(),
		Next:    "the queue shrinks when the load falls or the group grows",
		Command: asctl(g.Namespace, "rule", "list", g.ID),
	}
	if !q.waitsForSomeInstances() {
		found.Cause += ", and complete " + formatNumber(q.Completed) + " requests a second"
	}
	if q.Queued < 1.5 {
		found.Problem = "1 request is queued"
	}
	if q.Wait >= noticeableWait {
		found.Cause += "; requests wait up to " + formatDuration(q.Wait.Round(time.Second)) + " in the balancer"
	}
	size, scales := f.demandSize(g, statuses)
	switch {
	case g.Exclusive:
		found.Next = "an exclusive group has one instance, so give the program more workers or make its responses faster"
		found.Command = asctl(g.Namespace, "configuration", "describe", g.Configuration.ID)
	case q.waitsForSomeInstances():
		found.Next = "the queue does not grow the group, since a new instance would not get these requests"
	case g.UsedUpConnections() != "":
		found.Next = "more instances would not help, since the connections of a service that they use have run out"
	case g.Growth.IsHeld():
		found.Next = "the queue does not grow the group for now, since the instances that it added have failed"
	case !scales:
		found.Next = "the queue does not grow the group, which has no active tracking or latency rule with from_queue"
	case size > g.Max:
		found.Next = fmt.Sprintf("the group cannot grow beyond max_size %d", g.Max)
		found.Command = raiseMaxCommand(g, size)
	}
	if size > 0 {
		found.Problem += fmt.Sprintf("; the queue asks for a size of %d", size)
	}
	f.add(found)
}

// demandSize returns the largest demand size of the active rules, and whether any of them scales from the queue.
func (f *finder) demandSize(g *autoscaling.Group, statuses []autoscaling.RuleStatus) (size int32, scales bool) {
	for rule := range f.Rules(g.UID) {
		if !rule.IsActive() || !rule.ScalesFromQueue() {
			continue
		}
		scales = true
		if s := rule.StatusIn(statuses); s != nil {
			size = max(size, s.DemandSize)
		}
	}
	return size, scales
}

// hiddenQueue proposes a fixed concurrency, until the group has one. Parallel is already one node's part of an
// instance, as concurrency is.
func (f *finder) hiddenQueue(g *autoscaling.Group, q Queue) {
	isFixed := func(b autoscaling.BalancerRef) bool { return b.Concurrency > 0 }
	if !q.IsHidden || slices.ContainsFunc(g.Balancers, isFixed) {
		return
	}
	name := autoscaling.GroupResource(g.Namespace, g.ID)
	found := Finding{
		Kind: KindQueueHidden, Severity: Warning, Resource: name, Group: name,
		Problem: "clients have given up on requests that waited inside the instances",
		Cause: "the instances accept every request and queue it where the balancer cannot see it, " +
			"such as in front of a pool of database connections",
		Next: "set concurrency in the group's entry in balancers to the requests that an instance works on at a time, " +
			"divided by the nodes that get traffic",
	}
	if q.Parallel == 0 {
		f.add(found)
		return
	}
	limit := fmt.Sprintf("%.0f", min(q.Parallel, autoscaling.MaxConcurrency))
	found.Next = "set concurrency: " + limit + " in the group's entry in balancers, so that requests wait in the " +
		"balancer; it is each node's limit for an instance, so raise it if fewer nodes get the traffic"
	// The flag replaces all entries, and ends a value at a comma.
	if b := g.Balancers[0]; len(g.Balancers) == 1 && !strings.ContainsAny(b.HealthPath, ",'") {
		found.Command = asctl(g.Namespace, "group", "update", g.ID, "--balancer", balancerFlag(b, limit))
	}
	f.add(found)
}

// balancerFlag returns the entry with another concurrency, as a word of the shell for asctl's --balancer.
func balancerFlag(b autoscaling.BalancerRef, concurrency string) string {
	text := b.Provider + "/" + b.Pool
	if b.Port != 0 {
		text += ":" + strconv.Itoa(int(b.Port))
	}
	option := func(name string, value any, isSet bool) {
		if isSet {
			text += fmt.Sprintf(",%s=%v", name, value)
		}
	}
	option("weight", b.Weight, b.Weight != autoscaling.DefaultBalancerWeight)
	option("drain", b.DrainTimeout, b.DrainTimeout != autoscaling.DefaultDrainTimeout)
	for _, name := range b.Hostnames {
		option("hostname", name, true)
	}
	for _, name := range b.RedirectHostnames {
		option("redirect-hostname", name, true)
	}
	option("health-path", b.HealthPath, b.HealthPath != "")
	option("slow-start", b.SlowStart, b.SlowStart != 0)
	option("health-timeout", b.HealthTimeout, b.HealthTimeout != 0)
	option("queue-timeout", b.QueueTimeout, b.QueueTimeout != 0)
	option("affinity", strings.ToLower(string(b.Affinity)), b.Affinity != "")
	option("request-headers", true, b.RequestHeaders)
	option("concurrency", concurrency, true)
	if len(b.Hostnames) > 0 || b.HealthPath != "" {
		return "'" + text + "'"
	}
	return text
}

// missedLoad names a CPU rule that stayed far below its target while requests queued, unless another rule follows them.
func (f *finder) missedLoad(g *autoscaling.Group, statuses []autoscaling.RuleStatus) {
	var blind *autoscaling.RuleStatus
	isTraffic := func(in autoscaling.MetricInput) bool {
		return in.Source == autoscaling.MetricSourceBalancer && in.IsOf(g)
	}
	for rule := range f.Rules(g.UID) {
		if !rule.IsActive() {
			continue
		}
		if m, _ := rule.Measures(); m.ReadsAny(isTraffic) {
			return
		}
		if s := rule.StatusIn(statuses); s != nil && s.RequestTarget > 0 {
			blind = s
		}
	}
	canGrow := g.Max > g.Min
	if blind == nil || !canGrow {
		return
	}
	target := formatNumber(blind.RequestTarget)
	f.add(Finding{
		Kind: KindRuleMissesLoad, Severity: Warning, Resource: autoscaling.RuleResource(g.Namespace, g.ID, blind.Rule),
		Group:   autoscaling.GroupResource(g.Namespace, g.ID),
		Problem: "rule " + blind.Rule + " cannot see this load",
		Cause: "requests queued while the CPU was below half of the rule's target, " +
			"so the workers wait for something else, such as a database",
		Next: "the group grows only after requests have queued; " +
			"a rule on " + autoscaling.MetricRequestsPerTarget + " with the target " + target + " grows it before",
		Command: asctl(g.Namespace, "rule", "create", g.ID+"/requests", "--source", autoscaling.MetricSourceBalancer,
			"--metric", autoscaling.MetricRequestsPerTarget, "--target", target),
	})
}
