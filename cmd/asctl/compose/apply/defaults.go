package apply

import (
	"slices"
	"strings"

	"github.com/asctl/as/cmd/asctl/compose/data"
	"github.com/asctl/as/cmd/asctl/compose/translate"
	"github.com/asctl/as/cmd/asctl/resource"
	"github.com/asctl/as/internal/autoscaling"
)

// publicServices returns the ids of the services that have a host name.
func (p *planner) publicServices() (ids []string) {
	for _, t := range p.Turns {
		if len(routesOf(t.Group)) > 0 {
			ids = append(ids, t.ID)
		}
	}
	slices.Sort(ids)
	return ids[:min(len(ids), autoscaling.MaxWatchedGroups)]
}

// addDefaults sets the fields that depend on the whole plan, unless x-as decides about them.
func (p *planner) addDefaults(t *Turn, d data.Decision, public []string) {
	staysExclusive := d.Exclusive && !d.UntilReady
	t.UseDefaultDump(staysExclusive)
	if staysExclusive && d.HasData {
		p.warnOfRedisStop(t)
	}
	if staysExclusive {
		t.AllowUsualShrinking()
	}
	setOptionalInRepair(t, staysExclusive)
	g := t.Group
	sets := func(paths ...string) bool { return len(common(paths, t.GroupPaths)) > 0 }
	if t.Once {
		if !sets("rollout.pre_deploy.each_change") {
			g.Rollout.PreDeploy.EachChange = true
		}
		return
	}
	if !sets("max_connections") {
		g.MaxConnections = t.ConnectionLimit
	}
	isUnchecked := g.GetMaxSize() == 1 && len(g.Balancers) == 0 // no pool confirms the loss of its host
	waitsForHost := staysExclusive || isUnchecked
	hasVolumes := d.HasData || len(g.SharedVolumes) > 0
	// A file that asks for an exclusive group itself relies on one container at most.
	mustBeAlone := g.Exclusive && sets("exclusive")
	if !sets("allow_jobs") {
		g.AllowJobs = staysExclusive && !mustBeAlone
	}
	if waitsForHost && !mustBeAlone && !sets("failover", "replace_unknown") {
		g.Failover = !t.RunsScheduler()
		if !g.Failover && t.had.GetFailover() && !hasVolumes {
			p.note("service %s is a scheduler, so it now waits for you when its host is lost; if it may run twice, "+
				"add x-as: {group: {failover: true}}", t.Name)
		}
		if g.Failover && t.had.GetExclusive() && !t.had.Failover && !hasVolumes {
			p.note("service %s is now replaced when its host is lost, and so may run twice while a host is cut off; "+
				"to rule that out, add x-as: {group: {failover: false}}", t.Name)
		}
	}
	switch {
	case sets("rollout.watch"), len(routesOf(g)) > 0:
	case staysExclusive && d.HasData: // the old version of a database may not read what the new one has written
		if len(public) > 0 && !t.IsNew() && p.Deploys(t.Service) {
			p.note("service %s has data, so errors of the site do not roll it back; if they should, add "+
				"x-as: {group: {rollout: {watch: [%s]}}}", t.Name, strings.Join(public, ", "))
		}
	case staysExclusive && p.image(t.ID) == nil:
		g.Rollout.Watch = t.had.GetRollout().GetWatch()
	default:
		g.Rollout.Watch = public
	}
}

// setOptionalInRepair decides whether a failure of the service's post_start lets a repair go on.
func setOptionalInRepair(t *Turn, isOptional bool) {
	for _, h := range t.Hooks {
		if translate.IsKeyHook(h.ID) && resource.HasLaunchJob(h.Spec) {
			h.Spec.OptionalInRepair = isOptional
		}
	}
}
