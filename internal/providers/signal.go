package providers

import "context"

// Signaller is implemented by compute providers that can do the two halves of Stop in separate calls, so that a machine
// can take days to end its task. Both calls succeed for a machine that is stopped or missing.
type Signaller interface {
	// Signal asks the machine to end, and returns without waiting. The machine gets the signal at most once, however often
	// Signal is called, and by whichever node: many workers abandon their task at a second one. A machine with an init
	// system may be asked again, since that signals its services only once.
	Signal(ctx context.Context, fence Fence, host, instance string) error
	// Kill ends the machine without a further signal, and returns when it no longer runs. killed is false if it had ended.
	Kill(ctx context.Context, fence Fence, host, instance string) (killed bool, err error)
}
