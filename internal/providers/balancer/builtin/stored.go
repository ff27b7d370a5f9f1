package builtin

import (
	"cmp"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"io"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/asctl/as/internal/trust/certs"
)

// Stored is what the replicated state has for all pools with TLS.
type Stored struct {
	Own        []*certs.Server
	Ordered    map[string]*certs.Server // by host name
	Challenges map[string]string        // the responses, by token
}

// SetStored replaces what the pools serve beside their files. The value must not change afterwards.
func (s *Server) SetStored(stored *Stored) {
	for _, p := range s.pools {
		p.stored.Store(stored)
		p.used.CompareAndSwap(false, len(stored.Challenges) > 0) // the leader waits for the index, see SetApplied
	}
}

// chooseCertificate prefers a valid certificate, then one that was not ordered, then an exact name to a wildcard.
func (p *pool) chooseCertificate(hello *tls.ClientHelloInfo) (*tls.Certificate, error) {
	var found *certs.Server
	stored, best, now := p.stored.Load(), 0, time.Now()
	consider := func(pair *certs.Server, rank int) {
		found = cmp.Or(found, pair) // the first serves all other names
		if pair.Defect(now) == "" {
			rank += 4
		}
		if slices.ContainsFunc(pair.Leaf.DNSNames, func(n string) bool { return strings.EqualFold(n, hello.ServerName) }) {
			rank++
		}
		if rank > best && hello.SupportsCertificate(&pair.Certificate) == nil {
			found, best = pair, rank
		}
	}
	for _, c := range p.certificates {
		consider(c.current.Load().Server, 2)
	}
	for _, pair := range stored.Own {
		consider(pair, 2)
	}
	if pair := stored.Ordered[strings.ToLower(hello.ServerName)]; pair != nil {
		consider(pair, 0)
	}
	if found == nil {
		return placeholder()
	}
	return &found.Certificate, nil
}

// placeholder is valid for no name. An authority that is redirected to HTTPS needs a handshake, and accepts it.
var placeholder = sync.OnceValues(func() (*tls.Certificate, error) {
	key, _ := ecdsa.GenerateKey(elliptic.P256(), rand.Reader) // never fails with this curve
	c := &x509.Certificate{Subject: pkix.Name{CommonName: "AS has no certificate for this name"}}
	c.NotBefore, c.NotAfter = time.Now(), time.Now().AddDate(10, 0, 0)
	der, err := x509.CreateCertificate(rand.Reader, c, c, key.Public(), key)
	return &tls.Certificate{Certificate: [][]byte{der}, PrivateKey: key}, err
})

// HostnamesToOrder returns the names for which a pool has no valid certificate from a file or from a caller.
func (s *Server) HostnamesToOrder(pool string, names []string, now time.Time) []string {
	p := s.pools[pool]
	names = p.certificates.uncovered(names, now)
	for _, pair := range p.stored.Load().Own {
		if pair.Defect(now) == "" {
			names = slices.DeleteFunc(names, pair.Covers)
		}
	}
	return names
}

// answerChallenge responds to a request for a known token. Other tokens may be those of a target's own ACME client.
func (p *pool) answerChallenge(w http.ResponseWriter, r *http.Request) (answered bool) {
	token, isChallenge := strings.CutPrefix(r.URL.Path, "/.well-known/acme-challenge/")
	if !isChallenge {
		return false
	}
	response, known := p.stored.Load().Challenges[token]
	if known {
		w.Header().Set("Content-Type", "text/plain")
		_, _ = io.WriteString(w, response) // the authority reports a failure
	}
	return known
}
