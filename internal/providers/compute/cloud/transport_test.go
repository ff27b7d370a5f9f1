package cloud

import (
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/sys/bubble"
)

// limiter responds with one status and header, and counts the requests.
type limiter struct {
	status     int
	key, value string
	requests   int
}

func (l *limiter) RoundTrip(*http.Request) (*http.Response, error) {
	l.requests++
	return &http.Response{StatusCode: l.status, Header: http.Header{l.key: {l.value}}, Body: http.NoBody}, nil
}

func TestRateLimitsHoldRequests(t *testing.T) {
	for _, test := range []struct {
		status     int
		key, value string
		pause      time.Duration
		deletes    bool
	}{
		{429, "Retry-After", "90", 90 * time.Second, false},
		{503, "Retry-After", "Sat, 01 Jan 2000 00:02:00 GMT", 2 * time.Minute, false},
		{429, "Retry-After", "soon", 10 * time.Second, false},
		{429, "Retry-After", "999999", time.Hour, false},
		{200, "Ratelimit-Remaining", "3", scarcePause, true},
	} {
		bubble.Test(t, func(t *testing.T) {
			platform := &limiter{status: test.status, key: test.key, value: test.value}
			through := &transport{base: platform, budget: providers.NewBudget(1200)}
			sends := func(p providers.Priority) bool {
				before := platform.requests
				r := httptest.NewRequestWithContext(withPriority(t.Context(), p), http.MethodGet, "/", nil)
				if response, err := through.RoundTrip(r); err == nil {
					response.Body.Close()
				} else if providers.ClassOf(err) != providers.Throttled {
					t.Errorf("%v: %v is not throttling", test, err)
				}
				return platform.requests > before
			}
			sends(providers.PriorityNew)
			if got := sends(providers.PriorityDelete); got != test.deletes {
				t.Errorf("%v: a delete is sent: %t", test, got)
			}
			if time.Sleep(test.pause - time.Second); sends(providers.PriorityList) {
				t.Errorf("%v: a listing is sent too early", test)
			}
			if time.Sleep(time.Second); !sends(providers.PriorityNew) {
				t.Errorf("%v: the pause does not end", test)
			}
		})
	}
}
