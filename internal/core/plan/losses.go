package plan

import (
	"cmp"
	"errors"
	"slices"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/providers"
)

// massLossTimeout is how long most machines of a host have to be missing, if nobody can be asked about them.
const massLossTimeout = time.Minute

// ErrReclaimed is the cause of a failed Stop whose machine had vanished before.
var ErrReclaimed = errors.New("the machine has vanished")

// Suspect is an instance whose machine would count as lost if listings could be trusted.
type Suspect struct {
	Instance   *autoscaling.Instance
	MissingFor time.Duration
}

// Suspects returns those of the last comparison, the one that has been missing longest first.
func (v *Inventory) Suspects() []Suspect {
	slices.SortStableFunc(v.suspects, func(a, b Suspect) int { return cmp.Compare(b.MissingFor, a.MissingFor) })
	return v.suspects
}

// Confirm returns the fact that follows from asking for a suspect's machine by id. It returns nil if the machine
// exists, or the call has failed. The machine then has to go missing anew, so that other suspects get their turn.
func (v *Inventory) Confirm(s Suspect, m providers.Machine, err error) Fact {
	i := s.Instance
	delete(v.Missing, i.ID)
	startIsForgotten := m.State == providers.MachineCreated && hasRun(v.state.Reader, i)
	mayBeDone := m.PoweredOff && isSingleUse(v.state.Reader, i)
	switch {
	case err != nil && providers.ClassOf(err) != providers.NotFound:
		return nil
	case err != nil, instanceOf(&m) != i.ID, startIsForgotten && m.Message == "" && !mayBeDone:
		return gone(i, true, "")
	case ended(i, &m), startIsForgotten:
		return exited(i, m.Clean())
	}
	return nil
}

// ConfirmByTime returns the losses of the suspects for a platform that cannot be asked. If a host lacks several
// machines, and over half of them, its listing is more likely wrong, so that has to last.
func (v *Inventory) ConfirmByTime() (facts []Fact) {
	missing := map[string]int{}
	for id := range v.Missing {
		missing[v.state.FindInstance(id).Host]++
	}
	for _, s := range v.suspects {
		host, listed := s.Instance.Host, v.Len()
		if h := v.hosts[host]; h != nil {
			listed = len(h.machines)
		}
		isMassLoss := missing[host] >= 2 && missing[host] > listed
		if !isMassLoss || s.MissingFor >= massLossTimeout {
			facts = append(facts, gone(s.Instance, true, ""))
		}
	}
	return facts
}
