package programs

import (
	"fmt"
	"net"
	"strings"
	"testing"

	"github.com/asctl/as/test/binaries"
)

const httpsProviders = `
providers:
  compute:
    local: {type: process, directory: {{.Shared}}/instances, address-pool: 127.%d.0.0/16, cgroups: required}
  balancer:
    edge:
      type: builtin
      pools:
        web:
          listen: "{{.Balancer}}"
          mode: http
          tls: {certificates: [{cert-file: %[2]s/cert.pem, key-file: %[2]s/key.pem}]}
`

// startHTTPSCluster starts nodes without a Docker host, whose pool has a self-signed certificate for the names.
func startHTTPSCluster(t *testing.T, names ...string) *cluster {
	need(t, map[string]string{"openssl": "openssl"})
	dir := t.TempDir()
	run(t, "openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-days", "90", "-subj", "/CN="+names[0],
		"-addext", "subjectAltName=DNS:"+strings.Join(names, ",DNS:"), "-keyout", dir+"/key.pem", "-out", dir+"/cert.pem")
	c := &cluster{binaries: binaries.Dir(t), gateway: "127.0.0.1"}
	c.startNodes(t, fmt.Sprintf(httpsProviders, clusters.Add(1), dir))
	return c
}

// httpsOrigins returns the origin of a host name at each node.
func (c *cluster) httpsOrigins(host string) (all []string) {
	for _, n := range c.Nodes {
		_, port, _ := net.SplitHostPort(n.Balancer)
		all = append(all, "https://"+net.JoinHostPort(host, port))
	}
	return all
}
