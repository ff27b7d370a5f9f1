package dialects

import (
	"errors"
	"fmt"
	"net/http"

	"google.golang.org/genproto/googleapis/rpc/errdetails"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/rpc"
)

// The reasons that the clouds tell apart, besides the native ones.
const (
	WrongSignature autoscaling.Reason = "WRONG_SIGNATURE"
	Expired        autoscaling.Reason = "EXPIRED"     // the signed time is too far from the node's
	Unsupported    autoscaling.Reason = "UNSUPPORTED" // the operation is not built
	Throttled      autoscaling.Reason = "THROTTLED"   // a limit that passes by itself
	WrongPageToken autoscaling.Reason = "WRONG_PAGE_TOKEN"
	Internal       autoscaling.Reason = "INTERNAL"
)

// Error is a refusal on its way to a cloud's error.
type Error struct {
	Reason  autoscaling.Reason
	Message string
	// Resource is the full native name of what the error is about, and Field the native field. Both may be empty.
	Resource, Field string
	// Code is the cloud's code where the reason does not determine it.
	Code string
}

func (e *Error) Error() string { return e.Message }

// Errorf returns an error with a reason.
func Errorf(reason autoscaling.Reason, format string, args ...any) *Error {
	return &Error{Reason: reason, Message: fmt.Sprintf(format, args...)}
}

// Refuse returns the error for a member of a request. The message continues the member's name.
func Refuse(member, format string, args ...any) *Error {
	return Errorf(autoscaling.InvalidArgument, "%.200s %s", member, fmt.Sprintf(format, args...))
}

// WithCode returns a copy that has a certain code of the cloud.
func (e *Error) WithCode(code string) *Error {
	c := *e
	c.Code = code
	return &c
}

// Is reports whether an error has the reason.
func Is(err error, reason autoscaling.Reason) bool {
	return err != nil && AsError(err).Reason == reason
}

// AsError returns the Error of any error, such as one of a native call.
func AsError(err error) *Error {
	if e, ok := errors.AsType[*Error](err); ok {
		return e
	}
	st := status.Convert(err)
	if native, ok := errors.AsType[*autoscaling.Error](err); ok {
		st = rpc.RefusalStatus(native)
	}
	e, passes := &Error{Reason: Internal, Message: st.Message()}, false
	if st.Code() == codes.Unavailable || st.Code() == codes.DeadlineExceeded {
		e.Reason = autoscaling.OutcomeUnknown
	}
	for _, detail := range st.Details() {
		switch d := detail.(type) {
		case *errdetails.ErrorInfo:
			e.Reason = autoscaling.Reason(d.GetReason())
		case *errdetails.ResourceInfo:
			e.Resource = d.GetResourceName()
		case *errdetails.RetryInfo:
			passes = true
		case *errdetails.BadRequest:
			if v := d.GetFieldViolations(); len(v) > 0 {
				e.Field = v[0].GetField()
			}
		}
	}
	switch {
	case errors.Is(err, rpc.ErrWrongSignature):
		e.Reason = WrongSignature
	case e.Reason == autoscaling.LimitExceeded && passes:
		e.Reason = Throttled
	case e.Field == "page_token":
		e.Reason = WrongPageToken
	}
	return e
}

// Status returns the HTTP status that the clouds have for the reason, unless their tables say otherwise.
func (e *Error) Status() int {
	switch e.Reason {
	case autoscaling.NoLeader, autoscaling.EtagMismatch:
		return http.StatusServiceUnavailable
	case autoscaling.OutcomeUnknown, Internal:
		return http.StatusInternalServerError
	case autoscaling.Unauthenticated, autoscaling.PermissionDenied, WrongSignature:
		return http.StatusForbidden
	}
	return http.StatusBadRequest
}
