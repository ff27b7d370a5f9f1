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
	// StopsUnnoticed reports whether a machine may stop while listings succeed and do not show that.
	StopsUnnoticed() bool
}

// Sighting is what a listing shows of a machine's guest.
type Sighting struct {
	// Until is the last time at which it is known to have run. It is zero if the listing does not show it running.
	Until time.Time
	// Since is the time from which it has run without a break. It is zero if the listing does not tell.
	Since time.Time
}

// RunChecker is implemented by compute providers whose machines are Restartable.
type RunChecker interface {
	// Runs reports whether the machine is certain to run now. It needs no listing.
	Runs(ctx context.Context, machineID string) (bool, error)
}

// Revives reports whether people may start the machines of the provider, which may be nil, again after their end.
func Revives(c Compute) bool {
	_, ok := c.(RunChecker)
	return ok
}
