package app

import (
	"context"
	"errors"
	"fmt"
	"io/fs"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/asctl/as/cmd/asctl/client"
)

// Exit codes. Scripts rely on them.
const (
	ExitOK          = 0
	ExitError       = 1 // errors of the API without a code of their own, and local errors
	ExitUsage       = 2
	ExitNotFound    = 3
	ExitConflict    = 4 // a conflict, or a precondition that does not hold
	ExitAuth        = 5
	ExitUnavailable = 6
	ExitTimedOut    = 124
	ExitOwnFailure  = 125 // in place of 1 to 6, where asctl exits with the code of a remote command
	ExitInterrupted = 130
)

// usageError is an error in the command line. Nothing was sent.
type usageError struct{ error }

func (e usageError) Unwrap() error { return e.error }

// Usage marks an error as an error in the command line.
func Usage(err error) error {
	if err == nil {
		return nil
	}
	return usageError{err}
}

// Usagef returns an error in the command line.
func Usagef(format string, args ...any) error { return Usage(fmt.Errorf(format, args...)) }

// Exit is an error with an exit code of its own. If Err is nil, nothing is printed.
type Exit struct {
	Code int
	Err  error
}

func (e Exit) Error() string {
	if e.Err == nil {
		return ""
	}
	return e.Err.Error()
}

func (e Exit) Unwrap() error { return e.Err }

// Interrupted returns the error of a command that a signal ended. An error with an exit code of its own stays, and so does
// the text about a change that may have been made.
func Interrupted(err error) error {
	var exit Exit
	switch {
	case errors.As(err, &exit):
		return err
	case client.Reason(err) == "OUTCOME_UNKNOWN":
		return Exit{Code: ExitInterrupted, Err: err}
	}
	return Exit{Code: ExitInterrupted}
}

// ExitCode returns the exit code of an error.
func ExitCode(err error) int {
	var exit Exit
	var usage usageError
	switch {
	case err == nil:
		return ExitOK
	case errors.As(err, &exit):
		return exit.Code
	case errors.As(err, &usage):
		return ExitUsage
	case errors.Is(err, client.ErrOlderNodes):
		return ExitConflict
	case errors.Is(err, context.Canceled):
		return ExitInterrupted
	}
	s, ok := APIStatus(err)
	if !ok {
		return ExitError
	}
	switch s.Code() {
	case codes.NotFound:
		return ExitNotFound
	case codes.AlreadyExists, codes.Aborted, codes.FailedPrecondition, codes.OutOfRange:
		return ExitConflict
	case codes.Unauthenticated, codes.PermissionDenied:
		return ExitAuth
	case codes.Unavailable, codes.DeadlineExceeded:
		return ExitUnavailable
	}
	return ExitError
}

// APIStatus returns the status of the API's error that err wraps, with the API's own message. status.FromError would
// return the text of err.
func APIStatus(err error) (*status.Status, bool) {
	var api interface {
		error
		GRPCStatus() *status.Status
	}
	if !errors.As(err, &api) {
		return nil, false
	}
	return api.GRPCStatus(), true
}

// FileError returns an error about a file under the name that was typed. It returns nil if err is nil.
func FileError(name string, err error) error {
	if err == nil {
		return nil
	}
	var path *fs.PathError
	if errors.As(err, &path) {
		err = path.Err
	}
	return fmt.Errorf("%s: %w", name, err)
}
