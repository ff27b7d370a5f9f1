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

func (s fixedStatuses) RuleStatuses(autoscaling.UID, ...string) []autoscaling.RuleStatus { return s }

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

type fixedClients map[autoscaling.InstanceID]autoscaling.Clients

func (c fixedClients) Clients(id autoscaling.InstanceID) autoscaling.Clients { return c[id] }

func (fixedClients) Load(autoscaling.InstanceID) (float64, bool) { return 0, false }

func TestIdleInstancesAreShownWithWhatKeepsClientsAway(t *testing.T) {
	s := newState(t)
	g := webGroup()
	var b strings.Builder
	judge := func(title string, affinity autoscaling.Affinity, seen Requests) {
		next := *g
		next.Balancers = []autoscaling.BalancerRef{{Provider: "edge", Pool: "web", Affinity: affinity}}
		s.do(t, func(tx *fsm.Tx) {
			tx.PutGroup(&next)
			for _, id := range []autoscaling.InstanceID{"i-1", "i-2"} {
				i := anInstance(autoscaling.InService, autoscaling.StepNone)
				i.ID = id
				tx.PutInstance(i)
			}
		})
		seen.Time = start.Add(time.Hour)
		r := s.reader()
		found := RequestFindings(r, r.Groups(""), func(autoscaling.UID) Requests { return seen })
		fmt.Fprintf(&b, "## %s\n%s", title, findingsText(found))
	}
	oneClient := fixedClients{"i-1": {Open: 1, Rate: 5}}
	pinned := Queue{Queued: 200, Pinned: 200, Wait: 5 * time.Second, Completed: 5}
	judge("a sticky client is served", autoscaling.AffinityInstance, Requests{Use: oneClient})
	judge("it waits", autoscaling.AffinityInstance, Requests{Use: oneClient, Queue: pinned, All: 100, Unanswered: 80})
	judge("channels", "", Requests{Use: fixedClients{"i-1": {Open: 8}}, IsTCP: true})
	judge("channels on both", "", Requests{Use: fixedClients{"i-1": {Open: 8}, "i-2": {Open: 2}}, IsTCP: true})
	judge("channels and short connections", "", Requests{Use: fixedClients{"i-1": {Open: 8}}, IsTCP: true, All: 600})
	golden(t, "uneven.txt", b.String())
}
