package providers

import "context"

// Finder is implemented by compute providers whose listings may omit machines that exist.
type Finder interface {
	// FindMachine asks the platform for one machine by its id, without a listing. It returns NotFound if the machine
	// is gone, and errors.ErrUnsupported if the platform cannot be asked.
	FindMachine(ctx context.Context, host, machineID string) (Machine, error)
}
