package main

import (
	"fmt"
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess/replace"
	"github.com/asctl/as/internal/core/control/controltest"
	"github.com/asctl/as/internal/core/lifecycle"
	"github.com/asctl/as/internal/core/reports"
	"github.com/asctl/as/internal/fsm"
)

// runHookJob counts the job as started, in the form GROUP:PROGRAM[=KEY]. It fails if its arguments name other images than
// that of its version.
func (w *composeWorld) runHookJob(tx *fsm.Tx, g *autoscaling.Group, j *autoscaling.Instance) {
	switch {
	case j.Job.Result != "":
		controltest.Answer(tx, w.Operations(), j)
		return
	case j.Step == autoscaling.StepCreate:
		lifecycle.BindJob(tx, g.UID, j.ID, replace.InstanceForJob(tx.Reader, j, tx.Now()), string(j.ID))
		return
	case j.State != autoscaling.InService:
		reports.RecordMachineRunning(tx, reports.Machine{Group: g.UID, Instance: j.ID})
		return
	}
	spec := j.Job.Spec
	text := fmt.Sprintf("%s:%s", g.ID, spec.Command[0])
	if s := tx.Secret(g.Namespace, spec.SecretEnv["KEY"]); s != nil {
		value, _ := w.keys.Open(autoscaling.SecretResource(s.Namespace, s.ID), s.KeyID, s.Sealed)
		text += "=" + value
	}
	w.started = append(w.started, text)
	image := tx.ConfigurationVersion(j.Configuration, j.Version).Template.Image
	if images := spec.Command[1:]; len(images) > 0 && !slices.Contains(images, image) {
		lifecycle.ExitJob(tx, g.UID, j.ID, 127, "exit code 127: no such script")
		return
	}
	lifecycle.ExitJob(tx, g.UID, j.ID, 0, "")
}
