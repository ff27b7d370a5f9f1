package plan

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess/versions"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
)

// deploy tells the instances of a running refresh apart, so that the built-in balancer can count the traffic of each
// version and keep visitors with theirs. The zero value is that of a group without a running refresh.
type deploy struct {
	r            fsm.Reader
	refresh      *autoscaling.RefreshStatus
	goal         versions.VersionMatcher
	newer, older string // the cohorts; "" in a rollback, which judges nothing
}

func newDeploy(r fsm.Reader, g *autoscaling.Group) deploy {
	if !g.Refresh.Runs() {
		return deploy{}
	}
	d := deploy{r: r, refresh: g.Refresh, goal: versions.MatchRefreshGoal(r, g.Refresh)}
	if g.Refresh.Advances() {
		d.newer, d.older = Cohorts(g)
	}
	return d
}

func (d *deploy) cohortOf(i *autoscaling.Instance) string {
	if d.newer != "" && d.goal.Matches(i) {
		return d.newer
	}
	if d.newer != "" && d.refresh.Retries && versions.IsUnproven(d.r, d.refresh, i) {
		return ""
	}
	return d.older
}

// versionOf gives an instance the same name on the way to the target and back.
func (d *deploy) versionOf(i *autoscaling.Instance) providers.TargetVersion {
	if d.refresh == nil {
		return providers.TargetVersion{}
	}
	version := providers.TargetVersion{
		Name: "attached", IsGoal: d.goal.Matches(i), RollsBack: !d.refresh.Advances(), Created: i.CreateTime.Std().Unix(),
	}
	v := d.r.ConfigurationVersion(i.Configuration, i.Version)
	if v != nil && i.Origin != autoscaling.OriginAttached {
		version.Name = v.Digest
	}
	isOfTarget := version.IsGoal != version.RollsBack
	if d.refresh.ReplacesAll() && isOfTarget { // the source may be the same version, with an older image
		version.Name += "/again"
	}
	return version
}
