package server

import (
	"fmt"
	"net"

	"github.com/asctl/as/internal/cluster/peer"
	"github.com/asctl/as/internal/trust/secret"
)

// readSecrets returns the cluster's secrets, or none if there is no source.
func readSecrets(source secret.Source) (peer.Secrets, error) {
	if source == (secret.Source{}) {
		return peer.Secrets{}, nil
	}
	text, err := source.Read()
	if err != nil {
		return peer.Secrets{}, err
	}
	secrets, err := peer.ParseSecrets(text)
	if err != nil {
		return peer.Secrets{}, fmt.Errorf("%s: %w", source, err)
	}
	return secrets, nil
}

// checkSecret reads the cluster's secret, and requires one when an address of
// the cluster's nodes can be reached from other hosts and the nodes have no
// certificates.
func (c *Config) checkSecret() error {
	secrets, err := readSecrets(c.ClusterSecret)
	if err != nil {
		return fmt.Errorf("cluster-secret: %w", err)
	}
	if !secrets.None() || c.Dev || c.TLS.Enabled() {
		return nil
	}
	if address := beyondLoopback(append([]string{c.RaftAddr, c.AdvertiseRaftAddr}, c.initialAddresses()...)...); address != "" {
		return fmt.Errorf("cluster-secret: required without tls, because nodes connect to %s, which is not a loopback address: "+
			"make one (head -c 32 /dev/urandom | base64 > FILE; chmod 600 FILE) and give all nodes the same", address)
	}
	return nil
}

// isLoopback reports whether an address of the form host:port can be reached from this host only.
func isLoopback(address string) bool {
	host, _, err := net.SplitHostPort(address)
	if err != nil {
		return false
	}
	ip := net.ParseIP(host)
	return host == "localhost" || (ip != nil && ip.IsLoopback())
}
