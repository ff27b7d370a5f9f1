package server

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"net/http"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/prometheus/client_golang/prometheus"

	"github.com/asctl/as/internal/sys/beat"
	"github.com/asctl/as/internal/sys/intake"
)

// unfinishedBytes bounds the bytes of incomplete requests that both API listeners hold. Eight callers with the largest
// body each stay well below it.
const unfinishedBytes = 32 << 20

// unfinishedDecay is the number of bytes that each connection is credited every second. It covers the pings and window
// updates of a long-lived connection, which belong to no request.
const unfinishedDecay = 32

// These bounds keep slow or silent clients from holding connections, and limit their headers. The API limits bodies.
const (
	headerTimeout = 10 * time.Second
	idleTimeout   = 2 * time.Minute
	maxHeaders    = 32 << 10
)

// httpServer returns the server of the HTTP listener.
func (n *Node) httpServer() *http.Server {
	return &http.Server{
		Handler: n.http, ReadHeaderTimeout: headerTimeout, IdleTimeout: idleTimeout, MaxHeaderBytes: maxHeaders,
		ConnContext: intake.ConnContext,
		ConnState:   intake.ConnState,
		ErrorLog:    n.log.StandardLogger(&hclog.StandardLoggerOptions{ForceLevel: hclog.Debug}),
	}
}

// gates are the bounds of the API's listeners.
type gates struct {
	budget  *intake.Budget
	refused *prometheus.CounterVec
}

func newGates(metrics prometheus.Registerer) *gates {
	closed := prometheus.NewCounter(prometheus.CounterOpts{
		Name: "autoscaling_server_connections_closed_total",
		Help: "Connections closed for holding the most bytes of unfinished requests when all connections together held too many.",
	})
	g := &gates{
		budget: intake.NewBudget(unfinishedBytes, closed.Inc),
		refused: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "autoscaling_server_connections_refused_total",
			Help: "Connections closed because their source had reached its limit.",
		}, []string{"listener"}),
	}
	metrics.MustRegister(closed, g.refused)
	return g
}

// listen listens on an address of the API within the limits of the configuration.
func (g *gates) listen(c Config, key, address string) (net.Listener, error) {
	l, err := net.Listen("tcp", address)
	if err != nil {
		return nil, fmt.Errorf("%s-addr: %w", key, err)
	}
	total := max(min(c.MaxConnections, intake.Share(intake.Descriptors()).API), 1)
	limits := intake.Limits{Total: total, PerSource: min(cmp.Or(c.MaxConnectionsPerSource, max(total/2, 1)), total)}
	return intake.Listen(l, limits, g.budget, g.refused.WithLabelValues(key).Inc), nil
}

// run credits the connections every second until ctx ends.
func (g *gates) run(ctx context.Context) error {
	for { // ends with ctx
		select {
		case <-ctx.Done():
			return nil
		case <-beat.Next(time.Second):
			g.budget.Decay(unfinishedDecay)
		}
	}
}
