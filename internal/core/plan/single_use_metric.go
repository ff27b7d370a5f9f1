package plan

import (
	"cmp"
	"fmt"
	"hash/fnv"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
)

// hashMetrics stands for what the active load rules read, and where. It is 0 without such a rule.
func (s *Rules) hashMetrics(r fsm.Reader, g *autoscaling.Group) (sum uint64) {
	for _, rule := range s.rules {
		if rule.Load == nil || !rule.IsActive() {
			continue
		}
		m := rule.Load.Metric
		text := fmt.Appendln(nil, m.Source, m.Namespace, m.Name, m.Dimensions, m.Query)
		if m.HasFormula() {
			text = fmt.Appendln(text, m.Fingerprint())
		}
		for input := range m.Reads() {
			source := r.MetricSource(g.Namespace, input.Source)
			if source == nil {
				continue
			}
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
			return g.ChangeUses(func(u *autoscaling.SingleUseStatus) {
				if u.Metrics != 0 && u.Metrics != hash {
					u.MetricsTime = tx.Now()
					u.IsIdle = false
				}
				u.Metrics = hash
			})
		})
	}
}
