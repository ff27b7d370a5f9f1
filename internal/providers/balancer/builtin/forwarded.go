package builtin

import (
	"fmt"
	"net/http"
	"net/netip"
	"slices"
	"strings"

	"github.com/asctl/as/internal/providers/probe"
)

// trustedProxies are the networks whose forwarding headers are kept. It is nil if the pool does not configure any, and
// empty if the pool trusts none.
type trustedProxies []netip.Prefix

// parseTrustedProxies parses networks and single addresses.
func parseTrustedProxies(texts []string) (trustedProxies, error) {
	if texts == nil {
		return nil, nil
	}
	networks := make(trustedProxies, len(texts))
	for i, text := range texts {
		network, err := netip.ParsePrefix(text)
		if address, addressErr := netip.ParseAddr(text); addressErr == nil {
			network, err = address.Prefix(address.BitLen())
		}
		if err != nil || network.Addr().Is4In6() { // clients are compared as IPv4 addresses
			return nil, fmt.Errorf("%q must be a network or an address, such as 10.0.0.0/24 or 10.0.0.5", text)
		}
		networks[i] = network
	}
	return networks, nil
}

// forward sets the forwarding headers that the target gets for the request.
func (t trustedProxies) forward(header http.Header, r *http.Request) {
	peer, _ := netip.ParseAddrPort(r.RemoteAddr) // that of a TCP connection
	client := peer.Addr().Unmap().WithZone("")
	switch {
	case t == nil:
		delete(header, "Forwarded")
		delete(header, "X-Forwarded-Host")
		delete(header, "X-Forwarded-Proto")
	case !slices.ContainsFunc(t, func(network netip.Prefix) bool { return network.Contains(client) }):
		for name := range header {
			if isForwarding(name) {
				delete(header, name)
			}
		}
	}
	header["X-Forwarded-For"] = []string{strings.Join(append(header["X-Forwarded-For"], client.String()), ", ")}
	if header["X-Forwarded-Host"] == nil && r.Host != "" {
		header["X-Forwarded-Host"] = []string{r.Host}
	}
	if header["X-Forwarded-Proto"] == nil {
		header["X-Forwarded-Proto"] = []string{"http"}
		if r.TLS != nil {
			header["X-Forwarded-Proto"][0] = "https"
		}
	}
}

// clientScheme returns what targets are told about the pool's clients.
func (c PoolConfig) clientScheme() probe.Scheme {
	switch {
	case c.Mode == ModeTCP:
		return probe.Direct
	case c.TLS != nil:
		return probe.HTTPS
	case len(c.TrustedProxies) > 0:
		return probe.Unknown
	}
	return probe.HTTP
}

// isForwarding reports whether programs take the header for a proxy's. CGI and its successors read "_" as "-".
func isForwarding(name string) bool {
	name = http.CanonicalHeaderKey(strings.ReplaceAll(name, "_", "-"))
	return name == "Forwarded" || name == "X-Real-Ip" || strings.HasPrefix(name, "X-Forwarded-")
}
