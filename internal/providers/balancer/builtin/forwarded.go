package builtin

import (
	"fmt"
	"net/http"
	"net/netip"
	"slices"
	"strings"

	"github.com/asctl/as/internal/providers/probe"
)

// trustedProxies are the networks of the proxies in front of a pool. It is nil if the pool does not configure any, and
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

func (t trustedProxies) contain(address netip.Addr) bool {
	return slices.ContainsFunc(t, func(network netip.Prefix) bool { return network.Contains(address) })
}

// senderOf parses an address with or without a port. It returns zero for other text.
func senderOf(text string) netip.Addr {
	var address netip.Addr
	hasPort := strings.HasPrefix(text, "[") || strings.Count(text, ":") == 1 // a parse that fails allocates its error
	if hasPort {
		withPort, _ := netip.ParseAddrPort(text)
		address = withPort.Addr()
	} else {
		address, _ = netip.ParseAddr(text)
	}
	return address.Unmap().WithZone("")
}

// forwarding decides what targets are told about a request's client.
type forwarding struct {
	proxies       trustedProxies
	proxyProtocol bool // the proxies pass connections through, so all headers are a client's own
	replaces      bool
}

func newForwarding(c PoolConfig) forwarding {
	proxies, _ := parseTrustedProxies(c.TrustedProxies) // validated
	replaces := c.ProxyProtocol || c.ForwardedHeaders == ReplaceHeaders
	return forwarding{proxies: proxies, proxyProtocol: c.ProxyProtocol, replaces: replaces}
}

// believes reports whether the forwarding headers of a sender are a proxy's.
func (f forwarding) believes(sender netip.Addr) bool {
	return !f.proxyProtocol && f.proxies.contain(sender)
}

// forward sets the forwarding headers that the target gets for the request.
func (f forwarding) forward(header http.Header, r *http.Request) {
	client := senderOf(r.RemoteAddr)
	switch {
	case f.replaces:
		client, _ = f.findClient(r)
		removeForwarding(header, clientHeaders)
		header["X-Real-Ip"] = []string{client.String()}
		if scheme := f.markedScheme(r); scheme != "" {
			header["X-Forwarded-Proto"] = []string{scheme}
		}
	case f.proxies == nil:
		delete(header, "Forwarded")
		delete(header, "X-Forwarded-Host")
		delete(header, "X-Forwarded-Proto")
	case !f.believes(client):
		removeForwarding(header, nil)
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

// findClient returns the client, and the number of trusted proxies that its request has passed. Each appends its sender
// to X-Forwarded-For, so the list is true from its end to the first address that is no trusted proxy. The client has
// written what is before that.
func (f forwarding) findClient(r *http.Request) (client netip.Addr, hops int) {
	client = senderOf(r.RemoteAddr)
	if !f.believes(client) {
		return client, 0
	}
	list := strings.Join(r.Header["X-Forwarded-For"], ",")
	for f.believes(client) { // ends with the list
		hops++
		var entry string
		list, entry = cutLast(list)
		earlier := senderOf(entry)
		if !earlier.IsValid() {
			break
		}
		client = earlier
	}
	return client, hops
}

// markedScheme returns "http" or "https" if a trusted proxy says that the client has used that, and otherwise "". If the
// proxies append to X-Forwarded-Proto, the entry of the outermost trusted one counts.
func (f forwarding) markedScheme(r *http.Request) string {
	if f.proxyProtocol && proxySaysTLS(r) {
		return "https"
	}
	_, hops := f.findClient(r)
	list := strings.Join(r.Header["X-Forwarded-Proto"], ",")
	var scheme string
	for ; hops > 0 && list != ""; hops-- {
		list, scheme = cutLast(list)
	}
	scheme = strings.ToLower(scheme)
	if scheme != "http" && scheme != "https" {
		return ""
	}
	return scheme
}

// proxySaysTLS reports whether the PROXY header of the request's connection says that the client has used TLS.
func proxySaysTLS(r *http.Request) bool {
	conn, _ := r.Context().Value(clientKey{}).(*clientConn)
	if conn == nil {
		return false
	}
	client, _ := conn.RemoteAddr().(proxiedClient)
	return client.usedTLS
}

// cutLast splits the last entry off a list with commas.
func cutLast(list string) (rest, last string) {
	comma := strings.LastIndexByte(list, ',')
	return list[:max(comma, 0)], strings.TrimSpace(list[comma+1:])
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

// clientHeaders are further headers from which frameworks take the client's address. Programs behind a CDN may rely on
// them in a pool that does not list the CDN, so only forwarded-headers: replace removes them.
var clientHeaders = []string{
	"Cf-Connecting-Ip", "Client-Ip", "Fastly-Client-Ip", "Forwarded-For", "True-Client-Ip", "X-Client-Ip",
	"X-Cluster-Client-Ip", "X-Forwarded", "X-Original-Forwarded-For",
}

// removeForwarding removes the headers that programs take for a proxy's, and the others. CGI and its successors
// read "_" as "-".
func removeForwarding(header http.Header, others []string) {
	for name := range header {
		asRead := http.CanonicalHeaderKey(strings.ReplaceAll(name, "_", "-"))
		isForwarding := asRead == "Forwarded" || asRead == "X-Real-Ip" || strings.HasPrefix(asRead, "X-Forwarded-")
		if isForwarding || slices.Contains(others, asRead) {
			delete(header, name)
		}
	}
}
