package hetzner

import (
	"net/http"
	"time"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/compute/cloud"
)

type shortLag struct{ *platform }

func (shortLag) Lag() time.Duration { return 300 * time.Millisecond }

// OpenWithShortLag is OpenWith for tests in real time, which wait out the lag several times.
func (s *Settings) OpenWithShortLag(base http.RoundTripper) (providers.Compute, error) {
	return cloud.Open(s.Common, providers.Dependencies{}, base, func(c *http.Client) (cloud.Platform, error) {
		return shortLag{s.connect(c)}, nil
	})
}
