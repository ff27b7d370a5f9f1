package builtin

import (
	"errors"

	"github.com/prometheus/client_golang/prometheus"
)

// Outcomes of a request or connection, as labels: the class of the status, or the reason why there was none.
const (
	outcomeNoTarget = "no_target"
	outcomeRejected = "rejected"
	outcomeFailed   = "failed"
	outcomePassed   = "passed" // a connection in tcp mode
)

var statusClasses = [...]string{"1xx", "2xx", "3xx", "4xx", "5xx"}

type metrics struct {
	requests *prometheus.CounterVec
	retries  *prometheus.CounterVec
	duration *prometheus.HistogramVec
	refused  *prometheus.CounterVec
	cut      *prometheus.CounterVec
}

// newMetrics registers the metrics on r. With nil they are counted and not shown.
func newMetrics(r prometheus.Registerer) (*metrics, error) {
	m := &metrics{
		requests: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "autoscaling_balancer_requests_total",
			Help: "Requests, or connections in tcp mode, by pool and outcome.",
		}, []string{"pool", "outcome"}),
		retries: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "autoscaling_balancer_retries_total",
			Help: "Attempts on another target after a failed one.",
		}, []string{"pool"}),
		duration: prometheus.NewHistogramVec(prometheus.HistogramOpts{
			Name:    "autoscaling_balancer_request_duration_seconds",
			Help:    "Time from a request's headers to the end of its answer or the start of a stream, or the life of a connection.",
			Buckets: []float64{.0005, .001, .0025, .005, .01, .025, .05, .1, .25, .5, 1, 2.5, 5, 10},
		}, []string{"pool"}),
		refused: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "autoscaling_balancer_connections_refused_total",
			Help: "Connections closed because their source had reached its limit.",
		}, []string{"pool"}),
		cut: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "autoscaling_balancer_clients_cut_total",
			Help: "Connections and streams cut off, by pool and reason: send_timeout, header_memory or proxy_header.",
		}, []string{"pool", "reason"}),
	}
	if r == nil {
		return m, nil
	}
	return m, errors.Join(r.Register(m.requests), r.Register(m.retries), r.Register(m.duration), r.Register(m.refused),
		r.Register(m.cut))
}

// poolMetrics are the metrics of one pool, looked up once.
type poolMetrics struct {
	status   [len(statusClasses)]prometheus.Counter
	noTarget prometheus.Counter
	rejected prometheus.Counter
	failed   prometheus.Counter
	passed   prometheus.Counter
	retries  prometheus.Counter
	duration prometheus.Observer
	refused  prometheus.Counter
	stalled  prometheus.Counter
	evicted  prometheus.Counter

	invalidHeader prometheus.Counter
}

func (m *metrics) of(pool string) poolMetrics {
	p := poolMetrics{
		noTarget: m.requests.WithLabelValues(pool, outcomeNoTarget),
		rejected: m.requests.WithLabelValues(pool, outcomeRejected),
		failed:   m.requests.WithLabelValues(pool, outcomeFailed),
		passed:   m.requests.WithLabelValues(pool, outcomePassed),
		retries:  m.retries.WithLabelValues(pool),
		duration: m.duration.WithLabelValues(pool),
		refused:  m.refused.WithLabelValues(pool),
		stalled:  m.cut.WithLabelValues(pool, "send_timeout"),
		evicted:  m.cut.WithLabelValues(pool, "header_memory"),

		invalidHeader: m.cut.WithLabelValues(pool, "proxy_header"),
	}
	for i, class := range statusClasses {
		p.status[i] = m.requests.WithLabelValues(pool, class)
	}
	return p
}

func (p *poolMetrics) answered(status int) {
	if class := status/100 - 1; class >= 0 && class < len(p.status) {
		p.status[class].Inc()
	}
}
