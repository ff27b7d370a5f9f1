package control

import (
	"cmp"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/lifecycle"
	"github.com/asctl/as/internal/fsm"
)

// checkInInstanceAllowed returns an error if the job is to run in an instance, and those of the group run none.
func (o Operations) checkInInstanceAllowed(r fsm.Reader, g *autoscaling.Group, spec *autoscaling.JobSpec) error {
	if !spec.InInstance {
		return nil
	}
	if err := checkNoHostGroup(g, "jobs", "run them in a group on its hosts"); err != nil {
		return err
	}
	if v, _ := assess.NamedVersion(r, g); v != nil && !o.Platform.RunsJobsInInstances(v.Template.Provider) {
		return autoscaling.Refusal(autoscaling.WrongState, note.InInstanceUnsupported(v.Template.Provider))
	}
	return nil
}

// startJobInInstance launches nothing, so neither the quota nor a barrier applies.
func (o Operations) startJobInInstance(
	tx *fsm.Tx, g *autoscaling.Group, job autoscaling.Job,
) (autoscaling.InstanceID, error) {
	if err := cmp.Or(o.checkInInstanceAllowed(tx.Reader, g, &job.Spec), checkJobLimit(tx.Reader, g)); err != nil {
		return "", err
	}
	v, problem := assess.NamedVersion(tx.Reader, g)
	switch {
	case problem != nil:
		return "", problem
	case g.State == autoscaling.GroupPaused:
		return "", autoscaling.Refusal(autoscaling.WrongState, note.GroupPaused(g.ID))
	case g.Desired == 0 && tx.Counts(g.UID).Serving == 0:
		return "", autoscaling.Refusal(autoscaling.WrongState, note.JobLacksInstance(g.ID))
	}
	return lifecycle.StartJobInInstance(tx, g, v, job), nil
}
