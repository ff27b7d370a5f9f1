package nodes

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/trust/pki"
)

const certificateSettings = `
tls:
  cert-file: {{.Shared}}/pki/{{.ID}}.pem
  key-file: {{.Shared}}/pki/{{.ID}}-key.pem
  ca-file: {{.Shared}}/pki/ca.pem
  client-certificates: optional
`

// UseCertificates makes certificates for the nodes and for an administrator. Callers use the latter with o.TLS.
// Dir, Size and Hosts must be set.
func (o *Options) UseCertificates() error {
	dir := filepath.Join(o.Dir, "pki")
	authorityFile, err := pki.Init(dir, "main", time.Now())
	if err != nil {
		return err
	}
	authority, err := pki.Open(dir)
	if err != nil {
		return err
	}
	for i := range o.Size {
		var hosts []string
		if o.Hosts != nil {
			hosts = []string{o.Hosts[i].IP}
		}
		if _, err := authority.IssueNode(fmt.Sprintf("n%d", i+1), hosts, time.Now()); err != nil {
			return err
		}
	}
	grants := []autoscaling.Grant{{Role: autoscaling.RoleAdmin, Namespace: "*"}}
	admin, err := authority.IssueClient("admin", grants, time.Now())
	if err != nil {
		return err
	}
	certificate, err := tls.LoadX509KeyPair(admin, filepath.Join(dir, "admin-key.pem"))
	if err != nil {
		return err
	}
	text, err := os.ReadFile(authorityFile)
	if err != nil {
		return err
	}
	trusted := x509.NewCertPool()
	trusted.AppendCertsFromPEM(text)
	o.TLS = &tls.Config{RootCAs: trusted, Certificates: []tls.Certificate{certificate}, MinVersion: tls.VersionTLS13}
	o.Providers = cmp.Or(o.Providers, DefaultProviders) + certificateSettings
	return nil
}
