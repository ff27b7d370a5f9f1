package plan

import (
	"cmp"
	"fmt"
	"hash/fnv"
	"slices"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/lifecycle"
)

// A deploy belongs to a change of the metrics if it runs then, or starts up to deployLead before or deployLag after it.
const (
	deployLead = time.Minute
	deployLag  = 10 * time.Minute
)

// hashMetrics stands for what the active load rules read, and where. It is 0 without such a rule.
func (s *Rules) hashMetrics(r fsm.Reader, g *autoscaling.Group) (sum uint64) {
	for _, rule := range s.rules {
		if rule.Load == nil || !rule.IsActive() {
			continue
		}
		m := rule.Load.Metric
		text := fmt.Appendln(nil, m.Source, m.Namespace, m.Name, m.Dimensions, m.Query)
		if source := r.MetricSource(g.Namespace, m.Source); source != nil {
			text = fmt.Appendln(text, source.URL, source.URLSecret, source.JQ, source.DSNSecret, source.Query)
			if address := r.Secret(g.Namespace, cmp.Or(source.URLSecret, source.DSNSecret)); address != nil {
				text = fmt.Appendln(text, address.Version)
			}
		}
		h := fnv.New64a()
		h.Write(text)
		sum += h.Sum64()
	}
	return sum
}

func recordMetrics(group autoscaling.UID, hash uint64) Fact {
	return func(tx *fsm.Tx) {
		tx.ChangeGroup(group, func(g *autoscaling.Group) bool {
			return g.ChangeUses(func(u *autoscaling.SingleUseStatus) { *u = withMetrics(tx.Reader, g, hash, tx.Now()) })
		})
	}
}

// withMetrics returns the group's status with the hash of its metrics, and with the instances that those may miss.
func withMetrics(r fsm.Reader, g *autoscaling.Group, hash uint64, now autoscaling.Time) autoscaling.SingleUseStatus {
	u := g.Uses()
	switch since := u.Former.ChangeTime; {
	case u.Metrics == 0:
	case u.Metrics != hash:
		if !u.IsIdle || missesInstance(r, g) {
			u.MetricsTime = now
		}
		u.Former, u.Earlier = formerQueues(r, g, hash, now)
		u.IsIdle = false
	case since == autoscaling.Never:
	case now.Sub(since) >= deployLag && !hasDeploySince(g, since):
		u.Former = u.Earlier
		u.Earlier = autoscaling.FormerQueue{}
	}
	u.Metrics = hash
	return u
}

// formerQueues returns what to remember of a change to hash. Several changes under one version count as one.
func formerQueues(r fsm.Reader, g *autoscaling.Group, hash uint64, now autoscaling.Time) (former, earlier autoscaling.FormerQueue) {
	version := lifecycle.RefOf(r, lifecycle.ConfigurationOf(r, g))
	if hasDeploySince(g, now) {
		version = g.Refresh.Source
	}
	u := g.Uses()
	queues := []autoscaling.FormerQueue{u.Former, u.Earlier}
	hasVersion := func(q autoscaling.FormerQueue) bool { return q.Version.Digest == version.Digest }
	if !slices.ContainsFunc(queues, hasVersion) {
		queues = slices.Insert(queues, 0, autoscaling.FormerQueue{Version: version, Metrics: u.Metrics, ChangeTime: now})
	}
	isCountedAgain := func(q autoscaling.FormerQueue) bool { return q.Metrics == hash }
	var newest [2]autoscaling.FormerQueue
	copy(newest[:], slices.DeleteFunc(queues, isCountedAgain))
	return newest[0], newest[1]
}

func hasDeploySince(g *autoscaling.Group, change autoscaling.Time) bool {
	f := g.Refresh
	if f == nil {
		return false
	}
	return f.Governs() || f.EndTime >= change || f.StartTime >= change.Add(-deployLead)
}

func missesInstance(r fsm.Reader, g *autoscaling.Group) bool {
	for i := range r.Instances(g.UID) {
		if g.Uses().MayMiss(i) {
			return true
		}
	}
	return false
}
