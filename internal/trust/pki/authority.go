package pki

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/trust/certs"
	"github.com/asctl/as/internal/trust/secret"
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
	isLasting   bool // what it issues is valid for as long as itself
}

// New returns a new authority of a cluster, and writes no file.
func New(cluster string, now time.Time) (*Authority, error) {
	if !autoscaling.ValidID(cluster) {
		return nil, fmt.Errorf("cluster name %q must be %s", cluster, autoscaling.IDSyntax)
	}
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, err
	}
	template := &x509.Certificate{
		Subject:   pkix.Name{Organization: []string{organization}, CommonName: cluster},
		NotBefore: now.Add(-clockSkew), NotAfter: now.AddDate(authorityYears, 0, 0),
		KeyUsage: x509.KeyUsageCertSign | x509.KeyUsageCRLSign,
		IsCA:     true, BasicConstraintsValid: true, MaxPathLenZero: true,
	}
	der, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	if err != nil {
		return nil, err
	}
	certificate, err := x509.ParseCertificate(der)
	return &Authority{certificate: certificate, key: key}, err
}

// Init makes the authority of a cluster in a directory, and returns the name of its certificate's file.
func Init(dir, cluster string, now time.Time) (string, error) {
	a, err := New(cluster, now)
	if err != nil {
		return "", err
	}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return "", err
	}
	return writePair(dir, authorityName, a.certificate.Raw, a.key)
}

// Open reads the authority that Init made in a directory. If ca.pem has several, it is the first.
func Open(dir string) (*Authority, error) {
	certFile, _ := pairFiles(dir, authorityName)
	cert, err := os.ReadFile(certFile)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("%s has no certificate authority: make one with asctl tls init --dir %s --cluster NAME", dir, dir)
	}
	if err != nil {
		return nil, err
	}
	return OpenAs(dir, cert)
}

// OpenAs returns the authority of a certificate in PEM form. Its key may be any of those in the directory's ca-key.pem.
func OpenAs(dir string, cert []byte) (*Authority, error) {
	certFile, keyFile := pairFiles(dir, authorityName)
	keys, err := secret.Source{File: keyFile}.Read()
	if err != nil {
		return nil, err
	}
	pair, err := findPair(cert, []byte(keys))
	if err != nil {
		return nil, fmt.Errorf("%s and %s: %w", certFile, keyFile, err)
	}
	signer, ok := pair.PrivateKey.(crypto.Signer)
	if !ok || !pair.Leaf.IsCA || !autoscaling.ValidID(pair.Leaf.Subject.CommonName) {
		return nil, fmt.Errorf("%s was not made by asctl tls init", certFile)
	}
	return &Authority{dir: dir, certificate: pair.Leaf, key: signer}, nil
}

// findPair pairs a certificate with the one of the keys that fits it.
func findPair(cert, keys []byte) (tls.Certificate, error) {
	for block, rest := pem.Decode(certs.Normalize(keys)); block != nil; block, rest = pem.Decode(rest) {
		if pair, err := certs.ParsePair(cert, pem.EncodeToMemory(block)); err == nil {
			return pair, nil
		}
	}
	return certs.ParsePair(cert, keys) // which says what is wrong
}

// Certificate returns the authority's own certificate.
func (a *Authority) Certificate() *x509.Certificate { return a.certificate }

// EncodeKeys returns the content of a ca-key.pem for the authorities.
func EncodeKeys(authorities ...*Authority) ([]byte, error) {
	var text []byte
	for _, a := range authorities {
		der, err := x509.MarshalPKCS8PrivateKey(a.key)
		if err != nil {
			return nil, err
		}
		text = append(text, pem.EncodeToMemory(&pem.Block{Type: keyBlock, Bytes: der})...)
	}
	return text, nil
}

// Cluster returns the name of the cluster that the authority is for.
func (a *Authority) Cluster() string { return a.certificate.Subject.CommonName }

// Into returns the authority with another directory for what it issues.
func (a *Authority) Into(dir string) *Authority {
	moved := *a
	moved.dir = dir
	return &moved
}

// Lasting returns the authority as one whose certificates are valid for as long as itself, and not for a year.
func (a *Authority) Lasting() *Authority {
	lasting := *a
	lasting.isLasting = true
	return &lasting
}

// issue makes a key and its certificate, which ends with the authority's at the latest, and writes both.
func (a *Authority) issue(name string, template *x509.Certificate, now time.Time) (string, error) {
	template.NotBefore, template.NotAfter = now.Add(-clockSkew), now.AddDate(issuedYears, 0, 0)
	if end := a.certificate.NotAfter; a.isLasting || template.NotAfter.After(end) {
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
