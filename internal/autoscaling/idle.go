package autoscaling

import (
	"fmt"
	"strings"
	"time"
)

// WarmPoolSpec configures the instances that a group starts ahead of time and parks.
type WarmPoolSpec struct {
	Size int32    `cbor:"1,keyasint,omitempty"` // 0: off
	Mode ParkMode `cbor:"2,keyasint,omitempty"`
	// Reuse parks the victims of a scale-in while the pool has room.
	Reuse bool `cbor:"3,keyasint,omitempty"`
}

// ParkMode is how the machines of a warm pool are parked.
type ParkMode string

// The modes of a warm pool. Not every provider has all.
const (
	ParkPaused  ParkMode = "PAUSED"
	ParkStopped ParkMode = "STOPPED"
	ParkSaved   ParkMode = "SAVED"
)

// HasWarmPool reports whether the group keeps parked instances.
func (g *GroupSpec) HasWarmPool() bool { return g.WarmPool != nil && g.WarmPool.Size > 0 }

// WarmBound returns how many instances of the warm pool may exist, with those that are not yet confirmed deleted.
func (g *GroupSpec) WarmBound() int32 {
	if g.WarmPool == nil {
		return 0
	}
	return 2 * g.WarmPool.Size
}

func checkWarmPool(p *WarmPoolSpec) error {
	if p == nil {
		return nil
	}
	return first(
		checkRange("warm_pool.size", p.Size, 0, MaxSize),
		checkOneOf("warm_pool.mode", p.Mode, ParkPaused, ParkStopped, ParkSaved),
	)
}

// ScaleToZero lets a group without requests sleep: its desired capacity is 0 until a request arrives.
type ScaleToZero struct {
	IdleTime    time.Duration `cbor:"1,keyasint,omitempty"` // 0: off
	HoldTimeout time.Duration `cbor:"2,keyasint,omitempty"`
	// QuietPaths neither wake the group nor keep it awake.
	QuietPaths []string `cbor:"3,keyasint,omitempty"`
}

// DefaultHoldTimeout is how long a request waits for an instance of a group that scales to zero.
const DefaultHoldTimeout = 30 * time.Second

// ScalesToZero reports whether the group sleeps when it is idle and wakes on a request.
func (g *GroupSpec) ScalesToZero() bool { return g.ScaleToZero != nil && g.ScaleToZero.IdleTime > 0 }

// IsAsleep reports whether the group has no capacity until something wakes it.
func (g *GroupSpec) IsAsleep() bool { return g.ScalesToZero() && g.Desired == 0 && g.Max > 0 }

// HoldsRequests reports whether the built-in balancer lets requests wait for an instance of the group.
func (g *Group) HoldsRequests() bool { return g.ScalesToZero() && g.State == GroupActive && g.Max > 0 }

// AutomaticMin is the capacity below which neither a rule nor a failed launch takes the group. Only idle time takes the
// last instance of a group that scales to zero.
func (g *GroupSpec) AutomaticMin() int32 {
	if g.ScalesToZero() && g.Desired > 0 {
		return max(g.Min, 1)
	}
	return g.Min
}

func checkScaleToZero(z *ScaleToZero) error {
	if z == nil {
		return nil
	}
	if z.IdleTime != 0 {
		if err := checkRange("scale_to_zero.idle_time", z.IdleTime, time.Second, maxDuration); err != nil {
			return err
		}
	}
	for n, path := range z.QuietPaths {
		if !strings.HasPrefix(path, "/") || strings.ContainsAny(path, "?#") {
			return FieldErrorf(entry("scale_to_zero.quiet_paths", n), "%q must be a path that begins with /, without a query", path)
		}
	}
	return first(
		checkRange("scale_to_zero.hold_timeout", z.HoldTimeout, time.Millisecond, 10*time.Minute),
		checkCount("scale_to_zero.quiet_paths", len(z.QuietPaths), 10),
	)
}

// ParksWorkers reports whether the group parks programs that no balancer keeps work from.
func (g *GroupSpec) ParksWorkers() bool { return g.HasWarmPool() && len(g.Balancers) == 0 }

// WorkersWarning is the warning for a group that ParksWorkers.
const WorkersWarning = "the warm pool has no balancer, so a worker may be parked in the middle of a job"

// WorkersAdvice says how to avoid that.
func (g *GroupSpec) WorkersAdvice() string {
	const advice = "the program must take no work while the file in AS_WARM_FILE reads true"
	if g.BusyCheck != nil {
		return advice
	}
	return advice + ", and with reuse protect its instance during each job"
}

func idleWarnings(g *GroupSpec) (warnings []string) {
	if g.ParksWorkers() {
		warnings = append(warnings, WorkersWarning+"; "+g.WorkersAdvice())
	}
	if g.ScalesToZero() {
		for _, path := range g.ScaleToZero.QuietPaths {
			if path == "/*" || strings.Contains(strings.TrimSuffix(path, "/*"), "*") {
				warnings = append(warnings, fmt.Sprintf("quiet path %q has a literal star; a pattern is /DIR/*", path))
			}
		}
	}
	return warnings
}

// SleepWarning returns a warning if the group may sleep while the rule measures waiting work, or "".
func SleepWarning(g *GroupSpec, r *Rule) string {
	isWork := func(in MetricInput) bool {
		return in.Group != "" || in.IsPolled() || in.Source == MetricSourcePush
	}
	measuresWork := r.Load != nil && r.IsActive() && r.Load.Metric.ReadsAny(isWork)
	if !measuresWork || !g.ScalesToZero() || g.Min > 0 {
		return ""
	}
	return "the group sleeps without requests even if rule " + r.ID + " has load, and the rule does not wake it; " +
		"a load rule reaches zero without scale_to_zero"
}
