package providers

import (
	"errors"
	"sync"
	"time"

	"golang.org/x/time/rate"
)

// Pacer is implemented by compute providers that may have a budget of requests.
type Pacer interface {
	// ListPause returns the least average time between two calls of List, for all hosts together. 0: there is no
	// budget.
	ListPause() time.Duration
}

// Priority says which requests are still made when a budget runs low.
type Priority int

// The priorities, highest first. Each leaves a twentieth of the burst to the one before.
const (
	PriorityList     Priority = iota // listings that calls wait for; their pace bounds them
	PriorityAdmitted                 // later requests of a call, without which its earlier ones are wasted
	PriorityDelete                   // machines cost money
	PriorityProgress                 // other reads, and calls that continue a launch
	PriorityNew
	PriorityMeasure // a rule gains nothing from data while its launches wait
)

// Bounds of a budget, and of the pause after a platform has throttled a request.
const (
	MinRequestsPerHour = 120
	defaultThrottle    = 10 * time.Second
	maxThrottle        = time.Hour
)

// ErrBudgetSpent is the cause of a Budget's own refusal. Unlike that of a platform, it is certain to end.
var ErrBudgetSpent = errors.New("the provider has used up its requests-per-hour")

// Budget bounds the requests of one node to a platform in any hour. A quarter of them may come at once. The methods
// accept nil, which is no bound.
type Budget struct {
	perHour int

	mu        sync.Mutex
	bucket    *rate.Limiter
	refusal   string // of the platform, which holds all requests until heldUntil
	heldUntil time.Time
}

// NewBudget returns nil for 0.
func NewBudget(perHour int) *Budget {
	if perHour == 0 {
		return nil
	}
	burst := perHour / 4
	return &Budget{perHour: perHour, bucket: rate.NewLimiter(rate.Limit(float64(perHour-burst)/time.Hour.Seconds()), burst)}
}

// ListPause gives listings of one request each a third of the budget.
func (b *Budget) ListPause() time.Duration {
	if b == nil {
		return 0
	}
	return 3 * time.Hour / time.Duration(b.perHour)
}

// Take spends some requests, or returns Throttled. It never waits.
func (b *Budget) Take(p Priority, requests int) error {
	if b == nil {
		return nil
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	now, reserved := time.Now(), int(p)*b.bucket.Burst()/20
	if now.Before(b.heldUntil) {
		return &Error{Class: Throttled, Message: b.refusal, RetryAfter: b.heldUntil.Sub(now)}
	}
	if lacking := float64(requests+reserved) - b.bucket.TokensAt(now); lacking > 0 {
		err := Errorf(Throttled, "%w of %d", ErrBudgetSpent, b.perHour)
		err.RetryAfter = time.Duration(lacking/float64(b.bucket.Limit())+1) * time.Second
		return err
	}
	b.bucket.AllowN(now, requests)
	return nil
}

// Observe holds all requests for a while if the platform has throttled one.
func (b *Budget) Observe(err error) {
	if b == nil || ClassOf(err) != Throttled {
		return
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	if until := time.Now().Add(ThrottlePause(err)); until.After(b.heldUntil) {
		b.heldUntil, b.refusal = until, err.Error()
	}
}

// ThrottlePause returns how long to wait after an error of the class Throttled.
func ThrottlePause(err error) time.Duration {
	if e, ok := errors.AsType[*Error](err); ok && e.RetryAfter > 0 {
		return min(e.RetryAfter, maxThrottle)
	}
	return defaultThrottle
}
