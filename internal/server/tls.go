package server

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"maps"
	"net"
	"slices"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/credentials/insecure"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/cluster"
	"github.com/asctl/as/internal/providers/balancer/builtin"
	"github.com/asctl/as/internal/trust/pki"
)

// TLS is how a node proves itself and what it asks of callers. Without files the node speaks in the clear.
type TLS struct {
	Files              pki.Files
	ClientCertificates string // off, optional or required
}

// Enabled reports whether the node has certificates.
func (t TLS) Enabled() bool { return t.Files != (pki.Files{}) }

// clientAuth has what HTTP callers are asked for. Over gRPC nodes call each other, so a certificate is always asked for
// there, and without one a caller is no node.
var clientAuth = map[string]tls.ClientAuthType{
	"off": tls.NoClientCert, "optional": tls.VerifyClientCertIfGiven, "required": tls.RequireAndVerifyClientCert,
}

// loadCertificates returns the node's certificates, or nil without TLS.
func (c *Config) loadCertificates() (*pki.Certificates, error) {
	if _, ok := clientAuth[c.TLS.ClientCertificates]; !ok {
		return nil, fmt.Errorf("tls-client-certificates: %q must be off, optional or required", c.TLS.ClientCertificates)
	}
	f := c.TLS.Files
	switch {
	case !c.TLS.Enabled() && c.TLS.ClientCertificates != "off":
		return nil, errors.New("tls-client-certificates: needs tls-cert-file, tls-key-file and tls-ca-file")
	case !c.TLS.Enabled():
		return nil, nil
	case f.Certificate == "" || f.Key == "" || f.Authority == "":
		return nil, errors.New("tls: tls-cert-file, tls-key-file and tls-ca-file are required together")
	}
	certificates, err := pki.Load(f, pki.Node{ID: c.NodeID, Cluster: c.ClusterName})
	if err != nil {
		return nil, fmt.Errorf("tls: %w", err)
	}
	return certificates, nil
}

// grpcCredentials returns the credentials of the gRPC server, and those of its connections to the leader.
func (n *Node) grpcCredentials() (server, client credentials.TransportCredentials) {
	if n.certificates == nil {
		return insecure.NewCredentials(), insecure.NewCredentials()
	}
	clients := max(clientAuth[n.config.TLS.ClientCertificates], tls.VerifyClientCertIfGiven)
	server = credentials.NewTLS(n.certificates.ServerConfig("h2", clients))
	return server, nodeCredentials{server, n.certificates, n.nodeAt}
}

// checkNode implements rpc.Auth.CheckNode. A node that has not been added yet may read the status, as it must to join.
func (n *Node) checkNode(id string, certificate *x509.Certificate) (isMember bool, err error) {
	err = n.cluster.CheckCertificate(id, certificate)
	if errors.Is(err, cluster.ErrNotAdded) {
		return false, nil
	}
	return err == nil, err
}

// nodeCredentials connect to other nodes. The node at an address must prove that it is the one that the cluster knows
// there.
type nodeCredentials struct {
	credentials.TransportCredentials
	certificates *pki.Certificates
	nodeAt       func(grpcAddress string) string
}

func (c nodeCredentials) ClientHandshake(ctx context.Context, address string, raw net.Conn) (net.Conn, credentials.AuthInfo, error) {
	return credentials.NewTLS(c.certificates.ClientConfig(c.nodeAt(address))).ClientHandshake(ctx, address, raw)
}

func (c nodeCredentials) Clone() credentials.TransportCredentials { return c }

// nodeAt returns the id of the node that serves gRPC at an address, or "".
func (n *Node) nodeAt(grpcAddress string) string {
	for _, node := range n.cluster.Status().Nodes {
		if node.GRPCAddress == grpcAddress {
			return node.ID
		}
	}
	return ""
}

