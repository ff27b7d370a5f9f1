package aws

import (
	"bytes"
	"cmp"
	"net/http"
	"strings"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/rpc/dialects"
)

// errorCodes has the code of each reason. Others are ValidationError.
var errorCodes = map[autoscaling.Reason]string{
	autoscaling.AlreadyExists:       "AlreadyExists",
	autoscaling.Cooldown:            "ScalingActivityInProgress",
	autoscaling.ActivityRunning:     "ScalingActivityInProgress",
	autoscaling.InUse:               "ResourceInUse",
	autoscaling.Protected:           "ResourceInUse",
	autoscaling.LimitExceeded:       "LimitExceeded",
	autoscaling.NoLeader:            "ServiceUnavailable",
	autoscaling.EtagMismatch:        "ServiceUnavailable",
	autoscaling.OutcomeUnknown:      "InternalFailure",
	autoscaling.Unauthenticated:     "InvalidClientTokenId",
	autoscaling.PermissionDenied:    "AccessDenied",
	autoscaling.IdempotencyMismatch: "IdempotentParameterMismatch",
	dialects.Internal:               "InternalFailure",
	dialects.Throttled:              "Throttling",
	dialects.WrongSignature:         "SignatureDoesNotMatch",
	dialects.Expired:                "RequestExpired",
	dialects.Unsupported:            "UnsupportedOperation",
	dialects.WrongPageToken:         "InvalidNextToken",
}

// ec2Codes has the codes that EC2 words differently.
var ec2Codes = map[string]string{"ValidationError": "InvalidParameterValue", "ResourceInUse": "DependencyViolation"}

type fault struct{ Type, Code, Message string }

func fail(c *call, e *dialects.Error) dialects.Response {
	f := fault{Type: "Sender", Code: cmp.Or(e.Code, errorCodes[e.Reason], "ValidationError"), Message: e.Message}
	if e.Status() >= http.StatusInternalServerError {
		f.Type = "Receiver"
	}
	if e.Reason == autoscaling.NotFound && !strings.Contains(f.Message, "not found") { // clients match these words
		f.Message = "not found: " + f.Message
	}
	if protocolOf(c.Request) != formProtocol {
		c.Header.Set("X-Amzn-Query-Error", f.Code+";"+f.Type)
		return structured(c, e.Status(), struct {
			Code    string `out:"__type"`
			Message string `out:"message"`
		}{f.Code, f.Message})
	}
	var b bytes.Buffer
	if scope := scopeOf(c); scope != nil && scope[3] == "ec2" {
		b.WriteString("<Response><Errors><Error>")
		dialects.Style{}.WriteXML(&b, fault{Code: cmp.Or(ec2Codes[f.Code], f.Code), Message: f.Message})
		b.WriteString("</Error></Errors><RequestID>" + c.RequestID + "</RequestID></Response>")
	} else {
		b.WriteString("<ErrorResponse><Error>")
		dialects.Style{}.WriteXML(&b, f)
		b.WriteString("</Error><RequestId>" + c.RequestID + "</RequestId></ErrorResponse>")
	}
	return xmlResponse(c, e.Status(), &b)
}
