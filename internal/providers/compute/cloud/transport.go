package cloud

import (
	"cmp"
	"context"
	"errors"
	"net"
	"net/http"
	"strconv"
	"sync/atomic"
	"time"

	"github.com/asctl/as/internal/providers"
)

// Once a platform has this few requests left for the project, only deletes are sent for scarcePause.
const (
	scarceRequests = 20
	scarcePause    = 30 * time.Second
)

// account is what the requests of a context are charged to.
type account struct {
	priority providers.Priority
	changes  bool // the call may change a server
	requests atomic.Int64
}

type accountKey struct{}

func withPriority(ctx context.Context, p providers.Priority) context.Context {
	onlyReads := p == providers.PriorityList || p == providers.PriorityMeasure
	return context.WithValue(ctx, accountKey{}, &account{priority: p, changes: !onlyReads})
}

func accountOf(ctx context.Context) *account {
	if a, ok := ctx.Value(accountKey{}).(*account); ok {
		return a
	}
	return &account{priority: providers.PriorityProgress}
}

// transport charges each request to the budget, and heeds the platform's rate limit. Its errors have a class.
type transport struct {
	base        http.RoundTripper
	budget      *providers.Budget
	scarceUntil atomic.Int64 // in Unix nanoseconds
}

func (t *transport) RoundTrip(r *http.Request) (*http.Response, error) {
	if err := t.admit(accountOf(r.Context())); err != nil {
		if r.Body != nil {
			_ = r.Body.Close()
		}
		return nil, err
	}
	response, err := t.base.RoundTrip(r)
	if failed, ok := errors.AsType[*net.OpError](err); ok && failed.Op == "dial" {
		return nil, providers.Errorf(providers.Unavailable, "%w", err)
	}
	if err != nil {
		return nil, providers.Errorf(providers.UnknownOutcome, "%s %s: %w", r.Method, r.URL.Path, err)
	}
	if left, err := strconv.Atoi(response.Header.Get("RateLimit-Remaining")); err == nil && left < scarceRequests {
		t.scarceUntil.Store(time.Now().Add(scarcePause).UnixNano())
	}
	pause := retryAfter(response.Header.Get("Retry-After"))
	asksToWait := response.StatusCode >= http.StatusBadRequest && pause > 0
	if response.StatusCode != http.StatusTooManyRequests && !asksToWait {
		return response, nil
	}
	_ = response.Body.Close()
	refusal := tryLater(pause, "the platform throttles requests: %s", response.Status)
	t.budget.Observe(refusal)
	return nil, refusal
}

func (t *transport) admit(a *account) error {
	if pause := time.Until(time.Unix(0, t.scarceUntil.Load())); pause > 0 && a.priority != providers.PriorityDelete {
		return tryLater(pause, "the project's rate limit is nearly used up")
	}
	// A change follows a lookup. Both are paid for together, or lookups would use up a budget that is low.
	switch n := a.requests.Add(1); {
	case !a.changes:
		return t.budget.Take(a.priority, 1)
	case n == 1:
		return t.budget.Take(a.priority, 2)
	case n == 2:
		return t.budget.Take(providers.PriorityList, 0) // the platform may have throttled meanwhile
	}
	return t.budget.Take(providers.PriorityAdmitted, 1)
}

// retryAfter reads seconds or a date. The result is not positive for anything else.
func retryAfter(header string) time.Duration {
	if date, err := http.ParseTime(header); err == nil {
		return time.Until(date)
	}
	pause, _ := time.ParseDuration(header + "s")
	return pause
}

// tryLater returns an error after which the call is repeated, and which does not count against the platform.
func tryLater(pause time.Duration, format string, args ...any) error {
	err := providers.Errorf(providers.Throttled, format, args...)
	err.RetryAfter = pause
	return err
}

// StatusError returns the error for a response with the platform's message, unless the platform knows a better class.
// It is never NotFound: a proxy may send 404, too.
func StatusError(status int, message string) error {
	class := providers.UnknownOutcome
	switch status {
	case http.StatusUnauthorized, http.StatusForbidden:
		class = providers.Unauthorized
	case http.StatusBadRequest, http.StatusRequestEntityTooLarge, http.StatusUnprocessableEntity:
		class = providers.InvalidConfiguration
	}
	err := providers.Errorf(class, "%s (HTTP %d)", cmp.Or(message, http.StatusText(status)), status)
	err.Answered = status <= http.StatusInternalServerError // the others come from gateways
	return err
}
