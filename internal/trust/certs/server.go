package certs

import (
	"bytes"
	"crypto/rsa"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"slices"
	"time"
)

// Server is a server's certificate with its chain and key. Which roots its clients trust is unknown, and not checked.
type Server struct {
	tls.Certificate
	// End is when it expires, or the intermediate certificate that issued it.
	End    time.Time
	issuer *x509.Certificate // nil: not in the chain
}

// ParseServer reads a chain and its key from PEM text.
func ParseServer(chain, key []byte) (*Server, error) {
	pair, err := ParsePair(chain, key)
	if err != nil {
		return nil, err
	}
	if bytes.Count(Normalize(chain), []byte("-----BEGIN CERTIFICATE")) != len(pair.Certificate) {
		return nil, errors.New("a certificate of the chain is incomplete") // the parser skips it
	}
	s := &Server{Certificate: pair, End: pair.Leaf.NotAfter}
	for _, der := range pair.Certificate {
		c, err := x509.ParseCertificate(der)
		if err != nil || c.CheckSignature(s.Leaf.SignatureAlgorithm, s.Leaf.RawTBSCertificate, s.Leaf.Signature) != nil {
			continue
		}
		if s.issuer == nil || c.NotAfter.After(s.issuer.NotAfter) {
			s.issuer = c
		}
	}
	if s.issuer != nil && !isRoot(s.issuer) && s.issuer.NotAfter.Before(s.End) { // clients have their own copy of a root
		s.End = s.issuer.NotAfter
	}
	return s, nil
}

func isRoot(c *x509.Certificate) bool { return bytes.Equal(c.RawSubject, c.RawIssuer) }

// Chain returns the certificates in PEM format, without anything else that their file had, such as the key.
func (s *Server) Chain() (text []byte) {
	for _, der := range s.Certificate.Certificate {
		text = append(text, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})...)
	}
	return text
}

// Covers reports whether the certificate is for a name. A wildcard needs the same wildcard.
func (s *Server) Covers(name string) bool { return s.Leaf.VerifyHostname(name) == nil }

// Defect returns why all clients reject the certificate, as the predicate of a sentence, or "".
func (s *Server) Defect(now time.Time) string {
	usages := s.Leaf.ExtKeyUsage
	forServers := slices.Contains(usages, x509.ExtKeyUsageServerAuth) || slices.Contains(usages, x509.ExtKeyUsageAny)
	switch {
	case !now.Before(s.Leaf.NotAfter):
		return "expired at " + s.Leaf.NotAfter.UTC().Format(time.RFC3339)
	case !now.Before(s.End):
		return "has an intermediate certificate that expired at " + s.End.UTC().Format(time.RFC3339)
	case now.Before(s.Leaf.NotBefore):
		return "is not valid before " + s.Leaf.NotBefore.UTC().Format(time.RFC3339)
	case len(usages) > 0 && !forServers:
		return "is not for servers: its extended key usage lacks serverAuth"
	}
	return ""
}

// Warning is like Defect for what only some clients reject.
func (s *Server) Warning() string {
	key, isRSA := s.Leaf.PublicKey.(*rsa.PublicKey)
	hasSHA1 := s.Leaf.SignatureAlgorithm == x509.SHA1WithRSA || s.Leaf.SignatureAlgorithm == x509.ECDSAWithSHA1
	// Public authorities sign with an intermediate certificate, and name its URL. A private root may sign directly.
	needsIssuer := len(s.Leaf.IssuingCertificateURL) > 0 || len(s.Certificate.Certificate) > 1
	switch {
	case len(s.Leaf.DNSNames)+len(s.Leaf.IPAddresses) == 0:
		return "has no subject alternative name, and most clients ignore the common name"
	case isRSA && key.N.BitLen() < 2048:
		return "has an RSA key of less than 2048 bits, which most clients reject"
	case hasSHA1 && !isRoot(s.Leaf):
		return "is signed with SHA-1, which most clients reject"
	case needsIssuer && s.issuer == nil:
		return "is not followed by the certificate of its issuer: use the full chain"
	}
	return ""
}
