package client

import (
	"google.golang.org/genproto/googleapis/rpc/errdetails"
	"google.golang.org/grpc/status"
)

// apiError is the error of a call. Its text is the server's message; gRPC's own errors add their framing to it.
type apiError struct{ status *status.Status }

func (e *apiError) Error() string { return e.status.Message() }

// GRPCStatus returns the status with its code and details.
func (e *apiError) GRPCStatus() *status.Status { return e.status }

// withoutFraming returns an error of gRPC as an apiError, and any other error unchanged.
func withoutFraming(err error) error {
	if err == nil {
		return nil
	}
	if _, ok := err.(*Unavailable); ok {
		return err
	}
	if s, ok := status.FromError(err); ok {
		return &apiError{status: s}
	}
	return err
}

// Reason returns the reason of an API error, or "" if the error has none.
func Reason(err error) string { return Info(err).GetReason() }

// Info returns the reason and the metadata of an API error, or nil.
func Info(err error) *errdetails.ErrorInfo {
	for _, detail := range status.Convert(err).Details() {
		if info, ok := detail.(*errdetails.ErrorInfo); ok {
			return info
		}
	}
	return nil
}
