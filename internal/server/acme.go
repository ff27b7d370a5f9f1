package server

import (
	"context"
	"crypto/tls"
	"maps"
	"net"
	"net/http"
	"slices"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/explain"
	"github.com/asctl/as/internal/providers/balancer/builtin"
	"github.com/asctl/as/internal/scheduler/acme"
	"github.com/asctl/as/internal/scheduler/acme/renewal"
)

const (
	acmeRequestTimeout = 30 * time.Second
	// successorLead is the time before the end of one's own certificate at which its names are ordered.
	successorLead = 6 * time.Hour
)

// openACMEPools finds the built-in pools with the setting acme, in order.
func (n *Node) openACMEPools() error {
	for _, name := range slices.Sorted(maps.Keys(n.outside.edges)) {
		edge := n.outside.edges[name]
		for _, pool := range edge.Server.Pools() {
			t := n.config.Providers.Balancer[name].(*builtin.Settings).Pools[pool].TLS
			if t == nil || t.ACME == nil {
				continue
			}
			roots, err := t.ACME.Roots()
			if err != nil {
				return err
			}
			transport := &http.Transport{Proxy: http.ProxyFromEnvironment, TLSClientConfig: &tls.Config{RootCAs: roots}}
			transport.IdleConnTimeout = acmeRequestTimeout
			n.acmePools = append(n.acmePools, &acme.Pool{
				Ref: autoscaling.BalancerRef{Provider: name, Pool: pool}, Directory: t.ACME.DirectoryURL(), Email: t.ACME.Email,
				Client: &http.Client{Transport: transport, Timeout: acmeRequestTimeout}, Await: edge.AwaitIndex,
				MaxOrders: t.ACME.OrderLimit(),
				Uncovered: func(names []string) []string {
					return edge.Server.HostnamesToOrder(pool, names, time.Now().Add(successorLead))
				},
			})
		}
	}
	return nil
}

// manageCertificates runs on the leader. It first waits until its own pools know the state's certificates.
func (n *Node) manageCertificates(ctx context.Context) {
	select {
	case <-ctx.Done():
	case <-n.traffic.following:
		m := acme.Manager{Node: n.cluster, Keys: &n.keys.Keyring, Pools: n.acmePools, Logger: n.log.Named("acme")}
		m.LookUp = net.DefaultResolver.LookupHost
		m.Run(ctx)
	}
}

// uncovered finds the host names without a certificate for which the leader orders one, or those for which it does not.
func (n *Node) uncovered(ordered bool) explain.UncoveredHostnames {
	return func(b autoscaling.BalancerRef) []string {
		hasACME := slices.ContainsFunc(n.acmePools, func(p *acme.Pool) bool { return b.SamePool(p.Ref) })
		return slices.DeleteFunc(n.outside.uncoveredHostnames(b), func(name string) bool {
			return ordered != (hasACME && renewal.CanOrder(name))
		})
	}
}
