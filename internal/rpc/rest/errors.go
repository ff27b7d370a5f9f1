package rest

import (
	"context"
	"math"
	"net/http"
	"regexp"
	"strconv"
	"strings"

	"github.com/grpc-ecosystem/grpc-gateway/v2/runtime"
	"google.golang.org/genproto/googleapis/rpc/errdetails"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/encoding/protojson"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/rpc"
)

// callError writes the error of a call, or one of the gateway's own: a body or
// parameter that cannot be read.
func (h *handler) callError(
	_ context.Context, _ *runtime.ServeMux, _ runtime.Marshaler, w http.ResponseWriter, _ *http.Request, err error,
) {
	st := status.Convert(err)
	if st.Code() == codes.InvalidArgument && len(st.Details()) == 0 { // the gateway's; its message may not be text
		st = rpc.RefusalStatus(unreadable(st.Message()))
	}
	h.writeError(w, runtime.HTTPStatusFromCode(st.Code()), st)
}

// The gateway's errors about a parameter, a field of the body, and a path in it.
var (
	badParameter = regexp.MustCompile(`^parsing field "([\w.]+)": .*(?:parsing|invalid syntax) (time )?("[^"]*")`)
	badField     = regexp.MustCompile(`^\(line \d+:\d+\): (invalid value) for \w+ field (\w+)(: .*)$`)
	badPath      = regexp.MustCompile(`^([\w.]+\[\d+\][\w.]*): (.*)$`)
)

// unreadable returns the gateway's error with the field that it is about, if it names one.
func unreadable(message string) *autoscaling.Error {
	if m := badParameter.FindStringSubmatch(message); m != nil {
		expected := ""
		if m[2] != "" {
			expected = ": expected a time such as 2026-01-31T08:00:00Z"
		}
		return autoscaling.FieldErrorf(m[1], "%s cannot be read%s", m[3], expected)
	}
	if m := badField.FindStringSubmatch(message); m != nil {
		return autoscaling.FieldErrorf(m[2], "%s%s", m[1], m[3])
	}
	if m := badPath.FindStringSubmatch(message); m != nil {
		return autoscaling.FieldErrorf(m[1], "%s", m[2])
	}
	return autoscaling.Errorf(autoscaling.InvalidArgument, "%s", message)
}

// routingError writes the error of a request that no method is for.
func (h *handler) routingError(
	_ context.Context, gateway *runtime.ServeMux, _ runtime.Marshaler, w http.ResponseWriter, r *http.Request, code int,
) {
	if probeOf(r) != nil {
		return
	}
	methods := ""
	if code == http.StatusMethodNotAllowed {
		if methods = allowed(gateway, w, r); methods == "" {
			code = http.StatusNotFound
		}
	}
	switch code {
	case http.StatusMethodNotAllowed:
		w.Header().Set("Allow", methods)
		message := "the path " + r.URL.Path + " does not support " + r.Method
		h.writeError(w, code, rpc.ReasonStatus(codes.Unimplemented, autoscaling.InvalidArgument, message))
	case http.StatusNotFound:
		h.refuse(w, code, autoscaling.NotFound, "the path %s does not exist", r.URL.Path)
	default:
		h.refuse(w, http.StatusBadRequest, autoscaling.InvalidArgument, "%s", strings.ToLower(http.StatusText(code)))
	}
}

// refuse writes a refusal with an HTTP status of its own.
func (h *handler) refuse(w http.ResponseWriter, code int, reason autoscaling.Reason, format string, args ...any) {
	h.writeError(w, code, rpc.RefusalStatus(autoscaling.Errorf(reason, format, args...)))
}

// writeError writes google.rpc.Status as JSON.
func (h *handler) writeError(w http.ResponseWriter, code int, st *status.Status) {
	data, err := protojson.Marshal(st.Proto())
	if err != nil {
		h.logger.Error("encode an error", "error", err)
		code, data = http.StatusInternalServerError, []byte(`{"code":13,"message":"internal error"}`)
	}
	for _, detail := range st.Details() {
		if retry, ok := detail.(*errdetails.RetryInfo); ok {
			seconds := math.Ceil(retry.GetRetryDelay().AsDuration().Seconds())
			w.Header().Set("Retry-After", strconv.Itoa(int(seconds)))
		}
	}
	if code == http.StatusUnauthorized {
		w.Header().Set("WWW-Authenticate", `Bearer realm="as"`)
	}
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(code)
	_, _ = w.Write(append(data, '\n')) // fails only when the caller went away
}
