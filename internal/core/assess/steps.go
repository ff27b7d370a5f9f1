package assess

import (
	"hash/fnv"
	"time"

	"github.com/asctl/as/internal/autoscaling"
)

// An instance is launched and removed in steps, such as create, start, drain and stop. This file says how long a step may take,
// when it is retried, and which health checks end a launch.

// How long a step of a removal may take. After DeregisterPatience the instance goes on without the pool's confirmation. After
// the others it is overdue, and the step is tried again. The steps of a launch share launch_timeout.
const (
	DeregisterPatience = 30 * time.Second
	StopPatience       = 60 * time.Second // beyond stop_timeout
	RemovalPatience    = 120 * time.Second
)

// LeavesAlive reports whether the instance's machine runs on after the instance leaves:
// it is detached, or it was attached without --entrusted, which would allow AS to delete it.
func LeavesAlive(i *autoscaling.Instance) bool {
	return i.State == autoscaling.Detaching || i.Origin == autoscaling.OriginAttached && !i.Entrusted
}

// PassedHealthChecks reports whether the pools that the instance is registered with,
// the platform, and the group's own probe, found it healthy.
func PassedHealthChecks(g *autoscaling.Group, i *autoscaling.Instance) bool {
	if lacksHost(g, i) || i.Unseen() {
		return false
	}
	for _, b := range i.Balancers {
		if b.State == autoscaling.AttachmentActive && !b.Healthy {
			return false
		}
	}
	return !i.AwaitsMachineCheck() && (ProbeOf(g, i) == nil || i.ProbeHealthy)
}

// Probes reports whether AS probes the group's instances by itself.
func Probes(g *autoscaling.Group) bool {
	return g != nil && g.HealthCheck.Probe != nil && ChecksBy(g, autoscaling.HealthProbe)
}

// ChecksBy reports whether checks of the type decide about the health of the group's
// instances.
func ChecksBy(g *autoscaling.Group, t autoscaling.HealthType) bool {
	for _, h := range g.HealthCheck.Types {
		if h == t {
			return true
		}
	}
	return false
}

// LaunchTimeout returns the group's launch_timeout or its default.
func LaunchTimeout(g *autoscaling.Group) time.Duration {
	if g == nil || g.LaunchTimeout <= 0 {
		return autoscaling.DefaultGroupSpec().LaunchTimeout
	}
	return g.LaunchTimeout
}

// MinUptime returns how long a new machine of the group has to run before its instance
// may enter service. A provider's default leaves at least half of launch_timeout.
func MinUptime(g *autoscaling.Group, providers time.Duration) time.Duration {
	if g != nil && g.MinUptime != nil {
		return *g.MinUptime
	}
	return min(providers, LaunchTimeout(g)/2)
}

// Warmup returns how long a new instance of the group warms up.
func Warmup(g *autoscaling.Group) time.Duration {
	if g.DefaultWarmup > 0 {
		return g.DefaultWarmup
	}
	return g.DefaultCooldown
}

// StopTimeout returns the instance's stop_timeout or its default.
func StopTimeout(i *autoscaling.Instance) time.Duration {
	if i.StopTimeout > 0 {
		return i.StopTimeout
	}
	return autoscaling.DefaultStopTimeout
}

// DrainTimeout returns the balancer's drain_timeout or its default.
func DrainTimeout(b autoscaling.BalancerAttachment) time.Duration {
	if b.DrainTimeout > 0 {
		return b.DrainTimeout
	}
	return autoscaling.DefaultDrainTimeout
}

// DeadlineOf returns when the instance's current step or wait ends at the latest; 0:
// never.
func DeadlineOf(g *autoscaling.Group, i *autoscaling.Instance) autoscaling.Time {
	if i.State == autoscaling.Initial && i.Deadline == 0 {
		return i.CreateTime.Add(LaunchTimeout(g.For(i)))
	}
	return i.Deadline
}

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
