package providers

import (
	"context"
	"time"
)

// Advisor is implemented by compute providers that notice setups which work, but hardly as their user expects. Neither
// method calls the platform.
type Advisor interface {
	// SpecWarnings returns what is doubtful in a valid specification.
	SpecWarnings(spec MachineSpec) []string
	// Remarks returns what this node's last listings showed about running machines. It omits those without a remark.
	Remarks() []Remark
}

// RestartAdvisor is implemented by compute providers whose hosts run an engine.
type RestartAdvisor interface {
	// WithoutLiveRestore returns the hosts on which a restart of the engine ends all machines, by this node's last
	// listings.
	WithoutLiveRestore() []string
}

// Remark is what is unusual about the machine of an instance.
type Remark struct {
	Instance       string
	CheckNeverRuns bool
	// Unnamed are its volumes whose names the platform or the provider has chosen, by path. Their Group is empty.
	Unnamed []KeptVolume
}

// ProblemReporter is implemented by compute providers that notice what only an administrator of the platform can repair.
type ProblemReporter interface {
	// Problems returns what this node's last listings showed, each with a part from package phrase.
	Problems() []string
	// IsUnreachable reports whether the platform had lost contact with the machine by then. It makes no request.
	IsUnreachable(machineID string) bool
}

// Sighter is implemented by compute providers whose listings may be old, or may succeed without showing that a
// machine runs. Of other providers, a good listing stands for the time at which it began.
type Sighter interface {
	// LastSighting returns what the last listing shows of the machine. It makes no request.
	LastSighting(machineID string) Sighting
}

// Sighting is what a listing shows of a machine's guest.
type Sighting struct {
	// Until is the last time at which it is known to have run. It is zero if the listing does not show it running.
	Until time.Time
	// Since is the time from which it has run without a break. It is zero if the listing does not tell.
	Since time.Time
}

// Reviver is implemented by compute providers on whose platform people may start a machine again after its end.
type Reviver interface {
	// Revives reports whether a machine that is listed as RUNNING after its end is certain to run.
	Revives() bool
}

// RunChecker is implemented by compute providers that can ask about one of their machines without a listing.
type RunChecker interface {
	// Runs reports whether the machine runs now.
	Runs(ctx context.Context, machineID string) (bool, error)
}

// Revives reports whether the provider, which may be nil, is a Reviver that does.
func Revives(c Compute) bool {
	reviver, ok := c.(Reviver)
	return ok && reviver.Revives()
}
