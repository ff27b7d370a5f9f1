package v1

import (
	"context"
	"iter"
	"slices"
	"sync"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/explain"
	"github.com/asctl/as/internal/explain/alerting"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/metrics"
	"github.com/asctl/as/internal/rpc"
)

// audience is who reads findings: a caller, or the notification targets of a scope.
type audience struct {
	namespace   string // empty: all
	sees        func(resource string) bool
	listsTokens bool
	isAlerted   bool             // it gets no advice about setups that work
	watcher     *explain.Watcher // a new one, unless the audience asks regularly
}

// findings is the one source of what `asctl doctor` lists and alerts tell. Its caller drops the findings of resources
// that the audience does not see. A held state has more findings, and no alerts.
func (s decisionService) findings(v fsm.View, a audience, now autoscaling.Time) alerting.Findings {
	stored := slices.Concat(
		a.watcher.Findings(v.Reader, a.namespace, now),
		explain.StoredCertificateFindings(v.Reader, now),
		explain.ProviderFindings(v.Reader, s.operations.Platform.HasCompute),
	)
	if s.server.HasAccessControl() {
		stored = append(stored, explain.TokenFindings(v.Reader, s.operations.Ownership, now, a.listsTokens)...)
	}
	ports := s.privatePorts()
	stored = explain.WithoutPublicAddresses(stored, ports)
	if !a.isAlerted {
		stored = append(stored, explain.NotPrivateFindings(v.Reader, ports)...)
		stored = append(stored, explain.LiveRestoreFindings(v.Reader, s.withoutLiveRestore())...)
		stored = append(stored, explain.UnsavedVolumeFindings(v.Reader, a.namespace, a.sees)...)
	}
	status := s.node.Status()
	observed := slices.Concat(
		explain.AdviseOnHold(v.Hold(), explain.AdviseOnDeadNodes(v.Reader, explain.StatusFindings(status))),
		explain.DiskFindings(v.Reader, s.disks()),
		explain.PlatformFindings(v.Reader, s.platformProblems()),
		explain.OpenHostFindings(v.Reader, ports),
		explain.ClockFindings(status.TimeAhead, now),
		s.observedFindings(v.Reader, v.Groups(a.namespace), now, a.sees),
	)
	return alerting.Findings{
		Stored:   s.redactFindings(v.Reader, a.namespace, stored),
		Observed: s.redactFindings(v.Reader, a.namespace, observed),
	}
}

// alertSource returns the findings for the notification targets of each scope.
func (s decisionService) alertSource() alerting.Source {
	var mu sync.Mutex
	watchers := map[string]*explain.Watcher{} // by scope
	return func(v fsm.View, scope string, now autoscaling.Time) alerting.Findings {
		mu.Lock()
		defer mu.Unlock()
		if watchers[scope] == nil {
			watchers[scope] = &explain.Watcher{}
		}
		sees := func(resource string) bool { return alerting.Sees(scope, resource) }
		targets := audience{namespace: scope, sees: sees, listsTokens: scope == "", isAlerted: true, watcher: watchers[scope]}
		return s.findings(v, targets, now)
	}
}

// groupFindings is the one source of a group's problems, for its findings and its explanation.
func (s decisionService) groupFindings(
	ctx context.Context, r fsm.Reader, g *autoscaling.Group, now autoscaling.Time,
) []explain.Finding {
	only := slices.Values([]*autoscaling.Group{g})
	found := append(explain.GroupFindings(r, g, now), s.observedFindings(r, only, now, rpc.CallOf(ctx).Sees)...)
	return s.redactFindings(r, g.Namespace, found)
}

// observedFindings returns the findings of groups that need more than the replicated state.
func (s decisionService) observedFindings(
	r fsm.Reader, groups iter.Seq[*autoscaling.Group], now autoscaling.Time, sees func(resource string) bool,
) []explain.Finding {
	return slices.Concat(
		explain.LoadFindings(r, groups, s.shortages),
		explain.BusyFindings(r, groups, s.lastAnswer, now),
		explain.StallFindings(r, groups, s.lastAnswer, s.progress, now),
		explain.OutcomeFindings(r, groups, s.lastAnswer, s.failures, now),
		explain.RuleFindings(r, groups, s.evaluations, now),
		explain.SharingFindings(r, groups, s.operations.Ownership, now, sees),
		explain.RentalFindings(r, groups, s.operations.Ownership.Clouds),
		explain.ContainerFindings(r, groups, s.remarks()),
		explain.OpenInstanceFindings(r, groups, s.privatePorts()),
		explain.PushedImageFindings(r, groups, s.isImageMissing),
		explain.CertificateFindings(groups, s.uncovered),
		explain.OrderFindings(r, groups, s.awaited, s.node.Now()),
		explain.RequestFindings(r, groups, func(g autoscaling.UID) explain.Requests {
			seen := s.requests(g, now)
			seen.IsTCP = !slices.ContainsFunc(r.Group(g).Balancers, s.isHTTP)
			seen.AreKept = seen.All > 0 && slices.ContainsFunc(r.Group(g).Balancers, s.keepsRequests)
			return seen
		}),
	)
}

func (s decisionService) isHTTP(b autoscaling.BalancerRef) bool {
	return !s.operations.Platform.Pool(b.Provider, b.Pool).TCP
}

func (s decisionService) keepsRequests(b autoscaling.BalancerRef) bool {
	pool := s.operations.Platform.Pool(b.Provider, b.Pool)
	return !pool.CannotHold && !pool.TCP
}

const (
	secondsPerSample  = 2 // of the source "balancer"; more in large clusters, which lowers counts but not shares
	minRequestSamples = 3
)

// requests estimates a group's recent requests from the sampled rates.
func (s decisionService) requests(group autoscaling.UID, now autoscaling.Time) (seen explain.Requests) {
	if s.samples == nil {
		return seen
	}
	count := func(metric string) (sum float64, samples int32) {
		points, _ := s.samples.Query(group, metrics.Query{ // only an invalid query fails
			Source: autoscaling.MetricSourceBalancer, Metric: metric, Statistic: autoscaling.StatisticSum,
			From: now.Add(-explain.RequestWindow), To: now, Period: explain.RequestWindow,
		})
		for _, p := range points {
			sum, samples = sum+p.Value*secondsPerSample, samples+p.Samples
		}
		return sum, samples
	}
	if all, samples := count(autoscaling.MetricRequests); samples >= minRequestSamples {
		seen.All = all
		seen.Errors, _ = count(autoscaling.MetricErrors)
		seen.Rejected, _ = count(autoscaling.MetricRejected)
		seen.Unanswered, _ = count(metrics.Unanswered)
	}
	seen.Use = s.operations.Platform
	seen.Time = now
	seen.Queue = s.queue(group, now)
	if seen.Queue.Queued > 0 {
		seen.Statuses = s.ruleStatuses(group)
	}
	return seen
}
