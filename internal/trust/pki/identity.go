// Package pki has the certificates of nodes and clients. It issues them for people without a PKI of their own, and
// tells which node or client a certificate identifies. It decides nothing about what they may do.
package pki

import (
	"crypto/x509"
	"fmt"
	"net/url"
	"strings"

	"github.com/asctl/as/internal/autoscaling"
)

// Node is the identity that a node's certificate proves.
type Node struct{ ID, Cluster string }

// DNSName returns the name that a node's certificate must have.
func (n Node) DNSName() string { return n.ID + ".node." + n.Cluster + ".as" }

// NodeOf returns the node that a certificate identifies. It returns false for the certificates of clients, and for those
// that name several nodes.
func NodeOf(c *x509.Certificate) (node Node, ok bool) {
	for _, name := range c.DNSNames {
		if n, is := parseNode(name); is {
			if ok {
				return Node{}, false
			}
			node, ok = n, true
		}
	}
	return node, ok
}

// parseNode reads a name of the form that DNSName returns.
func parseNode(name string) (Node, bool) {
	labels := strings.Split(name, ".")
	if len(labels) != 4 || labels[1] != "node" || labels[3] != "as" {
		return Node{}, false
	}
	n := Node{ID: labels[0], Cluster: labels[2]}
	return n, autoscaling.ValidID(n.ID) && autoscaling.ValidID(n.Cluster)
}

// Client is the identity that a client's certificate proves.
type Client struct {
	Name   string // the common name
	Grants []autoscaling.Grant
}

// ClientOf returns the client that a certificate identifies. Names of other kinds in the certificate are ignored, but a
// grant that cannot be read is an error.
func ClientOf(c *x509.Certificate) (Client, error) {
	client := Client{Name: c.Subject.CommonName}
	if client.Name == "" {
		return Client{}, fmt.Errorf("the certificate has no common name")
	}
	for _, uri := range c.URIs {
		text, is := strings.CutPrefix(uri.String(), grantPrefix)
		if !is {
			continue
		}
		grant, err := autoscaling.ParseGrant(text)
		if err != nil {
			return Client{}, err
		}
		client.Grants = append(client.Grants, grant)
	}
	return client, nil
}

// grantPrefix begins the URIs that grants have in certificates.
const grantPrefix = "as:grant:"

func uriOf(g autoscaling.Grant) *url.URL {
	return &url.URL{Scheme: "as", Opaque: strings.TrimPrefix(grantPrefix, "as:") + g.String()}
}
