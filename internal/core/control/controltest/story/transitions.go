package story

import (
	"github.com/asctl/as/internal/autoscaling"
)

// Transition is a change of an instance's state.
type Transition struct{ From, To autoscaling.InstanceState }

func (t Transition) String() string { return t.From.String() + "→" + t.To.String() }

// Transitions returns the transitions in the event log, and adds the finished steps to
// steps.
func (s *Story) Transitions(steps map[string]bool) map[Transition]bool {
	at, gone := map[autoscaling.InstanceID]autoscaling.InstanceState{}, map[Transition]bool{}
	for e := range s.View().Events(0) {
		switch e.Type {
		case autoscaling.EventInstanceState:
			if from := at[e.Instance]; from != 0 {
				gone[Transition{from, e.State}] = true
			}
			at[e.Instance] = e.State
		case autoscaling.EventInstanceStep:
			steps[e.State.String()+"/"+e.Step.String()] = true
		}
	}
	return gone
}
