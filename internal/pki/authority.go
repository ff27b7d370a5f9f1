package pki

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/certs"
	"github.com/asctl/as/internal/secret"
)

const (
	authorityYears = 10
	issuedYears    = 1
	// clockSkew is how far the clock of another host may be behind when it first sees a certificate.
	clockSkew = time.Hour

	authorityName = "ca"
	organization  = "AS certificate authority"
)

// Authority is a certificate authority whose files are in a directory: ca.pem and ca-key.pem.
type Authority struct {
	dir         string
	certificate *x509.Certificate
	key         crypto.Signer
}

// Init makes the authority of a cluster in a directory, and returns the name of its certificate's file.
func Init(dir, cluster string, now time.Time) (string, error) {
	if !autoscaling.ValidID(cluster) {
		return "", fmt.Errorf("cluster name %q must be %s", cluster, autoscaling.IDSyntax)
	}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return "", err
	}
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return "", err
	}
	template := &x509.Certificate{
		Subject:   pkix.Name{Organization: []string{organization}, CommonName: cluster},
		NotBefore: now.Add(-clockSkew), NotAfter: now.AddDate(authorityYears, 0, 0),
		KeyUsage: x509.KeyUsageCertSign | x509.KeyUsageCRLSign,
		IsCA:     true, BasicConstraintsValid: true, MaxPathLenZero: true,
	}
	der, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	if err != nil {
		return "", err
	}
	return writePair(dir, authorityName, der, key)
}

// Open reads the authority that Init made in a directory.
func Open(dir string) (*Authority, error) {
	certFile, keyFile := pairFiles(dir, authorityName)
	cert, err := os.ReadFile(certFile)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("%s has no certificate authority: make one with asctl tls init --dir %s --cluster NAME", dir, dir)
	}
	if err != nil {
		return nil, err
	}
	key, err := secret.Source{File: keyFile}.Read()
	if err != nil {
		return nil, err
	}
	pair, err := certs.ParsePair(cert, []byte(key))
	if err != nil {
		return nil, fmt.Errorf("%s and %s: %w", certFile, keyFile, err)
	}
	signer, ok := pair.PrivateKey.(crypto.Signer)
	if !ok || !pair.Leaf.IsCA || !autoscaling.ValidID(pair.Leaf.Subject.CommonName) {
		return nil, fmt.Errorf("%s was not made by asctl tls init", certFile)
	}
	return &Authority{dir: dir, certificate: pair.Leaf, key: signer}, nil
}

// Cluster returns the name of the cluster that the authority is for.
func (a *Authority) Cluster() string { return a.certificate.Subject.CommonName }

// Into returns the authority with another directory for what it issues.
func (a *Authority) Into(dir string) *Authority {
	return &Authority{dir: dir, certificate: a.certificate, key: a.key}
}

// issue makes a key and its certificate, which ends with the authority's at the latest, and writes both.
func (a *Authority) issue(name string, template *x509.Certificate, now time.Time) (string, error) {
	template.NotBefore, template.NotAfter = now.Add(-clockSkew), now.AddDate(issuedYears, 0, 0)
	if end := a.certificate.NotAfter; template.NotAfter.After(end) {
		template.NotAfter = end
	}
	if !now.Before(template.NotAfter) {
		return "", fmt.Errorf("the certificate authority in %s expired at %s: make another one in a new directory",
			a.dir, a.certificate.NotAfter.UTC().Format(time.RFC3339))
	}
	template.KeyUsage, template.BasicConstraintsValid = x509.KeyUsageDigitalSignature, true
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return "", err
	}
	der, err := x509.CreateCertificate(rand.Reader, template, a.certificate, key.Public(), a.key)
	if err != nil {
		return "", err
	}
	return writePair(a.dir, name, der, key)
}
