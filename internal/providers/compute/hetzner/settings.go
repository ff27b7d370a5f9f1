// Package hetzner rents servers from Hetzner Cloud. It translates calls and errors; package cloud does the rest.
package hetzner

import (
	"errors"
	"fmt"
	"net/http"
	"regexp"

	"github.com/hetznercloud/hcloud-go/v2/hcloud"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/compute/cloud"
	"github.com/asctl/as/internal/trust/secret"
)

// Settings are the keys of a provider of type "hetzner". The instances are servers in one project of Hetzner Cloud.
//
//	cloud: {type: hetzner, token: {file: hetzner-token}, network: private, ssh-keys: [admin]}
type Settings struct {
	cloud.Common
	// An API token that may read and write.
	Token secret.Source `json:"-" yaml:"token"`
	// The private network of new servers, by name or id, unless the group's zone has one.
	Network string `json:"network,omitempty"`
	// The firewalls of new servers, by name or id.
	Firewalls []string `json:"firewalls,omitempty"`
	// The SSH keys of root, by name or id.
	SSHKeys []string `json:"ssh-keys,omitempty"`
	// Whether new servers get a public IPv4 address. They always get IPv6.
	PublicIPv4 bool `json:"public-ipv4"`
	// The URL of the API.
	Endpoint string `json:"endpoint"`
}

// SetDefaults takes a third of the project's requests.
func (s *Settings) SetDefaults() {
	s.RequestsPerHour, s.PublicIPv4, s.Endpoint = 1200, true, hcloud.Endpoint
}

// Validate implements providers.Settings.
func (s *Settings) Validate(int) []error {
	errs := s.Check()
	if err := s.Token.Validate(); err != nil {
		errs = append(errs, fmt.Errorf("token: %w", err))
	}
	if isURL, _ := regexp.MatchString(`^https?://[^/@\s][^@\s]*$`, s.Endpoint); !isURL {
		errs = append(errs, errors.New("endpoint: must be http[s]://HOST[:PORT]/PATH"))
	}
	return errs
}

// Open implements providers.Settings.
func (s *Settings) Open(d providers.Dependencies) (providers.Compute, error) {
	return s.OpenWith(d, http.DefaultTransport)
}

// OpenWith is Open with another transport.
func (s *Settings) OpenWith(d providers.Dependencies, base http.RoundTripper) (providers.Compute, error) {
	return cloud.Open(s.Common, d, base, func(c *http.Client) (cloud.Platform, error) { return s.connect(c), nil })
}

func (s *Settings) connect(c *http.Client) *platform {
	c.Transport = bearer{s.Token, c.Transport}
	c.CheckRedirect = func(*http.Request, []*http.Request) error { return errors.New("the endpoint redirects") }
	api := hcloud.NewClient(hcloud.WithEndpoint(s.Endpoint), hcloud.WithHTTPClient(c),
		hcloud.WithApplication("asserver", ""), hcloud.WithRetryOpts(hcloud.RetryOpts{MaxRetries: 0}))
	return &platform{settings: *s, api: api, turn: make(chan struct{}, 1)}
}

// bearer adds the current token to requests. Its client must not follow redirects.
type bearer struct {
	token secret.Source
	next  http.RoundTripper
}

func (b bearer) RoundTrip(r *http.Request) (*http.Response, error) {
	token, err := b.token.Read()
	if err != nil {
		return nil, providers.Errorf(providers.Unauthorized, "token: %w", err)
	}
	r = r.Clone(r.Context())
	r.Header.Set("Authorization", "Bearer "+token)
	return b.next.RoundTrip(r)
}
