package fsm

import (
	"iter"

	"github.com/asctl/as/internal/autoscaling"
)

var metricSources = flat(
	func(st *state) *table[string, *autoscaling.MetricSource] { return &st.sources },
	func(s *autoscaling.MetricSource) key { return key{a: s.Namespace, b: s.ID} },
)

// MetricSource returns a metric source of a namespace, or nil.
func (r Reader) MetricSource(namespace, id string) *autoscaling.MetricSource {
	s, _ := r.st.sources.get(name(namespace, id))
	return s
}

// MetricSources returns the sources of a namespace by id, or all of them by namespace and id if the namespace is empty.
func (r Reader) MetricSources(namespace string) iter.Seq[*autoscaling.MetricSource] {
	return values(withPrefix(&r.st.sources, r.st.mutable, prefix(namespace)))
}

// HasMetricSources reports whether the namespace has a source, or any namespace if it is empty.
func (r Reader) HasMetricSources(namespace string) bool {
	for range r.MetricSources(namespace) {
		return true
	}
	return false
}

func (tx *Tx) PutMetricSource(s *autoscaling.MetricSource) { tx.put(kindMetricSource, s) }

// DeleteMetricSource deletes a source, if it exists.
func (tx *Tx) DeleteMetricSource(s *autoscaling.MetricSource) {
	tx.delete(kindMetricSource, metricSources.key(s))
}
