package storage

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/versions"
	"github.com/asctl/as/internal/fsm"
)

// RunsJobsBeside reports whether an exclusive group runs jobs beside its instance: it has AllowJobs, and no version in
// use has a volume.
func RunsJobsBeside(r fsm.Reader, g *autoscaling.Group) bool {
	if !g.Exclusive || !g.AllowJobs || len(g.SharedVolumes) > 0 {
		return false
	}
	for _, v := range VersionsInUse(r, g) {
		if v != nil && len(autoscaling.Volumes(v.Template.ProviderConfig))+len(VolumeHomes(r, g, v)) > 0 {
			return false
		}
	}
	for i := range r.Instances(g.UID) {
		if assess.IsStaying(i) && NeedsSurvey(r, g, i) {
			return false
		}
	}
	return true
}

// RunsBeside reports whether i, which may be nil, is such a job. The preDeploy job of a new version keeps its gap.
func RunsBeside(r fsm.Reader, g *autoscaling.Group, i *autoscaling.Instance) bool {
	switch {
	case i == nil || !i.ID.IsJob():
		return false
	case i.Job.PreDeploy:
		return RedoesPreDeployBeside(r, g)
	}
	return RunsJobsBeside(r, g)
}

// JobBeforeGap returns a job that began beside the instance as an obstacle, if a successor would have to wait for it.
func JobBeforeGap(r fsm.Reader, g *autoscaling.Group) *assess.Obstacle {
	if !g.Exclusive {
		return nil
	}
	for j := range r.Jobs(g.UID) {
		if j.MachineRunning && j.JobIsUnderWay() && !j.RunsInInstance() && !RunsBeside(r, g, j) {
			return &assess.Obstacle{Kind: assess.ByPredecessor, Why: note.ExclusiveWaits(j.ID)}
		}
	}
	return nil
}

// MayJoin reports whether next can start although its exclusive group has other. next is nil if it has no record yet.
// Machines still start one at a time, since each may turn out to have a volume that its image declares.
func MayJoin(r fsm.Reader, g *autoscaling.Group, next, other *autoscaling.Instance) bool {
	isUnplacedJob := other.ID.IsJob() && other.State == autoscaling.Initial
	isStarting := other.State.Launching() && !other.MachineRunning && !isUnplacedJob
	if isStarting {
		return false
	}
	return RunsBeside(r, g, next) || RunsBeside(r, g, other)
}

// RedoesPreDeployBeside reports whether that job runs beside the instance of an exclusive group.
func RedoesPreDeployBeside(r fsm.Reader, g *autoscaling.Group) bool {
	return versions.OnlyRedoesPreDeploy(g) && RunsJobsBeside(r, g)
}

// StopsToRedoPreDeploy reports whether an exclusive group removes its instance for that job, as in any deploy.
func StopsToRedoPreDeploy(r fsm.Reader, g *autoscaling.Group) bool {
	return g.Exclusive && versions.RedoesPreDeploy(g) && !RedoesPreDeployBeside(r, g)
}
