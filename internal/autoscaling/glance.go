package autoscaling

import "time"

// MaxGlancedUptime is the uptime from which a glance no longer has it.
const MaxGlancedUptime = time.Hour

// Glance is what one quick request to a host shows of a machine. The zero value is a machine that works.
type Glance struct {
	// IsDown is set if it is stopped, paused or gone.
	IsDown bool
	// AwaitsCheck is set if the platform's check has yet to pass, or fails.
	AwaitsCheck bool
	// PassesCheck is set if the platform's check vouches for it.
	PassesCheck bool
	// Uptime is for how long it has run at least, since its last start; 0: unknown.
	Uptime time.Duration
}

// MayHaveStartedWithin reports whether the machine's last start may be that recent.
func (g Glance) MayHaveStartedWithin(d time.Duration) bool { return g.Uptime != 0 && g.Uptime < d }
