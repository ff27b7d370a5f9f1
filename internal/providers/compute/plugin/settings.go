package plugin

import (
	"errors"
	"fmt"
	"net"
	"path/filepath"
	"strings"
	"time"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/trust/secret"
)

// Settings are the keys of a provider of type "plugin". A program of yours makes the machines, wherever they are.
//
//	custom: {type: plugin, address: "unix:///run/as/plugin.sock"}
type Settings struct {
	// Where the program listens: `unix://PATH`, or `HOST:PORT` with `tls`. Required.
	Address string `json:"-" yaml:"address"`
	// Certificates for `HOST:PORT`.
	TLS secret.ClientFiles `json:"-" yaml:"tls"`
	// How long a call may take, besides the time that a machine has to stop. At most 2m, which launches may take.
	Timeout time.Duration `json:"-" yaml:"timeout"`
	// Requests that the platform gets in any hour, at least 120. An idle one is then listed every 30 s. 0: no limit.
	RequestsPerHour int `json:"-" yaml:"requests-per-hour"`
}

// SetDefaults implements the defaults of providers.Settings.
func (s *Settings) SetDefaults() { s.Timeout = 30 * time.Second }

// Validate implements providers.Settings.
func (s *Settings) Validate(int) (errs []error) {
	path, isUnix := strings.CutPrefix(s.Address, unixScheme)
	host, port, err := net.SplitHostPort(s.Address)
	if isUnix && !filepath.IsAbs(path) || !isUnix && (err != nil || host == "" || port == "") {
		errs = append(errs, fmt.Errorf("address: %q must be unix://PATH with an absolute path, or HOST:PORT", s.Address))
	}
	switch {
	case isUnix && s.TLS != (secret.ClientFiles{}):
		errs = append(errs, errors.New("tls: cannot be used with a unix:// address"))
	case !isUnix && !s.TLS.Complete():
		errs = append(errs, errors.New("tls: ca-file, cert-file and key-file are required with HOST:PORT"))
	}
	if s.Timeout < time.Millisecond || s.Timeout > 2*time.Minute {
		errs = append(errs, fmt.Errorf("timeout: %s must be from 1ms to 2m", s.Timeout))
	}
	if n := s.RequestsPerHour; n != 0 && n < providers.MinRequestsPerHour {
		errs = append(errs, fmt.Errorf("requests-per-hour: %d must be at least %d, or 0", n, providers.MinRequestsPerHour))
	}
	return errs
}

// Open implements providers.Settings. It does not connect.
func (s *Settings) Open(d providers.Dependencies) (providers.Compute, error) {
	p, err := New(s)
	if err != nil {
		return nil, err
	}
	p.secretsOf = d.SecretsOf
	return p, nil
}
