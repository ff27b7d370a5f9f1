package oidc_test

import (
	"crypto/sha256"
	"crypto/x509"
	"encoding/base64"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/coreos/go-oidc/v3/oidc/oidctest"

	"github.com/asctl/as/internal/rpc/oidc"
	"github.com/asctl/as/internal/rpc/oidc/issuertest"
)

// sources says where the claims of "_claim_names" are. Nobody asks there.
var sources = map[string]any{"src1": map[string]string{"endpoint": "https://127.0.0.1:1/groups"}}

func TestATokenSaysWhoItsCallerIs(t *testing.T) {
	s := issuertest.Start(t)
	v, err := oidc.New([]oidc.Issuer{s.Settings()})
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		changes map[string]any
		grants  string
	}{
		{nil, "[editor@* viewer@default executor@test]"},
		{map[string]any{"groups": "sre"}, "[editor@*]"},
		{map[string]any{"groups": []string{"others"}}, "[]"},
		{map[string]any{"groups": nil}, "[]"},
		{map[string]any{"groups": nil, "_claim_names": map[string]string{"address": "src1"}, "_claim_sources": sources}, "[]"},
		{map[string]any{"aud": []string{"other", "as"}}, "[editor@* viewer@default executor@test]"},
	} {
		who, err := v.Verify(t.Context(), s.Token(c.changes))
		if err != nil || who.Name != "alice@example.net" || fmt.Sprint(who.Grants) != c.grants || time.Until(who.Until) < time.Minute {
			t.Errorf("%v: %+v, %v; want grants %s", c.changes, who, err, c.grants)
		}
	}
}

func TestForgedAndForeignTokensAreRefused(t *testing.T) {
	s, other := issuertest.Start(t), issuertest.Start(t)
	v, err := oidc.New([]oidc.Issuer{s.Settings()})
	if err != nil {
		t.Fatal(err)
	}
	good := s.Token(nil)
	encode := base64.RawURLEncoding.EncodeToString
	public, err := x509.MarshalPKIXPublicKey(s.Key.Public())
	if err != nil {
		t.Fatal(err)
	}
	digest := sha256.Sum256(public)
	for name, token := range map[string]string{
		"empty":                                  "",
		"no token":                               "as_12345678_x",
		"truncated":                              good[:len(good)-4],
		"without a signature":                    good[:strings.LastIndex(good, ".")+1],
		"algorithm none":                         encode([]byte(`{"alg":"none"}`)) + "." + encode([]byte(s.Claims(nil))) + ".",
		"signed with the public key":             oidctest.SignIDToken(digest[:], "k1", "HS256", s.Claims(nil)),
		"another key":                            oidctest.SignIDToken(issuertest.NewKey(t), "k1", "ES256", s.Claims(nil)),
		"another issuer":                         other.Token(nil),
		"another issuer's signature":             oidctest.SignIDToken(other.Key, "k1", "ES256", s.Claims(nil)),
		"another audience":                       s.Token(map[string]any{"aud": "other"}),
		"expired":                                s.Token(map[string]any{"exp": time.Now().Add(-time.Minute).Unix()}),
		"without an end":                         s.Token(map[string]any{"exp": nil}),
		"not valid yet":                          s.Token(map[string]any{"nbf": time.Now().Add(time.Hour).Unix()}),
		"without a name":                         s.Token(map[string]any{"email": nil}),
		"a name with a line break":               s.Token(map[string]any{"email": "a\nALLOWED"}),
		"a name that is too long":                s.Token(map[string]any{"email": strings.Repeat("a", 256)}),
		"a name that is no text":                 s.Token(map[string]any{"email": 7}),
		"an address that is unverified, as text": s.Token(map[string]any{"email_verified": "false"}),
		"an unverified address":                  s.Token(map[string]any{"email_verified": false}),
		"groups that are no names":               s.Token(map[string]any{"groups": 7}),
	} {
		if who, err := v.Verify(t.Context(), token); err == nil || who.Name != "" {
			t.Errorf("%s: accepted as %+v", name, who)
		}
	}
}

func TestAnIssuerNeedNotRunWhenTheNodeStarts(t *testing.T) {
	s := issuertest.Start(t)
	s.Down.Store(true)
	v, err := oidc.New([]oidc.Issuer{s.Settings()})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := v.Verify(t.Context(), s.Token(nil)); err == nil || !strings.Contains(err.Error(), "for its keys") {
		t.Errorf("while the issuer is down: %v", err)
	}
	s.Down.Store(false)
	for end := time.Now().Add(time.Minute); time.Now().Before(end); time.Sleep(50 * time.Millisecond) {
		if _, err = v.Verify(t.Context(), s.Token(nil)); err == nil {
			return
		}
	}
	t.Errorf("after the issuer has returned: %v", err)
}

func TestWrongSettingsAreRefused(t *testing.T) {
	s := issuertest.Start(t)
	for name, change := range map[string]func(*oidc.Issuer){
		"in the clear":         func(i *oidc.Issuer) { i.URL = "http://sso.example" },
		"no audience":          func(i *oidc.Issuer) { i.Audience = "" },
		"no claim":             func(i *oidc.Issuer) { i.PrincipalClaim = "" },
		"no such file":         func(i *oidc.Issuer) { i.CAFile = "/nothing/there" },
		"not a certificate":    func(i *oidc.Issuer) { i.CAFile = "oidc_test.go" },
		"an unknown role":      func(i *oidc.Issuer) { i.Grants[0].Role = "root" },
		"grants for no groups": func(i *oidc.Issuer) { i.GroupsClaim = "" },
		"address without host": func(i *oidc.Issuer) { i.URL = "https://" },
	} {
		settings := s.Settings()
		change(&settings)
		if _, err := oidc.New([]oidc.Issuer{settings}); err == nil {
			t.Errorf("%s: accepted", name)
		}
	}
	if _, err := oidc.New([]oidc.Issuer{s.Settings(), s.Settings()}); err == nil {
		t.Error("the same issuer twice: accepted")
	}
}

func TestATokenWhoseGroupsAreLeftOutNamesTheCause(t *testing.T) {
	s := issuertest.Start(t)
	v, err := oidc.New([]oidc.Issuer{s.Settings()})
	if err != nil {
		t.Fatal(err)
	}
	for claim, value := range map[string]any{"_claim_names": map[string]string{"groups": "src1"}, "hasgroups": true} {
		_, err := v.Verify(t.Context(), s.Token(map[string]any{"groups": nil, claim: value, "_claim_sources": sources}))
		if err == nil || !strings.Contains(err.Error(), "too many groups") {
			t.Errorf("%s: %v", claim, err)
		}
	}
}

func TestAWithdrawnKeyExpiresUnlessTheIssuerIsDown(t *testing.T) {
	s := issuertest.Start(t)
	v, err := oidc.New([]oidc.Issuer{s.Settings()})
	if err != nil {
		t.Fatal(err)
	}
	now := time.Now()
	v.SetClock(func() time.Time { return now })
	expect := func(when, token string, valid bool) {
		t.Helper()
		if _, err := v.Verify(t.Context(), token); (err == nil) != valid {
			t.Fatalf("%s: %v, want valid %v", when, err, valid)
		}
	}
	old := s.Token(nil)
	expect("at first", old, true)
	s.ReplaceKey(t)
	s.Down.Store(true)
	now = now.Add(5 * time.Minute)
	expect("while the issuer is down", old, true)
	s.Down.Store(false)
	now = now.Add(time.Minute)
	expect("after its return", old, false)
	expect("with the new key", s.Token(nil), true)
}
