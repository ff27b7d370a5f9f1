package hetzner

import (
	"errors"
	"strings"
	"time"

	"github.com/hetznercloud/hcloud-go/v2/hcloud"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/compute/cloud"
)

// classes are by error code. Only translateChange knows that not_found means the server.
var classes = map[hcloud.ErrorCode]providers.Class{
	"resource_unavailable": providers.OutOfCapacity, "placement_error": providers.OutOfCapacity,
	"no_subnet_available": providers.OutOfCapacity, "invalid_server_type": providers.OutOfCapacity,
	"maintenance": providers.OutOfCapacity, "resource_limit_exceeded": providers.QuotaExceeded,
	"locked": providers.Throttled, "conflict": providers.Throttled,
	"uniqueness_error": providers.Conflict, "not_found": providers.InvalidConfiguration,
}

// unsupportedType is all that tells a type that is withdrawn or sold out from other invalid input.
const unsupportedType = "unsupported location for server type"

func translate(err error) error {
	if classified, ok := errors.AsType[*providers.Error](err); ok {
		return classified
	}
	refusal, ok := errors.AsType[hcloud.Error](err)
	if !ok {
		return err
	}
	details, _ := refusal.Details.(hcloud.ErrorDetailsInvalidInput)
	for _, field := range details.Fields {
		refusal.Message += ": " + strings.Join(field.Messages, ", ")
	}
	class := classes[refusal.Code]
	if strings.Contains(refusal.Message, unsupportedType) {
		class = providers.OutOfCapacity
	}
	if class == "" {
		return cloud.StatusError(refusal.Response().StatusCode, refusal.Message)
	}
	classified := providers.Errorf(class, "%s (%s)", refusal.Message, refusal.Code)
	classified.RetryAfter = 3 * time.Second // locks are brief; only Throttled has a pause
	return classified
}

func translateChange(_ any, _ *hcloud.Response, err error) error {
	if hcloud.IsError(err, hcloud.ErrorCodeNotFound) {
		return providers.Errorf(providers.NotFound, "%w", err)
	}
	return translate(err)
}
