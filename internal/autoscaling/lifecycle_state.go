package autoscaling

import (
	"fmt"
	"slices"
)

// InstanceState is a state of the lifecycle, in order of life.
//
//	INITIAL ─► PENDING ─► PENDING_WAIT ─► PENDING_PROCEED ─► IN_SERVICE ─► TERMINATING ─► TERMINATING_WAIT ─► TERMINATING_PROCEED ─► TERMINATED
//	                                            ▲                │ ▲
//	                                            │                ▼ │
//	                                         STANDBY ◄─ ENTERING_STANDBY          IN_SERVICE, STANDBY ─► DETACHING ─► DETACHED
//
//	PENDING_PROCEED, IN_SERVICE ─► PARKING ─► WARMED ─► PENDING
//
// Lifecycle has all transitions, including those after failures and requests.
type InstanceState uint8

const (
	Initial            InstanceState = iota + 1 // recorded, not begun
	Pending                                     // create, access lists, start
	PendingWait                                 // held by launch hooks
	PendingProceed                              // load balancers, then health
	InService                                   // serves traffic
	EnteringStandby                             // draining before STANDBY
	Standby                                     // managed, takes no traffic
	Detaching                                   // leaving, the machine lives on
	Detached                                    // final: the machine lives on
	Terminating                                 // draining before the machine is deleted
	TerminatingWait                             // held by terminate hooks
	TerminatingProceed                          // stop, access lists, delete
	Terminated                                  // final
	Warmed                                      // at rest in the warm pool
	Parking                                     // before WARMED; it comes last because the numbers are stored
)

// StateCount is one more than the highest state: the length of an array that is
// indexed by state.
const StateCount = int(Parking) + 1

var stateNames = [StateCount]string{
	"STATE_UNSPECIFIED", "INITIAL", "PENDING", "PENDING_WAIT", "PENDING_PROCEED", "IN_SERVICE",
	"ENTERING_STANDBY", "STANDBY", "DETACHING", "DETACHED", "TERMINATING", "TERMINATING_WAIT",
	"TERMINATING_PROCEED", "TERMINATED", "WARMED", "PARKING",
}

func (s InstanceState) String() string {
	if int(s) < len(stateNames) {
		return stateNames[s]
	}
	return fmt.Sprintf("InstanceState(%d)", uint8(s))
}

// CanBecome reports whether the lifecycle allows the transition.
func (s InstanceState) CanBecome(next InstanceState) bool { return lifecycle.allows(s, next) }

// CanPassTo reports whether an instance can get to the state at once: by a transition, or by
// several through states in which it has nothing to do.
func (s InstanceState) CanPassTo(next InstanceState) bool { return lifecycle.reaches(s, next) }

// Row returns the state's row of the lifecycle, or nil if the state does not exist.
func (s InstanceState) Row() *Row {
	if s == 0 || int(s) >= StateCount {
		return nil
	}
	return &Lifecycle[s-1]
}

// Steps returns the state's sub-steps, in order.
func (s InstanceState) Steps() []Step {
	if r := s.Row(); r != nil {
		return r.Steps
	}
	return nil
}

// CanBeAt reports whether an instance in the state can be at the step. In a state
// without steps that is StepNone.
func (s InstanceState) CanBeAt(step Step) bool {
	steps := s.Steps()
	return slices.Contains(steps, step) || step == StepNone && len(steps) == 0
}

// Final reports whether the state is never left.
func (s InstanceState) Final() bool { return lifecycle.of(s).final }

// Resting reports whether the state has neither a deadline nor a next step.
func (s InstanceState) Resting() bool { return lifecycle.of(s).is.Resting == yes }

// Counted reports whether instances in the state count towards desired, unless they belong to the warm
// pool; see Instance.Counted.
func (s InstanceState) Counted() bool { return lifecycle.of(s).is.Counted == yes }

// Launching reports whether the state is on the way to IN_SERVICE.
func (s InstanceState) Launching() bool { return lifecycle.of(s).is.Launching == yes }

// LeavingForGood reports whether the state is on the way to TERMINATED.
func (s InstanceState) LeavingForGood() bool { return lifecycle.of(s).is.LeavingForGood == yes }

// Staying reports whether an instance in the state has neither left nor begun to leave.
func (s InstanceState) Staying() bool { return !s.Final() && !s.LeavingForGood() && s != Detaching }
