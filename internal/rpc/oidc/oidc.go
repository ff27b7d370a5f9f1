// Package oidc verifies the tokens of OpenID Connect issuers, and reads from them who a caller is and in which groups.
package oidc

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"strings"
	"sync"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"
	"golang.org/x/time/rate"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/text"
	"github.com/asctl/as/internal/trust/certs"
)

const (
	// requestTimeout bounds each request to an issuer.
	requestTimeout = 5 * time.Second
	// retryAfter is how long an issuer that could not be asked is left alone. Its tokens are refused meanwhile.
	retryAfter = 5 * time.Second
	// MaxName is the longest name of a caller, in bytes. OpenID Connect allows that many in the claim "sub".
	MaxName = 255
)

// Issuer are the settings of one issuer.
type Issuer struct {
	URL            string  `yaml:"issuer"`          // as in the claim "iss"
	Audience       string  `yaml:"audience"`        // what the claim "aud" must have
	CAFile         string  `yaml:"ca-file,path"`    // of the authority that signed the issuer's certificate; empty: those of the system
	PrincipalClaim string  `yaml:"principal-claim"` // the claim with the caller's name, e.g. email
	GroupsClaim    string  `yaml:"groups-claim"`    // the claim with the names of the caller's groups
	Grants         []Grant `yaml:"grants"`
}

// Grant gives a role to a group of the issuer.
type Grant struct {
	Group     string `yaml:"group"`
	Role      string `yaml:"role"`
	Namespace string `yaml:"namespace"` // "*": all
}

// Identity is who a token was issued to, and what they may do until when.
type Identity struct {
	Name   string
	Grants []autoscaling.Grant
	Until  time.Time
}

// IsToken reports whether a text has the form of a token that an issuer signs.
func IsToken(text string) bool { return strings.Count(text, ".") == 2 }

// Verifier verifies the tokens of several issuers.
type Verifier struct{ issuers map[string]*issuer }

// New returns a verifier. It asks the issuers for their keys when the first token comes, so that none of them has to run
// when a node starts.
func New(issuers []Issuer) (*Verifier, error) {
	v := &Verifier{issuers: map[string]*issuer{}}
	for _, settings := range issuers {
		i, err := newIssuer(settings)
		if err != nil {
			return nil, fmt.Errorf("OIDC issuer %s: %w", settings.URL, err)
		}
		if v.issuers[settings.URL] != nil {
			return nil, fmt.Errorf("OIDC issuer %s is there twice", settings.URL)
		}
		v.issuers[settings.URL] = i
	}
	return v, nil
}

// Verify returns who a token was issued to. The error says why the token is refused.
func (v *Verifier) Verify(ctx context.Context, token string) (Identity, error) {
	claimed, err := claimedIssuer(token)
	if err != nil {
		return Identity{}, err
	}
	i := v.issuers[claimed]
	if i == nil {
		return Identity{}, fmt.Errorf("the token's issuer %.200q is not configured", claimed)
	}
	return i.verify(ctx, token)
}

// claimedIssuer reads the claim "iss" of a token that is not verified yet, to know whose keys to use.
func claimedIssuer(token string) (string, error) {
	parts := strings.Split(token, ".")
	if len(parts) != 3 {
		return "", errors.New("the token is no signed JSON Web Token")
	}
	payload, err := base64.RawURLEncoding.DecodeString(parts[1])
	if err != nil {
		return "", errors.New("the token is no signed JSON Web Token")
	}
	var claims struct {
		Issuer string `json:"iss"`
	}
	if err := json.Unmarshal(payload, &claims); err != nil {
		return "", errors.New("the token's claims are no JSON object")
	}
	return claims.Issuer, nil
}

type issuer struct {
	Issuer
	grants map[string][]autoscaling.Grant // by group
	client *http.Client
	now    func() time.Time // for the age of keys

	mu       sync.Mutex
	verifier *oidc.IDTokenVerifier // nil until the issuer has told its keys
	failed   error                 // the last attempt's
	again    time.Time             // no attempt before
}

