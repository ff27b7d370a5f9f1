// Package web reads from metric sources over HTTP.
package web

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"syscall"
	"time"

	"golang.org/x/net/http/httpguts"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/metricsource/service"
	"github.com/asctl/as/internal/trust/secret"
)

// Settings are the keys that all sources over HTTP have.
type Settings struct {
	// Address of the source, http or https. Required.
	URL string `json:"url"`
	// How long a reply may take.
	Timeout time.Duration `json:"timeout"`
	// Headers of each request, such as `X-Scope-OrgID` for a tenant.
	Headers map[string]string `json:"headers,omitempty"`
	// Source of `user:password`.
	BasicAuth secret.Source `json:"-" yaml:"basic-auth"`
	// Source of a bearer token.
	BearerToken secret.Source `json:"-" yaml:"bearer-token"`
	// Certificates for https. Without `ca-file`, an authority that the host trusts must have signed the source's
	// certificate. The others are for sources that ask for one.
	TLS secret.ClientFiles `json:"-" yaml:"tls"`
	service.Options
}

// SetDefaults implements the defaults of providers.Settings.
func (s *Settings) SetDefaults() { s.Timeout = 5 * time.Second }

// Validate implements providers.Settings.
func (s *Settings) Validate(int) (errs []error) {
	if u, err := url.Parse(s.URL); err != nil || u.Host == "" || (u.Scheme != "http" && u.Scheme != "https") {
		errs = append(errs, fmt.Errorf("url: %q must begin with http:// or https://", s.URL))
	} else if u.User != nil {
		errs = append(errs, errors.New("url: must not have a user and password; use basic-auth"))
	}
	if s.Timeout <= 0 || s.Timeout > time.Minute {
		errs = append(errs, fmt.Errorf("timeout: %s must be from 1ms to 1m", s.Timeout))
	}
	for key, source := range map[string]secret.Source{"basic-auth": s.BasicAuth, "bearer-token": s.BearerToken} {
		if err := source.Validate(); err != nil && source != (secret.Source{}) {
			errs = append(errs, fmt.Errorf("%s: %w", key, err))
		}
	}
	if s.BasicAuth != (secret.Source{}) && s.BearerToken != (secret.Source{}) {
		errs = append(errs, errors.New("bearer-token: cannot be used with basic-auth"))
	}
	for name, value := range s.Headers {
		if !httpguts.ValidHeaderFieldName(name) || !httpguts.ValidHeaderFieldValue(value) {
			errs = append(errs, fmt.Errorf("headers: %q must be the name of a header, with a value of one line", name))
		} else if strings.EqualFold(name, "Authorization") {
			errs = append(errs, errors.New("headers: Authorization is a secret; use bearer-token or basic-auth"))
		}
	}
	if (s.TLS.CertFile == "") != (s.TLS.KeyFile == "") {
		errs = append(errs, errors.New("tls: cert-file and key-file belong together"))
	}
	return append(errs, s.Check()...)
}

// RoundTripper returns a transport that adds the headers and the credentials to each request to the source. A redirect to
// another address gets neither.
func (s *Settings) RoundTripper(d providers.Dependencies) (http.RoundTripper, error) {
	return s.RoundTripperWith(s.Dialer(d))
}

// RoundTripperWith returns such a transport that connects only through dial, unless that is nil.
func (s *Settings) RoundTripperWith(dial service.Dial) (http.RoundTripper, error) {
	source, err := url.Parse(s.URL)
	if err != nil {
		return nil, err
	}
	config, err := secret.ClientTLS(s.TLS)
	if err != nil {
		return nil, err
	}
	transport := http.DefaultTransport.(*http.Transport).Clone()
	transport.TLSClientConfig = config
	if dial != nil {
		transport.DialContext = dial
		transport.Proxy = nil              // it would not know the name
		transport.DisableKeepAlives = true // an open connection would stay with an instance that has left the name
	}
	return &authenticated{settings: s, source: source, next: transport}, nil
}

// authenticated reads the credentials for each request, since their files may change.
type authenticated struct {
	settings *Settings
	source   *url.URL
	next     http.RoundTripper
}

// sameSource reports whether an address has the scheme, host and port of the source. On the standard ports, it may also
// be the source's upgrade from http to https.
func sameSource(source, u *url.URL) bool {
	endpoint := func(u *url.URL) string {
		return u.Scheme + ":" + cmp.Or(u.Port(), map[string]string{"http": "80", "https": "443"}[u.Scheme])
	}
	from, to := endpoint(source), endpoint(u)
	return strings.EqualFold(source.Hostname(), u.Hostname()) && (from == to || from == "http:80" && to == "https:443")
}

func (a *authenticated) RoundTrip(r *http.Request) (*http.Response, error) {
	r = r.Clone(r.Context())
	if !sameSource(a.source, r.URL) {
		r.Header.Del("Referer") // the source's address may have a key in its query
		return a.next.RoundTrip(r)
	}
	for name, value := range a.settings.Headers {
		r.Header.Set(name, value)
	}
	r.Host = cmp.Or(r.Header.Get("Host"), r.Host)
	if source := a.settings.BearerToken; source != (secret.Source{}) {
		token, err := source.Read()
		if err != nil {
			return nil, fmt.Errorf("bearer-token: %w", err)
		}
		r.Header.Set("Authorization", "Bearer "+token)
	}
	if source := a.settings.BasicAuth; source != (secret.Source{}) {
		text, err := source.Read()
		if err != nil {
			return nil, fmt.Errorf("basic-auth: %w", err)
		}
		user, password, _ := strings.Cut(text, ":")
		r.SetBasicAuth(user, password)
	}
	return a.next.RoundTrip(r)
}

// Error returns the class and the text for an error of a request. The address is left out: the configuration has it.
func Error(err error) error {
	if wrapped, ok := errors.AsType[*url.Error](err); ok {
		err = wrapped.Err
		if errors.Is(err, io.EOF) || errors.Is(err, syscall.ECONNRESET) {
			err = fmt.Errorf("the source closed the connection without a reply (%w): check that its port speaks HTTP, and the URL's scheme", err)
		}
	}
	return providers.Errorf(providers.Unavailable, "%w", err)
}
