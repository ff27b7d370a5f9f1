package autoscaling

// Glance is what one quick request to a host shows of a machine. The zero value is a machine that works.
type Glance struct {
	// IsDown is set if it is stopped, paused or gone.
	IsDown bool
	// AwaitsCheck is set if the platform's check has yet to pass, or fails.
	AwaitsCheck bool
	// HasJustStarted is set if it has run for less than 10 s, and no check vouches for it.
	HasJustStarted bool
}
