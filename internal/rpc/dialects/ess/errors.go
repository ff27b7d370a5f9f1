package ess

import (
	"cmp"
	"net/http"
	"strings"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/rpc/dialects"
)

// errorCodes has the code of each reason that determines one.
var errorCodes = map[autoscaling.Reason]string{
	autoscaling.NoChange:            "IncorrectCapacity.NoChange",
	autoscaling.Cooldown:            "ScalingActivityInProgress",
	autoscaling.ActivityRunning:     "ScalingActivityInProgress",
	autoscaling.InUse:               "InvalidOperation.Conflict",
	autoscaling.Protected:           "InvalidOperation.Conflict",
	autoscaling.GroupIsPaused:       "IncorrectScalingGroupStatus",
	autoscaling.GroupIsDeleting:     "IncorrectScalingGroupStatus",
	autoscaling.ProcessSuspended:    "IncorrectScalingGroupStatus",
	autoscaling.LimitExceeded:       "QuotaExceeded",
	autoscaling.NoLeader:            "ServiceUnavailable",
	autoscaling.EtagMismatch:        "ServiceUnavailable",
	autoscaling.OutcomeUnknown:      "InternalError",
	autoscaling.Unauthenticated:     "InvalidAccessKeyId.NotFound",
	autoscaling.PermissionDenied:    "Forbidden",
	autoscaling.IdempotencyMismatch: "IdempotentParameterMismatch",
	dialects.Internal:               "InternalError",
	dialects.Throttled:              "Throttling",
	dialects.WrongSignature:         "SignatureDoesNotMatch",
	dialects.Expired:                "InvalidTimeStamp.Expired",
	dialects.Unsupported:            "UnsupportedOperation",
	dialects.WrongPageToken:         "InvalidNextToken",
}

func fail(c *call, e *dialects.Error) dialects.Response {
	status, code := e.Status(), errorCodes[e.Reason]
	switch e.Reason {
	case autoscaling.NotFound:
		status, code = http.StatusNotFound, "Invalid"+cmp.Or(kindIn(e.Resource).word, "Resource")+"Id.NotFound"
	case autoscaling.OutOfRange:
		code = "IncorrectCapacity.MaxSize"
		if strings.Contains(e.Message, "below min_size") { // the native error names the bound nowhere else
			code = "IncorrectCapacity.MinSize"
		}
	}
	return respond(c, status, dialects.Members{
		"HostId": c.Request.Host, "Code": cmp.Or(e.Code, code, "InvalidParameter"), "Message": e.Message,
	})
}

// withCode gives an error of one reason a certain code.
func withCode(err error, reason autoscaling.Reason, code string) error {
	if dialects.Is(err, reason) {
		return dialects.AsError(err).WithCode(code)
	}
	return err
}
