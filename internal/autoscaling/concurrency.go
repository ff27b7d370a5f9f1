package autoscaling

import (
	"strconv"
	"strings"
	"time"
)

// ConditionGrowthDidNotHelp holds while a group does not grow from its queue, because more instances completed no more
// requests.
const ConditionGrowthDidNotHelp ConditionType = "GROWTH_DID_NOT_HELP"

// Concurrency is how many requests each node's built-in balancer gives an instance at a time: a positive number, or
// one of the constants. 0 is unset: ConcurrencyAuto, unless the pool has a limit of its own.
type Concurrency int32

// The settings that are no fixed limit.
const (
	ConcurrencyAuto      Concurrency = -1 // each node measures the limit
	ConcurrencyUnlimited Concurrency = -2
)

// MaxConcurrency is the highest fixed limit.
const MaxConcurrency = 1_000_000

// ParseConcurrency reads auto, unlimited or a fixed limit. Its error is about the field "concurrency".
func ParseConcurrency(text string) (Concurrency, error) {
	for _, c := range []Concurrency{ConcurrencyAuto, ConcurrencyUnlimited} {
		if strings.EqualFold(text, c.String()) {
			return c, nil
		}
	}
	n, err := strconv.ParseInt(text, 10, 32)
	if err != nil || n < 1 || n > MaxConcurrency {
		return 0, invalidConcurrency("concurrency", text)
	}
	return Concurrency(n), nil
}

// String returns what ParseConcurrency reads.
func (c Concurrency) String() string {
	switch c {
	case 0, ConcurrencyAuto:
		return "auto"
	case ConcurrencyUnlimited:
		return "unlimited"
	}
	return strconv.Itoa(int(c))
}

func invalidConcurrency(field, text string) error {
	return FieldErrorf(field, "must be auto, unlimited or a whole number from 1 to %d, not %.40q", MaxConcurrency, text)
}

// QueueField returns the name of a field that is set and that concerns the balancer's queue, or "".
func (b BalancerRef) QueueField() string {
	switch {
	case b.Concurrency != 0:
		return "concurrency"
	case b.QueueTimeout != 0:
		return "queue_timeout"
	}
	return ""
}

func checkQueue(at string, b BalancerRef) error {
	if b.Concurrency < ConcurrencyUnlimited || b.Concurrency > MaxConcurrency {
		return invalidConcurrency(at+".concurrency", b.Concurrency.String())
	}
	if b.Concurrency == ConcurrencyUnlimited && b.QueueTimeout != 0 {
		return FieldErrorf(at+".queue_timeout",
			"must not be set with concurrency unlimited, with which no request is queued")
	}
	return checkRange(at+".queue_timeout", b.QueueTimeout, 0, time.Hour)
}

// ScalesFromQueue reports whether the rule asks for at least the demand size of the balancers' queue. It does not say
// whether the rule is active.
func (r *Rule) ScalesFromQueue() bool { return r.TargetTracking != nil && !r.IgnoresQueue }
