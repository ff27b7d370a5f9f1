package huawei

import (
	"cmp"
	"net/http"
	"strings"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/rpc/dialects"
)

// errorCodes has the code of each reason. Others are AS.0022.
var errorCodes = map[autoscaling.Reason]string{
	autoscaling.NotFound:         "AS.0007",
	autoscaling.OutOfRange:       "AS.2005",
	autoscaling.NoChange:         "AS.3040",
	autoscaling.Cooldown:         "AS.0026",
	autoscaling.ActivityRunning:  "AS.0034",
	autoscaling.InUse:            "AS.1006",
	autoscaling.Protected:        "AS.2021",
	autoscaling.GroupIsPaused:    "AS.2033",
	autoscaling.GroupIsDeleting:  "AS.2033",
	autoscaling.ProcessSuspended: "AS.2033",
	autoscaling.LimitExceeded:    "AS.2023",
	autoscaling.NoLeader:         "AS.0001",
	autoscaling.EtagMismatch:     "AS.0001",
	autoscaling.OutcomeUnknown:   "AS.0001",
	autoscaling.Unauthenticated:  "AS.0006",
	autoscaling.PermissionDenied: "AS.0011",
	dialects.Internal:            "AS.0001",
	dialects.Throttled:           "AS.2023",
	dialects.WrongSignature:      "AS.0006",
	dialects.Expired:             "AS.0006",
	dialects.Unsupported:         "AS.0007",
}

// notFoundCodes has the collections whose missing resources have a code of their own.
var notFoundCodes = map[string]string{"groups": "AS.2007", "configurations": "AS.1004", "instances": "AS.4006"}

// statuses has the statuses that differ from those of other clouds.
var statuses = map[autoscaling.Reason]int{
	autoscaling.NotFound:        http.StatusNotFound,
	autoscaling.Unauthenticated: http.StatusUnauthorized,
	dialects.Unsupported:        http.StatusNotFound,
	dialects.WrongSignature:     http.StatusUnauthorized,
	dialects.Expired:            http.StatusUnauthorized,
	dialects.Throttled:          http.StatusTooManyRequests,
}

type fault struct{ Code, Message string }

func fail(c *call, e *dialects.Error) dialects.Response {
	f := fault{Code: cmp.Or(errorCodes[e.Reason], "AS.0022"), Message: e.Message}
	if parts := strings.Split(e.Resource, "/"); e.Reason == autoscaling.NotFound && len(parts) > 1 {
		f.Code = cmp.Or(notFoundCodes[parts[len(parts)-2]], f.Code)
	}
	return respond(c, cmp.Or(statuses[e.Reason], e.Status()), struct{ Error fault }{f})
}
