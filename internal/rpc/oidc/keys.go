package oidc

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"
)

const (
	// keysMaxAge is how long a key that the issuer has withdrawn stays valid.
	keysMaxAge = 5 * time.Minute
	// keysRetryAfter is how much longer the keys are used after a failure to fetch them.
	keysRetryAfter = time.Minute
)

// algorithms are those that a token may be signed with, if its issuer announces them.
var algorithms = []string{
	oidc.RS256, oidc.RS384, oidc.RS512, oidc.ES256, oidc.ES384, oidc.ES512, oidc.PS256, oidc.PS384, oidc.PS512, oidc.EdDSA,
}

// newVerifier returns a verifier of the issuer's tokens whose keys expire.
func (i *issuer) newVerifier(provider *oidc.Provider) (*oidc.IDTokenVerifier, error) {
	var metadata struct {
		Keys       string   `json:"jwks_uri"`
		Algorithms []string `json:"id_token_signing_alg_values_supported"`
	}
	if err := provider.Claims(&metadata); err != nil {
		return nil, err
	}
	allowed := slices.DeleteFunc(metadata.Algorithms, func(name string) bool { return !slices.Contains(algorithms, name) })
	keys := &keySet{url: metadata.Keys, client: i.client, now: i.now}
	return oidc.NewVerifier(i.URL, keys, &oidc.Config{ClientID: i.Audience, SupportedSigningAlgs: allowed}), nil
}

// keySet replaces the library's key set when it is old. That one fetches the keys only for a token that none of them fits,
// so it would accept a withdrawn key until a token with another one comes.
type keySet struct {
	url    string
	client *http.Client
	now    func() time.Time

	mu      sync.Mutex
	current *oidc.RemoteKeySet
	expires time.Time
}

func (k *keySet) VerifySignature(ctx context.Context, token string) ([]byte, error) {
	k.mu.Lock() // callers wait for a fetch, for requestTimeout at most, so that none passes with an expired key
	if !k.now().Before(k.expires) {
		fresh := oidc.NewRemoteKeySet(oidc.ClientContext(context.Background(), k.client), k.url)
		payload, err := fresh.VerifySignature(context.WithoutCancel(ctx), token)
		fetched := errors.Unwrap(err) == nil // only a failure to fetch the keys has a cause
		if fetched || k.current == nil {
			k.current, k.expires = fresh, k.now().Add(keysMaxAge)
			k.mu.Unlock()
			return payload, err
		}
		k.expires = k.now().Add(keysRetryAfter)
	}
	current := k.current
	k.mu.Unlock()
	return current.VerifySignature(ctx, token)
}
