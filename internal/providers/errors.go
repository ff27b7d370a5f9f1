package providers

import (
	"errors"
	"fmt"
	"time"

	"github.com/asctl/as/internal/autoscaling/text"
)

// Class tells the caller what an error of a provider means. The provider decides the class; callers never match the
// text.
type Class string

const (
	// UnknownOutcome: the call may or may not have taken effect, as after a time-out or a broken connection. List before
	// repeating it. Errors without a class have this one.
	UnknownOutcome Class = "UNKNOWN_OUTCOME"
	// OutOfCapacity: this zone or type has no room now; another one may have.
	OutOfCapacity Class = "OUT_OF_CAPACITY"
	// QuotaExceeded: the account's limit is reached; another zone will not help.
	QuotaExceeded Class = "QUOTA_EXCEEDED"
	// Throttled: too many calls; RetryAfter is the time to wait.
	Throttled Class = "THROTTLED"
	// InvalidConfiguration: the specification can never work; do not repeat the call.
	InvalidConfiguration Class = "INVALID_CONFIGURATION"
	// Unauthorized: the credentials do not allow the call.
	Unauthorized Class = "UNAUTHORIZED"
	// Conflict: something else has the name or the address.
	Conflict Class = "CONFLICT"
	// StaleEpoch: a newer leader has made a call, or the machine was removed.
	StaleEpoch Class = "STALE_EPOCH"
	// NotFound: the machine, pool or list does not exist.
	NotFound Class = "NOT_FOUND"
	// Unavailable: the provider did not accept the call; nothing happened.
	Unavailable Class = "UNAVAILABLE"
	// Failed: the provider tried and the machine does not exist, for example because its command cannot be executed. A
	// repeat may work.
	Failed Class = "FAILED"
	// Gone: the receiver wants no more notices.
	Gone Class = "GONE"
)

// Error is an error of a provider.
type Error struct {
	Class      Class
	Message    string        // for the user: what failed and why
	RetryAfter time.Duration // with Throttled
	Err        error         // the cause; may be nil
	// Answered is set if the platform itself responded with an UnknownOutcome. A launch ends after a few of these.
	Answered bool
}

func (e *Error) Error() string { return e.Message }

func (e *Error) Unwrap() error { return e.Err }

// Errorf returns an Error of the class; %w wraps the cause. The message is one line, whatever it quotes.
func Errorf(class Class, format string, args ...any) *Error {
	err := fmt.Errorf(format, args...)
	return &Error{Class: class, Message: text.Short(err.Error(), maxMessage), Err: errors.Unwrap(err)}
}

// ClassOf returns the class of err. It is UnknownOutcome unless an Error in the chain has another, because a call that
// ended with an unclassified error may have taken effect.
func ClassOf(err error) Class {
	if e, ok := errors.AsType[*Error](err); ok {
		return e.Class
	}
	return UnknownOutcome
}

// ErrFrozen is the cause of an error if another node holds a lock for too long.
var ErrFrozen = errors.New("it seems frozen; resume or kill it")

// ErrHostBroken is the cause of a HostKeeper's error if the host can create no machine at all, as with a full disk.
var ErrHostBroken = errors.New("the host cannot create machines")

// ErrCannotPublish is the ErrHostBroken of a host that starts no machine with published ports, as after a flush of its firewall.
var ErrCannotPublish = fmt.Errorf("%w with published ports", ErrHostBroken)

// ErrStopFailsToo is the cause of a signal's error if an ordinary stop begins with the same request.
var ErrStopFailsToo = errors.New("an ordinary stop would fail too")

// ErrBootFailed says that a machine will never join.
var ErrBootFailed = errors.New("cloud-init has failed")

// ErrIncidental is a cause of a failed launch that says nothing about its specification: the next one is likely to work.
var ErrIncidental = errors.New("the next launch may work")
