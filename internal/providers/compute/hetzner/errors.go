package hetzner

import (
	"errors"
	"strings"
	"time"

	"github.com/hetznercloud/hcloud-go/v2/hcloud"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/compute/cloud"
)

const lockedPause = 3 * time.Second

var classes = map[hcloud.ErrorCode]providers.Class{
	hcloud.ErrorCodeResourceUnavailable:   providers.OutOfCapacity,
	hcloud.ErrorCodePlacementError:        providers.OutOfCapacity,
	hcloud.ErrorCodeMaintenance:           providers.OutOfCapacity,
	hcloud.ErrorCodeNoSubnetAvailable:     providers.OutOfCapacity,
	hcloud.ErrorCodeInvalidServerType:     providers.OutOfCapacity,
	hcloud.ErrorCodeResourceLimitExceeded: providers.QuotaExceeded,
	hcloud.ErrorCodeUniquenessError:       providers.Conflict,
	hcloud.ErrorCodeLocked:                providers.Throttled,
	hcloud.ErrorCodeConflict:              providers.Throttled,
	hcloud.ErrorCodeNotFound:              providers.InvalidConfiguration, // but see translateChange
}

func translate(err error) error {
	if classified, ok := errors.AsType[*providers.Error](err); ok {
		return classified
	}
	refusal, ok := errors.AsType[hcloud.Error](err)
	if !ok {
		return err
	}
	words := []string{refusal.Message}
	details, _ := refusal.Details.(hcloud.ErrorDetailsInvalidInput)
	for _, field := range details.Fields {
		words = append(words, field.Messages...)
	}
	if classes[refusal.Code] == "" {
		return cloud.StatusError(refusal.Response().StatusCode, strings.Join(words, ": "))
	}
	classified := providers.Errorf(classes[refusal.Code], "%s (%s)", refusal.Message, refusal.Code)
	if classified.Class == providers.Throttled {
		classified.RetryAfter = lockedPause
	}
	return classified
}

// translateChange takes the results of a request that changes a server.
func translateChange(_, _ any, err error) error {
	if hcloud.IsError(err, hcloud.ErrorCodeNotFound) {
		return providers.Errorf(providers.NotFound, "%w", err)
	}
	return translate(err)
}
