package oidc_test

import (
	"crypto/ecdsa"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling/text"
	"github.com/asctl/as/internal/rpc/oidc"
	"github.com/asctl/as/internal/rpc/oidc/issuertest"
)

// FuzzVerify checks that tokens without the issuer's signature are refused, whatever they say, and that a token with
// it identifies a caller with a name and an end, or is refused. ISSUER in the claims stands for the issuer's address.
// An empty signature stands for that of the issuer's key, so that all claims are read.
func FuzzVerify(f *testing.F) {
	s := issuertest.Start(f)
	address := s.Settings().URL
	v, err := oidc.New([]oidc.Issuer{s.Settings()})
	if err != nil {
		f.Fatal(err)
	}
	const header = `{"alg":"ES256","kid":"k1"}`
	for _, changes := range []map[string]any{
		nil, {"iss": "ISSUER/"}, {"aud": []string{"other", "as"}}, {"aud": "other"}, {"exp": nil}, {"exp": 1e99}, {"exp": -1},
		{"nbf": "tomorrow"}, {"email": "a\nb"}, {"email": []int{1}}, {"email_verified": "false"},
		{"groups": "sre"}, {"groups": map[string]any{"sre": 1}}, {"_claim_names": 7},
	} {
		claims := strings.ReplaceAll(s.Claims(changes), address, "ISSUER")
		f.Add(header, claims, "")
		f.Add(header, claims, strings.Repeat("A", 86)) // 64 zero bytes
	}
	for _, other := range []string{
		`{"alg":"none"}`, `{"alg":"HS256","kid":"k1"}`, `{"alg":"ES256","kid":"k2"}`,
		`{"alg":"ES256","crit":["exp"],"exp":1}`, `{"alg":"ES256","kid":"k1","kid":"k2","jwk":{"kty":"oct","k":"AA"}}`, `[]`, `null`, ``,
	} {
		f.Add(other, strings.ReplaceAll(s.Claims(nil), address, "ISSUER"), "")
	}
	f.Fuzz(func(t *testing.T, header, claims, signature string) {
		encode := base64.RawURLEncoding.EncodeToString
		signed := encode([]byte(header)) + "." + encode([]byte(strings.ReplaceAll(claims, "ISSUER", address)))
		token := signed + "." + signature
		if signature == "" {
			token += encode(sign(t, s.Key, signed))
		}
		who, err := v.Verify(t.Context(), token)
		switch {
		case err != nil && (who.Name != "" || len(who.Grants) > 0):
			t.Errorf("refused with %v, and yet it identifies %+v", err, who)
		case err == nil && signature != "":
			t.Errorf("accepted as %+v without the issuer's signature", who)
		case err == nil && (who.Name == "" || !text.Plain(who.Name) || !who.Until.After(time.Now())):
			t.Errorf("accepted as %+v", who)
		}
	})
}

// sign returns the signature of a text as ES256 has it.
func sign(t *testing.T, key *ecdsa.PrivateKey, signed string) []byte {
	digest := sha256.Sum256([]byte(signed))
	r, s, err := ecdsa.Sign(rand.Reader, key, digest[:])
	if err != nil {
		t.Fatal(err)
	}
	return append(r.FillBytes(make([]byte, 32)), s.FillBytes(make([]byte, 32))...)
}
