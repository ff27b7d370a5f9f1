// Package incus runs instances as containers or virtual machines of Incus or LXD, which share their REST API.
package incus

import (
	"context"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"net"
	"net/http"
	"os"
	"regexp"
	"strings"
	"time"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/compute/cloud"
	"github.com/asctl/as/internal/trust/secret"
)

// Settings are the keys of a provider of type "incus". The instances are containers or virtual machines of Incus or LXD.
//
//	cloud: {type: incus, url: "unix:///var/lib/incus/unix.socket"}
type Settings struct {
	// The server: `unix:///var/lib/incus/unix.socket` or `https://HOST:8443`.
	URL string `json:"url"`
	// Certificates for `https`. The `ca-file` may be the server's own certificate.
	TLS secret.ClientFiles `json:"-" yaml:"tls"`
	// The project of the machines.
	Project string `json:"project"`
	// The profiles of the machines. Default: those of the image.
	Profiles []string `json:"profiles,omitempty"`
	cloud.Common
}

var urlSyntax = regexp.MustCompile(`^(unix:///.+|https://[\w.:\[\]-]+/?)$`)

// SetDefaults sets the defaults.
func (s *Settings) SetDefaults() { s.Project, s.RequestsPerHour = "default", 36_000 }

// Validate implements providers.Settings.
func (s *Settings) Validate(int) []error {
	errs := s.Check()
	if !urlSyntax.MatchString(s.URL) {
		errs = append(errs, errors.New("url: must be unix:///PATH or https://HOST:PORT"))
	}
	if hasPair := s.TLS.CertFile != "" && s.TLS.KeyFile != ""; s.isRemote() && !hasPair {
		errs = append(errs, errors.New("tls: https needs cert-file and key-file"))
	}
	return errs
}

func (s *Settings) isRemote() bool { return strings.HasPrefix(s.URL, "https://") }

// Open implements providers.Settings.
func (s *Settings) Open(d providers.Dependencies) (providers.Compute, error) {
	config, err := secret.ClientTLS(s.TLS)
	if err != nil {
		return nil, err
	}
	config.ServerName = pinnedName(s.TLS.CAFile)
	transport := &http.Transport{TLSClientConfig: config, IdleConnTimeout: 20 * time.Second}
	base := strings.TrimSuffix(s.URL, "/")
	if socket, ok := strings.CutPrefix(s.URL, "unix://"); ok {
		base = "http://incus"
		transport.DialContext = func(ctx context.Context, _, _ string) (net.Conn, error) {
			return new(net.Dialer).DialContext(ctx, "unix", socket)
		}
	}
	return cloud.Open(s.Common, d, transport, func(client *http.Client) (cloud.Platform, error) {
		return &platform{settings: s, client: client, base: base, seen: map[string]sighting{}, consoles: map[string]console{}}, nil
	})
}

// pinnedName returns the name in a server's own certificate, which lacks its address, and "" for an authority.
func pinnedName(file string) string {
	text, _ := os.ReadFile(file) // ClientTLS reports errors
	if block, _ := pem.Decode(text); block != nil {
		if c, err := x509.ParseCertificate(block.Bytes); err == nil && !c.IsCA && len(c.DNSNames) > 0 {
			return c.DNSNames[0]
		}
	}
	return ""
}
