package pki

import (
	"crypto/x509"
	"crypto/x509/pkix"
	"errors"
	"fmt"
	"net"
	"net/url"
	"regexp"
	"time"

	"github.com/asctl/as/internal/autoscaling"
)

var (
	hostPattern   = regexp.MustCompile(`^([a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?\.)*[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$`)
	clientPattern = regexp.MustCompile(`^[A-Za-z0-9]([A-Za-z0-9@._-]{0,62}[A-Za-z0-9])?$`)
)

// IssueNode makes the certificate of a node that callers reach by the given hosts, which are IP addresses and DNS names,
// or through loopback. It returns the name of the certificate's file.
func (a *Authority) IssueNode(id string, hosts []string, now time.Time) (string, error) {
	if !autoscaling.ValidID(id) {
		return "", fmt.Errorf("node id %q must be %s", id, autoscaling.IDSyntax)
	}
	template := &x509.Certificate{
		Subject:     pkix.Name{CommonName: id},
		DNSNames:    []string{Node{ID: id, Cluster: a.Cluster()}.DNSName(), "localhost"},
		IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1), net.IPv6loopback},
		ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth},
	}
	for _, host := range hosts {
		_, isNode := parseNode(host)
		ip := net.ParseIP(host)
		switch {
		case ip != nil:
			template.IPAddresses = append(template.IPAddresses, ip)
		case isNode:
			return "", fmt.Errorf("host %q is the name of a node, which its own certificate has", host)
		case len(host) > 253 || !hostPattern.MatchString(host):
			return "", fmt.Errorf("host %q must be an IP address, or a DNS name in lower case without scheme and port", host)
		default:
			template.DNSNames = append(template.DNSNames, host)
		}
	}
	return a.issue(id, template, now)
}

// IssueClient makes the certificate of a client. It returns the name of the certificate's file.
func (a *Authority) IssueClient(name string, grants []autoscaling.Grant, now time.Time) (string, error) {
	if !clientPattern.MatchString(name) {
		return "", fmt.Errorf("client name %q must have 1 to 64 letters, digits, and @ . _ - between them", name)
	}
	if len(grants) == 0 {
		return "", errors.New("a client needs at least one grant")
	}
	var uris []*url.URL
	for _, g := range grants {
		uris = append(uris, uriOf(g))
	}
	return a.issue(name, &x509.Certificate{
		Subject: pkix.Name{CommonName: name}, URIs: uris,
		ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth},
	}, now)
}
