package translate

import (
	"cmp"
	"math"
	"time"

	"github.com/compose-spec/compose-go/v2/types"
)

// Docker's defaults for a health check.
const (
	defaultCheckInterval = 30 * time.Second
	defaultCheckTimeout  = 30 * time.Second
	defaultCheckRetries  = 3
)

// AS's default and limit for a launch, and the part of a launch that is left for pulling the image.
const (
	defaultLaunchTimeout = 10 * time.Minute
	maxLaunchTimeout     = 24 * time.Hour
	pullTime             = 5 * time.Minute
)

func (s *service) translateHealthCheck() {
	h := s.compose.HealthCheck
	if h == nil {
		return
	}
	if isOff(h) {
		s.settings["healthcheck"] = false
		return
	}
	check := map[string]any{}
	if len(h.Test) == 1 {
		s.refuse(at("healthcheck", "test"), "healthcheck.test has no command: add one, or set disable: true")
	}
	if len(h.Test) > 0 {
		check["test"] = anyList(h.Test)
	}
	s.setCheckTime(check, "interval", "interval", h.Interval)
	s.setCheckTime(check, "timeout", "timeout", h.Timeout)
	s.setCheckTime(check, "start_period", "startPeriod", h.StartPeriod)
	if n := valueOf(h.Retries); n > 0 {
		check["retries"] = min(n, math.MaxInt32)
	}
	if len(check) == 0 {
		return
	}
	s.settings["healthCommand"] = check
}

func isOff(h *types.HealthCheckConfig) bool {
	isNone := len(h.Test) > 0 && h.Test[0] == "NONE"
	return h.Disable || isNone
}

// setCheckTime leaves out 0, which means the image's value.
func (s *service) setCheckTime(check map[string]any, key, field string, value *types.Duration) {
	switch d := time.Duration(valueOf(value)); {
	case d >= time.Millisecond:
		check[field] = d.String()
	case d != 0:
		s.refuse(at("healthcheck", key), "healthcheck.%s %s must be 0s or at least 1ms", key, d)
	}
}

// launchTimeout returns a time in which Docker has decided on the health of a new container, or 0 if AS's default is
// long enough.
func (s *service) launchTimeout() time.Duration {
	h := s.compose.HealthCheck
	if h == nil || isOff(h) {
		return 0
	}
	interval := cmp.Or(time.Duration(valueOf(h.Interval)), defaultCheckInterval)
	timeout := cmp.Or(time.Duration(valueOf(h.Timeout)), defaultCheckTimeout)
	retries := cmp.Or(valueOf(h.Retries), defaultCheckRetries)
	start := time.Duration(valueOf(h.StartPeriod))
	// Floats cannot overflow here.
	minutes := pullTime.Minutes() + start.Minutes() + float64(retries)*(interval.Minutes()+timeout.Minutes())
	if minutes <= defaultLaunchTimeout.Minutes() {
		return 0
	}
	if interval > defaultLaunchTimeout {
		s.warn(at("healthcheck", "interval"), "a new container serves only after its first health check, "+
			"which may take the whole interval of %s", interval)
	}
	return time.Duration(math.Ceil(min(minutes, maxLaunchTimeout.Minutes()))) * time.Minute
}

func valueOf[T any](pointer *T) (value T) {
	if pointer == nil {
		return value
	}
	return *pointer
}
