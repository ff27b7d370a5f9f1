package autoscaling

import (
	"cmp"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/asctl/as/internal/autoscaling/note"
)

// Reason is why a request was refused or failed. The set is closed; rpc has the
// only table from reasons to status codes.
type Reason string

const (
	NotFound            Reason = "NOT_FOUND"
	AlreadyExists       Reason = "ALREADY_EXISTS"
	IdempotencyMismatch Reason = "IDEMPOTENCY_MISMATCH"
	InvalidArgument     Reason = "INVALID_ARGUMENT"
	OutOfRange          Reason = "OUT_OF_RANGE"
	NoChange            Reason = "NO_CHANGE"
	Cooldown            Reason = "COOLDOWN"
	ActivityRunning     Reason = "ACTIVITY_IN_PROGRESS"
	GroupIsPaused       Reason = "GROUP_PAUSED"
	GroupIsDeleting     Reason = "GROUP_DELETING"
	ProcessSuspended    Reason = "PROCESS_SUSPENDED"
	InUse               Reason = "IN_USE"
	Protected           Reason = "PROTECTED"
	WrongState          Reason = "WRONG_STATE"
	DependencyMissing   Reason = "DEPENDENCY_MISSING"
	LimitExceeded       Reason = "LIMIT_EXCEEDED"
	EtagMismatch        Reason = "ETAG_MISMATCH"
	Superseded          Reason = "SUPERSEDED"
	NoLeader            Reason = "NO_LEADER"
	OutcomeUnknown      Reason = "OUTCOME_UNKNOWN"
	Unauthenticated     Reason = "UNAUTHENTICATED"
	PermissionDenied    Reason = "PERMISSION_DENIED"
)

// Error is a refusal that the caller can act on. Every other error is internal.
type Error struct {
	Reason   Reason
	Message  string    // a sentence for people
	Note     note.Note // Message as data, of refusals that are recorded
	Resource string    // the resource concerned, e.g. "groups/web"; may be empty
	// Field is the offending field of an INVALID_ARGUMENT or OUT_OF_RANGE, as in the API.
	Field string
	// Problem is Message without the name of the field, where Message begins with it.
	Problem    string
	RetryAfter time.Duration
	Metadata   map[string]string // e.g. the name of the recorded refusal
	// Violations are the refusals of individual items of a batch.
	Violations []Violation
}

// Violation is the refusal of one item. The error's Reason is that of the first
// one.
type Violation struct {
	Field   string    `cbor:"1,keyasint,omitempty"` // e.g. "instances[3]"
	Reason  Reason    `cbor:"2,keyasint,omitempty"` // empty: that of the error
	Message note.Note `cbor:"3,keyasint,omitempty"`
}

func (e *Error) Error() string { return e.Message }

// Errorf returns an Error.
func Errorf(reason Reason, format string, args ...any) *Error {
	return &Error{Reason: reason, Message: fmt.Sprintf(format, args...)}
}

// Refusal returns an Error whose message can be recorded.
func Refusal(reason Reason, n note.Note) *Error {
	return &Error{Reason: reason, Message: n.String(), Note: n}
}

// FieldErrorf returns an INVALID_ARGUMENT for one field.
func FieldErrorf(field, format string, args ...any) *Error {
	problem := fmt.Sprintf(format, args...)
	return &Error{Reason: InvalidArgument, Field: field, Message: field + ": " + problem, Problem: problem}
}

// Within returns a refusal of a part of a request as one of the whole: path leads to the part.
func Within(path string, err error) error {
	e, ok := errors.AsType[*Error](err)
	if !ok {
		return err
	}
	c := *e
	if c.Field != "" {
		path += "." + c.Field
	}
	c.Field, c.Problem = path, cmp.Or(e.Problem, e.Message)
	c.Message = path + ": " + c.Problem
	return &c
}

// Relocate returns a refusal whose field begins with the prefix to, in place of from.
func Relocate(from, to string, err error) error {
	e, ok := errors.AsType[*Error](err)
	if !ok || !strings.HasPrefix(e.Field, from) {
		return err
	}
	return FieldErrorf(to+strings.TrimPrefix(e.Field, from), "%s", e.Problem)
}
