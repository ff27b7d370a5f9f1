package changeset

import (
	"github.com/asctl/as/cmd/asctl/resource"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// earlierChanges sums up the changes that precede a step, and that its dry run does not see.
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

// add follows the step's dry run.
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
