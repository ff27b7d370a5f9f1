package autoscaling

import "fmt"

// Step is the current sub-step of a state. The scheduler derives its effects from
// it.
type Step uint8

const (
	StepNone     Step = iota
	StepCreate        // PENDING: create the machine
	StepAllow         // PENDING: add its address to the access lists
	StepStart         // PENDING: start it and wait until it runs
	StepRegister      // PENDING_PROCEED: register with the load balancers
	StepCheck         // PENDING_PROCEED: wait until the health checks pass
	StepDrain         // TERMINATING and others: stop new traffic, drain, deregister
	StepStop          // TERMINATING_PROCEED: stop the machine
	StepRevoke        // TERMINATING_PROCEED: remove its address from the access lists
	StepDelete        // TERMINATING_PROCEED: delete the machine
	StepHooks         // *_WAIT, DETACHING with run_hooks, and PENDING before a backup: held by hooks
	StepRelease       // DETACHING and TERMINATING_PROCEED: remove the cluster's tag from a machine that lives on
	StepPark          // PARKING, and PENDING for a backup: park the machine
	StepBackup        // PENDING: stay stopped while a backup reads the volumes
)

var stepNames = [...]string{
	"", "CREATE", "ALLOW", "START", "REGISTER", "CHECK", "DRAIN", "STOP", "REVOKE", "DELETE", "HOOKS", "RELEASE", "PARK",
	"BACKUP",
}

func (s Step) String() string {
	if int(s) < len(stepNames) {
		return stepNames[s]
	}
	return fmt.Sprintf("Step(%d)", uint8(s))
}
