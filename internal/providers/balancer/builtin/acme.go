package builtin

import (
	"cmp"
	"crypto/x509"
	"errors"
	"fmt"
	"net/mail"
	"net/url"
	"os"

	"github.com/asctl/as/internal/trust/certs"
)

// ACME is the authority that a pool's certificates are ordered from.
type ACME struct {
	// Address at which the authority can reach you. Not set: none.
	Email string `json:"-" yaml:"email"`
	// URL of the authority's directory. Not set: that of Let's Encrypt.
	Directory string `json:"-" yaml:"directory"`
	// PEM file with the roots that the directory's own certificate is checked against. Not set: those of the system.
	CAFile string `json:"-" yaml:"ca-file,path"`
	// How many orders the authority accepts from one account in 3 hours, from 10 to 10,000. The namespaces share them.
	// Not set: 300, as with Let's Encrypt.
	MaxOrders int32 `json:"-" yaml:"max-orders"`
}

// OrderLimit returns max-orders, or its default.
func (a ACME) OrderLimit() int32 { return cmp.Or(a.MaxOrders, 300) }

// DirectoryURL returns the directory, or its default.
func (a ACME) DirectoryURL() string {
	return cmp.Or(a.Directory, "https://acme-v02.api.letsencrypt.org/directory")
}

// Roots reads ca-file. Without one it returns nil, which stands for the roots of the system.
func (a ACME) Roots() (roots *x509.CertPool, err error) {
	if a.CAFile == "" {
		return roots, nil
	}
	text, err := os.ReadFile(a.CAFile)
	if err != nil {
		return nil, err
	}
	if roots = x509.NewCertPool(); !roots.AppendCertsFromPEM(certs.Normalize(text)) {
		return nil, fmt.Errorf("%s has no certificate in PEM format", a.CAFile)
	}
	return roots, nil
}

func (c PoolConfig) validateACME() (errs []error) {
	a := c.TLS.ACME
	if a == nil {
		return nil
	}
	if c.RedirectFrom == "" {
		errs = append(errs, errors.New(`tls.acme: it needs redirect-from, such as ":80", where the authority checks names`))
	}
	address, err := mail.ParseAddress(a.Email)
	if isAddress := err == nil && address.Address == a.Email; a.Email != "" && !isAddress {
		errs = append(errs, fmt.Errorf("tls.acme.email: %q must be one address, as USER@DOMAIN", a.Email))
	}
	if u, err := url.Parse(a.DirectoryURL()); err != nil || u.Scheme != "https" || u.Host == "" {
		errs = append(errs, fmt.Errorf("tls.acme.directory: %q must be a URL with https", a.Directory))
	}
	if limit := a.OrderLimit(); limit < 10 || limit > 10_000 {
		errs = append(errs, fmt.Errorf("tls.acme.max-orders: must be from 10 to 10000, not %d", limit))
	}
	if _, err := a.Roots(); err != nil {
		errs = append(errs, fmt.Errorf("tls.acme.ca-file: %w", err))
	}
	return errs
}
