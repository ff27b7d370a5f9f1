package providers

import (
	"errors"
	"time"
)

// ErrUnconfirmed is the cause of a Throttled error if the platform's answer about a machine may be outdated. A later one
// decides, and other machines may be asked for meanwhile.
var ErrUnconfirmed = errors.New("the cloud's answers may lag")

// ErrUnlisted is the cause of the error with which Remove gives up a machine that was created, but whose id the platform has
// never shown. The machine may exist. Remove reports it only once.
var ErrUnlisted = errors.New("the cloud has never shown it")

// Inheritor is implemented by compute providers that remember their changes for as long as reads may miss them.
type Inheritor interface {
	// Lag returns how long that is.
	Lag() time.Duration
	// Inherit replaces that memory at the start of a term, with what an earlier leader may just have done.
	Inherit(changes []RecentChange)
}

// RecentChange is an instance whose machine may have been created, started, attached or deleted within the lag.
type RecentChange struct {
	Instance  string
	MachineID string // "": none is recorded
	HasRun    bool
	IsDeleted bool
}