// secureHTTP returns the listener of HTTP with TLS if the node has certificates.
func (n *Node) secureHTTP(l net.Listener) net.Listener {
	if n.certificates == nil {
		return l
	}
	return tls.NewListener(l, n.certificates.ServerConfig("http/1.1", clientAuth[n.config.TLS.ClientCertificates]))
}

// reloadEvery is how often the files of the certificates are compared with what is in use.
const reloadEvery = 5 * time.Second

// reloadCertificates reads the files again when they change, and when it is told to, until ctx ends.
func (n *Node) reloadCertificates(ctx context.Context) error {
	tick := time.NewTicker(reloadEvery)
	defer tick.Stop()
	for { // ends with ctx
		select {
		case <-ctx.Done():
			return nil
		case <-tick.C:
		case <-n.config.Reload:
		}
		switch changed, err := reloadSettled(ctx, n.certificates.Reload); {
		case changed && err != nil:
			n.log.Error("new certificate files cannot be used; the node keeps the old ones", "error", err)
		case changed:
			n.log.Info("new certificate in use", "expires", n.certificates.End().UTC().Format(time.RFC3339))
		}
	}
}

// settleTime is how long the files may not fit together while they are replaced one by one.
const settleTime = time.Second

// reloadSettled calls reload, and once more after settleTime if changed files cannot be used.
func reloadSettled(ctx context.Context, reload func() (changed bool, err error)) (bool, error) {
	changed, err := reload()
	if !changed || err == nil {
		return changed, err
	}
	select {
	case <-ctx.Done():
		return false, nil
	case <-time.After(settleTime):
	}
	if again, next := reload(); again {
		return true, next
	}
	return true, err
}

// expiryNotice is how long before its end a certificate is reported.
const expiryNotice = 30 * 24 * time.Hour

// certificateProblems returns a condition if the node's certificate ends soon.
func (n *Node) certificateProblems(now time.Time) []autoscaling.Condition {
	if n.certificates == nil || n.certificates.End().Sub(now) > expiryNotice {
		return nil
	}
	end := n.certificates.End().UTC().Format(time.RFC3339)
	reason, text := "SOON", "the certificate of node "+n.config.NodeID+" expires at "+end
	if !now.Before(n.certificates.End()) {
		reason, text = "EXPIRED", "the certificate of node "+n.config.NodeID+" expired at "+end
	}
	return []autoscaling.Condition{{Type: cluster.ConditionCertificate, Reason: reason, Message: note.Text(text)}}
}

func (n *Node) certificateMetric() prometheus.Collector {
	return prometheus.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "autoscaling_server_certificate_expiry_timestamp_seconds",
		Help: "When the certificate of this node, or an authority above it, expires.",
	}, func() float64 { return float64(n.certificates.End().Unix()) })
}

// beyondLoopback returns the first address that other hosts can reach, or "".
func beyondLoopback(addresses ...string) string {
	i := slices.IndexFunc(addresses, func(a string) bool { return a != "" && !isLoopback(a) })
	if i < 0 {
		return ""
	}
	return addresses[i]
}

// uncoveredHostnames implements explain.UncoveredHostnames. Only the certificates of built-in pools are known.
func (o *outside) uncoveredHostnames(b autoscaling.BalancerRef) []string {
	if edge := o.edges[b.Provider]; edge != nil {
		return edge.Server.UncoveredHostnames(b.Pool, b.Hosts(), time.Now())
	}
	return nil
}

// certificateMistakes returns the problems of the certificates of built-in pools.
func (p *Providers) certificateMistakes() (errs []error) {
	for _, name := range slices.Sorted(maps.Keys(p.Balancer)) {
		if s, ok := p.Balancer[name].(*builtin.Settings); ok {
			for _, pool := range slices.Sorted(maps.Keys(s.Pools)) {
				for _, problem := range s.Pools[pool].CertificateProblems(pool, time.Now()) {
					errs = append(errs, errors.New(problem.Message))
				}
			}
		}
	}
	return errs
}
