package changeset

import (
	"github.com/asctl/as/cmd/asctl/resource"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// earlierChanges sums up what the earlier steps of an apply will change. The server's dry run of a step sees none of that, so it
// may refuse a step that will succeed in its turn.
type earlierChanges struct {
	// steps are by name.
	steps map[string]*Step
	// changesIn and prunesIn have the full names of the groups in which something is changed, and pruned.
	changesIn, prunesIn map[string]bool
	// changesProvider reports that a configuration may get another provider.
	changesProvider bool
}

func newEarlierChanges() *earlierChanges {
	return &earlierChanges{steps: map[string]*Step{}, changesIn: map[string]bool{}, prunesIn: map[string]bool{}}
}

// add records a step after its dry run. A step without a document prunes its resource.
func (e *earlierChanges) add(s *Step) {
	group, _ := resource.SplitName(s.Name)
	e.steps[s.Name] = s
	e.changesIn[group] = true
	if s.Document == nil {
		e.prunesIn[group] = true
	}
	was, isConfiguration := s.Current.(*pb.Configuration)
	now, _ := s.checked.(*pb.Configuration)
	if isConfiguration && was.GetProvider() != now.GetProvider() {
		e.changesProvider = true
	}
}
