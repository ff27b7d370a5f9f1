package admission

import (
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/storage"
	"github.com/asctl/as/internal/fsm"
)

// FindJobPlace returns where an INITIAL job can run, with a warning if that host lacks memory. Without a place, why is
// the reason for which it has to wait.
func FindJobPlace(r fsm.Reader, j *autoscaling.Instance, now autoscaling.Time) (place *autoscaling.Placement, why note.Note) {
	s := StartOfJob(r, j, now)
	g, v := *s.g, s.v
	predecessor := DescribePredecessor(r, r.Group(j.Group), j.ID)
	isBeside := storage.RunsBeside(r, r.Group(j.Group), j)
	yieldsToInstance := isBeside && !j.Job.PreDeploy && r.Counts(g.UID).Counted < g.Desired
	isForOtherGroup := j.Job.Hook != nil && j.Job.Hook.Group != g.UID
	switch {
	case predecessor != "":
		return nil, predecessor
	case isForOtherGroup && g.NeedsPreDeploy(v.Digest):
		return nil, note.PreDeployLacking(assess.RefOf(r, v).String(), g.PreDeploys.Failure)
	case !jobFitsQuota(r, &g, lenderOf(r, j)), yieldsToInstance && RoomInQuota(r, &g) == 1:
		return nil, DescribeInstanceQuota(r, &g)
	case r.ProviderStore(j.Provider) == nil && len(slices.Collect(r.Hosts(j.Provider))) == 0:
		return nil, note.ProviderDown() // its hosts are not known yet
	}
	p := LaunchPlacements(r, &g, v, now)
	p.Hosts = s.Hosts()
	zone, _, ok := p.Find(p.Zones, autoscaling.MaxSize)
	if !ok {
		return nil, s.Obstacle().Note()
	}
	missing := p.Hosts.MissingMiB(zone)
	host, _ := p.Hosts.Take(zone)
	if missing > 0 {
		why = note.StartsAnyway(host, missing)
	}
	return &autoscaling.Placement{Zone: zone, Host: host}, why
}

// StartOfJob returns the launch of an INITIAL job.
func StartOfJob(r fsm.Reader, j *autoscaling.Instance, now autoscaling.Time) Start {
	return JobStart(r, *r.Group(j.Group), r.ConfigurationVersion(j.Configuration, j.Version), j, now)
}
