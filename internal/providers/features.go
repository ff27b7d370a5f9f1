package providers

// MetricLister is implemented by compute providers that know which metrics of the source "provider" they measure. Rules
// and alarms on others are refused.
type MetricLister interface {
	Metrics() []string
}

// ConsoleReader is a LogReader whose output is the console of a machine. A console cannot be followed, and ends with
// its machine.
type ConsoleReader interface {
	LogReader
	// HasConsoles reports whether the platform shows any.
	HasConsoles() bool
}

// KeepsLogs reports whether ReadLog can return any output.
func KeepsLogs(c Compute) bool {
	if consoles, ok := c.(ConsoleReader); ok {
		return consoles.HasConsoles()
	}
	_, ok := c.(LogReader)
	return ok
}

// FollowsLogs reports whether ReadLog takes LogOptions.Follow.
func FollowsLogs(c Compute) bool {
	_, isConsole := c.(ConsoleReader)
	return KeepsLogs(c) && !isConsole
}

// Spreader is implemented by compute providers whose platform may have groups that keep machines on different physical
// hosts.
type Spreader interface {
	// SpreadKey returns the key of provider_config that names such a group, or "" if the platform has none.
	SpreadKey() string
}
