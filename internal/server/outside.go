package server

import (
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"

	"github.com/asctl/as/internal/cluster"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/balancer/builtin"
	"github.com/asctl/as/internal/providers/compute/sim"
	"github.com/asctl/as/internal/providers/notify/webhook"
	"github.com/asctl/as/internal/sys/intake"
	"github.com/asctl/as/internal/sys/requestlog"
)

// outside are the open providers, by name.
type outside struct {
	compute       map[string]providers.Compute
	balancers     map[string]providers.Balancer
	accessLists   map[string]providers.AccessList
	metricSources map[string]providers.MetricSource
	webhooks      *webhook.Client
	edges         map[string]*builtin.Edge // the built-in ones of the balancers
	reports       *peerReports             // what the nodes report of those
	requests      *requestlog.Log          // the recent ones of this node; set by shareNode
	ports         portChecker
	closers       []io.Closer
}

// openProviders opens all providers.
func openProviders(p Providers, reach webhook.Reach, reports *peerReports, d providers.Dependencies) (*outside, error) {
	o := &outside{webhooks: webhook.New(webhook.Config{Reach: reach}), edges: map[string]*builtin.Edge{}, reports: reports}
	o.closers = append(o.closers, o.webhooks)
	d.PoolConnections = p.poolConnections()
	var errs [4]error
	o.compute, errs[0] = open(o, "compute", sim.SeparateAddresses(p.Compute), d)
	o.balancers, errs[1] = open(o, "balancer", p.Balancer, d)
	o.accessLists, errs[2] = open(o, "access-list", p.AccessList, d)
	o.metricSources, errs[3] = open(o, "metric-source", p.MetricSource, d)
	if err := errors.Join(errs[:]...); err != nil {
		return nil, errors.Join(err, o.close())
	}
	for name, b := range o.balancers {
		if edge, ok := b.(*builtin.Edge); ok {
			o.edges[name] = edge
		}
	}
	return o, nil
}

// open opens the providers of one kind.
func open[P any](o *outside, kind string, named Named[P], d providers.Dependencies) (map[string]P, error) {
	opened := map[string]P{}
	log := d.Logger
	for _, name := range slices.Sorted(maps.Keys(named)) {
		d.Name, d.Logger, d.PoolReports = name, log.Named(name), o.reports.of(name)
		provider, err := named[name].Open(d)
		if err != nil {
			return nil, fmt.Errorf("providers.%s.%s: %w", kind, name, err)
		}
		opened[name] = provider
		if closer, ok := any(provider).(io.Closer); ok {
			o.closers = append(o.closers, closer)
		}
	}
	return opened, nil
}

// shareNode tells the built-in pools that they run on one node.
func (o *outside) shareNode(node *cluster.Node) {
	o.requests = builtin.ShareNode(o.edges, func() bool {
		_, known := node.Leader()
		return known
	})
}

// poolConnections returns how many connections each pool may have, so that all built-in pools together keep to their
// share of the file descriptors.
func (p Providers) poolConnections() int {
	pools := 0
	for _, settings := range p.Balancer {
		if b, ok := settings.(*builtin.Settings); ok {
			pools += len(b.Pools)
		}
	}
	return max(intake.Share(intake.Descriptors()).Pools/max(pools, 1), 1)
}

// close closes the providers, the last opened first.
func (o *outside) close() error {
	var errs []error
	for _, c := range slices.Backward(o.closers) {
		errs = append(errs, c.Close())
	}
	return errors.Join(errs...)
}
