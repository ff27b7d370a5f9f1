package providers

import (
	"context"
	"errors"
)

// HostJoiner is implemented by compute providers whose hosts can be the machines of a host group.
type HostJoiner interface {
	// HostUserData returns the configuration's own user data together with what makes the machine a host.
	HostUserData(ctx context.Context, instance, own string) (string, error)
	// JoinHost completes h.Added, which has the address. It changes nothing there, and fails, unless the machine proves
	// to be that of the instance h.ID.
	JoinHost(ctx context.Context, h *Host) (store string, err error)
}

// ErrBootFailed says that a machine will never join.
var ErrBootFailed = errors.New("cloud-init has failed")
