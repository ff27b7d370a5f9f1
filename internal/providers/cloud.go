package providers

import (
	"context"
	"errors"

	"github.com/asctl/as/internal/autoscaling"
)

// Vendor is implemented by compute providers whose machines cost money.
type Vendor interface {
	// Catalog may ask the platform, so callers keep the result.
	Catalog(ctx context.Context) (autoscaling.Catalog, error)
}

// ErrLeftAlone is the cause of the Conflict with which an ExtraRemover refuses to remove a machine that no longer has
// the instance's tag.
var ErrLeftAlone = errors.New("is left alone")

// ExtraRemover is implemented by compute providers that store no epochs and no removed instances. A late or repeated
// Ensure may then create a second machine for an instance, or one for an instance that has ended. A late Adopt may tag a
// machine for such an instance. If a machine was adopted and not entrusted, Stop does nothing, and Remove releases it.
type ExtraRemover interface {
	// RemoveExtra is Remove for the machine with that id alone.
	RemoveExtra(ctx context.Context, fence Fence, machineID string) error
}
