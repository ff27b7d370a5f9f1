package reports

import (
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
)

// Machine is what a provider returned about an instance's machine.
type Machine struct {
	Group     autoscaling.UID
	Instance  autoscaling.InstanceID
	MachineID string
	Addresses []string
	Published *autoscaling.Published // nil: it is reached at its own address
	// Check is the result of the platform's own check, and CheckMessage why that fails.
	Check        autoscaling.MachineCheck
	CheckMessage note.Note
	// Type is the instance type, if the provider says it.
	Type string
	// CreateTime is the provider's; 0: it did not say.
	CreateTime autoscaling.Time
	// MinUptime is how long the machine has to run before its instance may enter service,
	// unless the group says otherwise.
	MinUptime time.Duration
	// Adopted says that the machine was found by a listing and is not the result of our
	// call.
	Adopted bool
	// ImageDigest and ImageGone are as in autoscaling.InstanceSpec.
	ImageDigest string
	ImageGone   bool
	// ImageID identifies the image on the machine's host.
	ImageID string
	// Killed says that a stop had to kill the machine.
	Killed bool
}

// isAt reports whether the instance is at the step of the state.
func isAt(i *autoscaling.Instance, s autoscaling.InstanceState, step autoscaling.Step) bool {
	return i.State == s && i.Step == step
}
