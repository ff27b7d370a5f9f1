package lifecycle

import (
	"hash/fnv"
	"time"

	"github.com/asctl/as/internal/autoscaling"
)

// Bounds of the wait before a step's effect is tried again.
const (
	minEffectRetry = 500 * time.Millisecond
	MaxEffectRetry = time.Minute
)

// EffectRetryDelay returns how long the instance's current effect waits before its
// next attempt. It doubles with each attempt, less up to a quarter that depends on
// the instance's id: a pure function has no other source of jitter.
func EffectRetryDelay(i *autoscaling.Instance) time.Duration {
	d := MaxEffectRetry
	if n := max(i.Attempts-1, 0); n < 20 {
		d = min(MaxEffectRetry, minEffectRetry<<n)
	}
	h := fnv.New32a()
	h.Write([]byte(i.ID))
	return d - time.Duration(h.Sum32()%256)*d/1024
}
