// Package issuertest runs an OpenID Connect issuer for tests.
package issuertest

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"encoding/json"
	"encoding/pem"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"
	"time"

	"github.com/coreos/go-oidc/v3/oidc/oidctest"

	"github.com/asctl/as/internal/rpc/oidc"
)

// Issuer is an issuer with one key.
type Issuer struct {
	Key  *ecdsa.PrivateKey
	Down atomic.Bool // it refuses all requests

	url, caFile string
	server      atomic.Pointer[oidctest.Server]
}

// Start starts an issuer, which ends with the test.
func Start(t testing.TB) *Issuer {
	t.Helper()
	s := &Issuer{}
	web := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if s.Down.Load() {
			http.Error(w, "down", http.StatusServiceUnavailable)
			return
		}
		s.server.Load().ServeHTTP(w, r)
	}))
	t.Cleanup(web.Close)
	s.url, s.caFile = web.URL, filepath.Join(t.TempDir(), "ca.pem")
	s.ReplaceKey(t)
	block := &pem.Block{Type: "CERTIFICATE", Bytes: web.Certificate().Raw}
	if err := os.WriteFile(s.caFile, pem.EncodeToMemory(block), 0o600); err != nil {
		t.Fatal(err)
	}
	return s
}

// ReplaceKey withdraws the key and publishes a new one.
func (s *Issuer) ReplaceKey(t testing.TB) {
	t.Helper()
	s.Key = NewKey(t)
	server := &oidctest.Server{
		PublicKeys: []oidctest.PublicKey{{PublicKey: s.Key.Public(), KeyID: "k1", Algorithm: "ES256"}},
		Algorithms: []string{"ES256", "HS256", "none"},
	}
	server.SetIssuer(s.url)
	s.server.Store(server)
}

// NewKey returns a new key for signatures.
func NewKey(t testing.TB) *ecdsa.PrivateKey {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	return key
}

// Settings are those of a node that accepts the issuer's tokens for the audience "as".
func (s *Issuer) Settings() oidc.Issuer {
	return oidc.Issuer{
		URL: s.url, Audience: "as", CAFile: s.caFile, PrincipalClaim: "email", GroupsClaim: "groups",
		Grants: []oidc.Grant{
			{Group: "sre", Role: "editor", Namespace: "*"},
			{Group: "dev", Role: "viewer", Namespace: "default"}, {Group: "dev", Role: "executor", Namespace: "test"},
		},
	}
}

// Claims are those of a good token for alice@example.net, in the groups sre and dev, with changes; nil removes one.
func (s *Issuer) Claims(changes map[string]any) string {
	claims := map[string]any{
		"iss": s.url, "aud": "as", "sub": "1", "exp": time.Now().Add(time.Hour).Unix(),
		"email": "alice@example.net", "groups": []string{"sre", "dev"},
	}
	maps.Copy(claims, changes)
	maps.DeleteFunc(claims, func(_ string, v any) bool { return v == nil })
	text, err := json.Marshal(claims)
	if err != nil {
		panic(err) // the claims are those of a test
	}
	return string(text)
}

// Token returns a signed token with such claims.
func (s *Issuer) Token(changes map[string]any) string {
	return oidctest.SignIDToken(s.Key, "k1", "ES256", s.Claims(changes))
}
