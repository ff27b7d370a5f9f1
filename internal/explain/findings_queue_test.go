package explain

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
)

type fixedStatuses []autoscaling.RuleStatus

func (s fixedStatuses) RuleStatuses(autoscaling.UID) []autoscaling.RuleStatus { return s }

func TestAQueueIsShownWithTheSizeThatItAsksFor(t *testing.T) {
	s := newState(t)
	g := webGroup()
	edge := autoscaling.BalancerRef{Provider: "edge", Pool: "web", Weight: 1, DrainTimeout: 30 * time.Second}
	setBalancers := func(all ...autoscaling.BalancerRef) {
		next := *g
		next.Balancers = all
		s.do(t, func(tx *fsm.Tx) { tx.PutGroup(&next) })
	}
	addRule := func(id, source, metric string) {
		tracking := &autoscaling.TrackingRule{Metric: autoscaling.Metric{Source: source, Name: metric}, Target: 80}
		meta := autoscaling.Meta{UID: autoscaling.UID(id), ID: id, Namespace: "default"}
		s.do(t, func(tx *fsm.Tx) { tx.PutRule(&autoscaling.Rule{Meta: meta, Group: web, TargetTracking: tracking}) })
	}
	var b strings.Builder
	judge := func(title string, seen Requests) {
		r := s.reader()
		found := RequestFindings(r, r.Groups(""), func(autoscaling.UID) Requests { return seen })
		found = append(found, RuleFindings(r, r.Groups(""), fixedStatuses(seen.Statuses), start)...)
		fmt.Fprintf(&b, "## %s\n%s", title, findingsText(found))
	}
	asking := func(size int32, target float64) []autoscaling.RuleStatus {
		cpu := autoscaling.Recommendation{Rule: "cpu", Capacity: size}
		return []autoscaling.RuleStatus{{Recommendation: cpu, DemandSize: size, RequestTarget: target}}
	}
	setBalancers(edge)
	s.do(t, func(tx *fsm.Tx) { tx.PutInstance(anInstance(autoscaling.InService, autoscaling.StepNone)) })

	long := Queue{Queued: 200, Wait: 5 * time.Second, Completed: 10}
	judge("short waits", Requests{Queue: Queue{Queued: 3, Wait: 200 * time.Millisecond, Completed: 10}})
	judge("no rule", Requests{All: 100, Unanswered: 80, Queue: long})
	judge("instances hang", Requests{All: 100, Unanswered: 100, Queue: Queue{Queued: 1}})
	addRule("cpu", autoscaling.MetricSourceProvider, autoscaling.MetricCPU)
	judge("a demand size", Requests{Queue: long, Statuses: asking(g.Max, 0)})
	judge("above max_size", Requests{Queue: long, Statuses: asking(g.Max+1, 0)})
	judge("the CPU stayed low", Requests{Statuses: asking(4, 3.5)})
	addRule("requests", autoscaling.MetricSourceBalancer, autoscaling.MetricRequestsPerTarget)
	judge("a rule follows the requests", Requests{Statuses: asking(4, 3.5)})

	hidden := Requests{Queue: Queue{IsHidden: true, Parallel: 8}}
	judge("hidden", hidden)
	judge("hidden, without an estimate", Requests{Queue: Queue{IsHidden: true}})
	setBalancers(autoscaling.BalancerRef{
		Provider: "edge", Pool: "web", Port: 81, Weight: 2, DrainTimeout: time.Second, Hostnames: []string{"*.example.com"},
		HealthPath: "/up", SlowStart: time.Minute, QueueTimeout: time.Second,
	})
	judge("hidden, with settings to keep", hidden)
	setBalancers(edge, autoscaling.BalancerRef{Provider: "edge", Pool: "other"})
	judge("hidden, in two pools", hidden)
	edge.Concurrency = 8
	setBalancers(edge)
	judge("hidden, and cured", hidden)
	g.Exclusive = true
	g.Max = 1
	setBalancers(edge)
	judge("exclusive", Requests{Queue: long, Statuses: asking(2, 0)})
	golden(t, "queue.txt", b.String())
}