func newIssuer(s Issuer) (*issuer, error) {
	if u, err := url.Parse(s.URL); err != nil || u.Scheme != "https" || u.Host == "" {
		return nil, errors.New("the address must begin with https://")
	}
	if s.Audience == "" || s.PrincipalClaim == "" {
		return nil, errors.New("audience and principal-claim must be set")
	}
	if len(s.Grants) > 0 && s.GroupsClaim == "" {
		return nil, errors.New("grants need groups-claim")
	}
	grants := map[string][]autoscaling.Grant{}
	for _, g := range s.Grants {
		grant := autoscaling.Grant{Role: autoscaling.Role(g.Role), Namespace: g.Namespace}
		if err := grant.Validate(); err != nil {
			return nil, fmt.Errorf("grant of group %q: %w", g.Group, err)
		}
		grants[g.Group] = append(grants[g.Group], grant)
	}
	config := &tls.Config{MinVersion: tls.VersionTLS12}
	if s.CAFile != "" {
		text, err := os.ReadFile(s.CAFile)
		if err != nil {
			return nil, err
		}
		config.RootCAs = x509.NewCertPool()
		if !config.RootCAs.AppendCertsFromPEM(certs.Normalize(text)) {
			return nil, fmt.Errorf("%s has no certificate in PEM form", s.CAFile)
		}
	}
	transport := http.DefaultTransport.(*http.Transport).Clone()
	transport.TLSClientConfig = config
	bounded := bounded{transport, rate.NewLimiter(1, 5)}
	return &issuer{Issuer: s, grants: grants, now: time.Now, client: &http.Client{Transport: bounded, Timeout: requestTimeout}}, nil
}

// bounded refuses requests beyond a rate: each token with an unknown key makes the node ask for new ones.
type bounded struct {
	http.RoundTripper
	limit *rate.Limiter
}

func (b bounded) RoundTrip(r *http.Request) (*http.Response, error) {
	if !b.limit.Allow() {
		return nil, errors.New("too many requests to the issuer")
	}
	return b.RoundTripper.RoundTrip(r)
}

func (i *issuer) verify(ctx context.Context, token string) (Identity, error) {
	verifier, err := i.discover()
	if err != nil {
		return Identity{}, err
	}
	verified, err := verifier.Verify(oidc.ClientContext(ctx, i.client), token)
	if err != nil {
		return Identity{}, err
	}
	claims := map[string]json.RawMessage{}
	if err := verified.Claims(&claims); err != nil {
		return Identity{}, err
	}
	who, err := i.identity(claims)
	who.Until = verified.Expiry
	return who, err
}

// discover returns the verifier with the issuer's keys, and asks for them if that has not succeeded yet. Callers wait for
// each other, so an issuer that does not respond holds up each of them once at most.
func (i *issuer) discover() (*oidc.IDTokenVerifier, error) {
	i.mu.Lock()
	defer i.mu.Unlock()
	if i.verifier != nil {
		return i.verifier, nil
	}
	if time.Now().Before(i.again) {
		return nil, i.failed
	}
	// Not with the context of a call: the keys are for all.
	provider, err := oidc.NewProvider(oidc.ClientContext(context.Background(), i.client), i.URL)
	if err == nil {
		i.verifier, err = i.newVerifier(provider)
	}
	if err != nil {
		i.failed, i.again = fmt.Errorf("ask issuer %s for its keys: %w", i.URL, err), time.Now().Add(retryAfter)
		return nil, i.failed
	}
	return i.verifier, nil
}

// identity reads the caller's name and groups from verified claims.
func (i *issuer) identity(claims map[string]json.RawMessage) (Identity, error) {
	var name string
	if json.Unmarshal(claims[i.PrincipalClaim], &name) != nil || name == "" || len(name) > MaxName || !text.Plain(name) {
		return Identity{}, fmt.Errorf("the token's claim %q must have 1 to %d printable ASCII characters", i.PrincipalClaim, MaxName)
	}
	if v := string(claims["email_verified"]); i.PrincipalClaim == "email" && v != "" && v != "true" && v != `"true"` {
		return Identity{}, errors.New("the issuer has not verified the token's e-mail address")
	}
	who := Identity{Name: name}
	value, ok := claims[i.GroupsClaim]
	if !ok && len(i.grants) > 0 && i.omitsGroups(claims) {
		return Identity{}, fmt.Errorf("the issuer left the claim %q out of the token, as Entra ID does for a user in too many groups; "+
			"let it send only the groups that are assigned to the application, or use roles as groups-claim", i.GroupsClaim)
	}
	if !ok {
		return who, nil
	}
	var groups []string
	if json.Unmarshal(value, &groups) != nil {
		groups = []string{""}
		if json.Unmarshal(value, &groups[0]) != nil {
			return Identity{}, fmt.Errorf("the token's claim %q must be a list of names", i.GroupsClaim)
		}
	}
	for _, group := range groups {
		who.Grants = append(who.Grants, i.grants[group]...)
	}
	return who, nil
}

// omitsGroups reports whether a token only says that its groups are to be had elsewhere.
func (i *issuer) omitsGroups(claims map[string]json.RawMessage) bool {
	var elsewhere map[string]string
	_ = json.Unmarshal(claims["_claim_names"], &elsewhere) // most tokens lack it
	return elsewhere[i.GroupsClaim] != "" || i.GroupsClaim == "groups" && string(claims["hasgroups"]) == "true"
}
