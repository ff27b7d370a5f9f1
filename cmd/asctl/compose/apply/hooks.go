package apply

import (
	"fmt"
	"path"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/asctl/as/cmd/asctl/compose/translate"
	"github.com/asctl/as/cmd/asctl/manifest"
	"github.com/asctl/as/cmd/asctl/resource"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// Hook returns a hook of a service, or nil.
func (c *Cluster) Hook(service, id string) *pb.LifecycleHook {
	for _, h := range c.Hooks {
		if resource.GroupIn(h.Name) == service && path.Base(h.Name) == id {
			return h
		}
	}
	return nil
}

// MakesVersion reports whether the change of these fields of a configuration gives it a new version.
func MakesVersion(paths []string) bool {
	return len(without(paths, []string{"labels", "external_names", "dialect_fields", "default_version"})) > 0
}

// planHooks leaves out the hooks that a service cannot have yet, and says when the others begin to run.
func (p *planner) planHooks(t *Turn) {
	if isNew := p.newKeys(t); slices.ContainsFunc(t.Hooks, isNew) {
		p.introduceKeyHooks(t, isNew)
	}
	p.checkLostHooks(t)
	if why := p.obstacleToHooks(t); why != "" {
		p.refuse("service %s cannot have its hooks: %s", t.Name, why)
	}
	changesLaunch := func(d *manifest.Document) bool {
		h, _ := d.Spec.(*pb.LifecycleHook)
		return resource.HasLaunchJob(h) && !proto.Equal(h.Job, p.Hook(t.ID, d.Name).GetJob())
	}
	if !p.startsAnew(t) && slices.ContainsFunc(t.Documents, changesLaunch) {
		p.note("service %s: only new containers run its changed hooks, and no rollback undoes those; to replace the others: %s",
			t.Name, resource.CommandOn(t.had.Name, "group refresh", "--all"))
	}
}

// checkLostHooks refuses to prune a job that the files lack by a slip: a container that stops without it cannot make up for that.
func (p *planner) checkLostHooks(t *Turn) {
	for _, h := range p.Hooks {
		id := path.Base(h.Name)
		stays := slices.ContainsFunc(t.Hooks, func(wanted translate.Hook) bool { return wanted.ID == id })
		if stays || h.Job == nil || resource.GroupIn(h.Name) != t.ID || !p.owner().Owns(h.Labels) {
			continue
		}
		switch {
		case slices.Contains(t.InvalidHooks, id):
			p.refuse("service %s would lose hook %s, whose entry cannot run: correct or remove the entry", t.Name, id)
		case t.ForgottenFiles != "":
			p.refuse("service %s would lose hook %s: repeat %s; if it should go, run %s",
				t.Name, id, t.ForgottenFiles, resource.CommandOn(h.Name, "hook delete"))
		}
	}
}

// newKeys returns a test for the hooks of a service's first post_start, and of its pre_stop if it has had neither key.
func (p *planner) newKeys(t *Turn) func(translate.Hook) bool {
	var hadAny, hadPostStart bool
	for _, h := range p.Hooks {
		if resource.GroupIn(h.Name) == t.ID && translate.IsKeyHook(path.Base(h.Name)) {
			hadAny = true
			hadPostStart = hadPostStart || resource.HasLaunchJob(h)
		}
	}
	return func(h translate.Hook) bool {
		isFirstPostStart := resource.HasLaunchJob(h.Spec) && !hadPostStart
		isFirst := !hadAny || isFirstPostStart
		return translate.IsKeyHook(h.ID) && isFirst
	}
}

// introduceKeyHooks is for the keys that are new to a service. A command that has never run must first meet a deploy,
// which can roll back, and not the replacement of a crashed container.
func (p *planner) introduceKeyHooks(t *Turn, isNew func(translate.Hook) bool) {
	var list []string
	for _, h := range t.Hooks {
		if isNew(h) {
			key := strings.TrimRight(h.ID, "-0123456789")
			list = Union(list, []string{strings.ReplaceAll(key, "-", "_")})
		}
	}
	keys := strings.Join(list, " and ")
	switch why := p.obstacleToHooks(t); {
	case why != "":
		p.warn("service %s runs without %s: %s", t.Name, keys, why)
		t.dropHooks(isNew)
	case !p.startsAnew(t):
		p.warn("service %s runs without %s until its next version: a change of its image or of a variable makes one", t.Name, keys)
		t.dropHooks(isNew)
	case !t.IsNew():
		p.note("service %s runs %s from this version on", t.Name, keys)
	}
}

// obstacleToHooks returns why the cluster would refuse the hooks of a service, or "".
func (p *planner) obstacleToHooks(t *Turn) string {
	for _, s := range t.Secrets {
		if refusal := p.Secrets[s.ID].Refusal; refusal != "" {
			return refusal
		}
	}
	isNew := func(h translate.Hook) bool { return p.Hook(t.ID, h.ID) == nil }
	quota, isLimited := p.Namespace.GetQuotas()["hooks"]
	if isLimited && len(t.Hooks) > int(quota) && slices.ContainsFunc(t.Hooks, isNew) {
		return fmt.Sprintf("it needs %d hooks, and the quota of namespace %s is %d", len(t.Hooks), p.project.Namespace, quota)
	}
	return ""
}

// startsAnew reports whether the service is deployed, or has no container that serves.
func (p *planner) startsAnew(t *Turn) bool {
	if t.ran == nil || p.Unsettled[t.ID] {
		return true
	}
	isDown := t.had.GetCounts().GetInService() == 0 && max(t.had.GetDesiredCapacity(), t.Group.GetMinSize()) > 0
	configuration := t.Documents[0]
	return isDown || MakesVersion(slices.Concat(configuration.Changes(t.ran), configuration.Omitted(t.ran)))
}

// dropHooks takes hooks from the turn, with their documents and secrets.
func (t *Turn) dropHooks(drops func(translate.Hook) bool) {
	isDropped := map[string]bool{}
	for _, h := range t.Hooks {
		isDropped[h.ID] = drops(h)
	}
	t.Hooks = slices.DeleteFunc(slices.Clone(t.Hooks), drops)
	t.Secrets = slices.DeleteFunc(slices.Clone(t.Secrets), func(s translate.Secret) bool { return isDropped[s.Hook] })
	t.Documents = slices.DeleteFunc(t.Documents, func(d *manifest.Document) bool {
		return d.Kind.Name == resource.Hooks.Manifest && isDropped[d.Name]
	})
}

// jobGroups returns the ids of the other groups in which the service's hooks run.
func (t *Turn) jobGroups() (ids []string) {
	for _, h := range t.Hooks {
		ids = Union(ids, []string{h.Spec.JobGroup})
	}
	return without(ids, []string{"", t.ID})
}

// orderJobGroups gives each jobGroup its version before a hook names it. A service that starts nothing need not wait for
// its depends_on, which may well name the hook's service.
func (p *planner) orderJobGroups() {
	for _, t := range p.Turns {
		for _, id := range t.jobGroups() {
			switch runner := p.Turn(id); {
			case slices.Contains(p.Deleted(First, Last), id):
				p.refuse("service %s has the jobGroup %s, which --remove-orphans would delete", t.Name, id)
			case runner == nil && p.IsNew(id) && slices.Contains(p.project.Inactive, id):
				p.refuse("service %s has the jobGroup %s, whose profile is not active: add --profile", t.Name, id)
			case runner == nil && p.Namespace == nil:
				p.refuse("service %s has the jobGroup %s, which is no service of the project", t.Name, id)
			case runner == nil: // the server checks it
			case runner.startsNothing() && len(runner.jobGroups()) == 0:
				t.JobGroups = append(t.JobGroups, id)
			case !runner.IsNew():
			case p.needs(runner, t, map[*Turn]bool{}):
				p.refuse("service %s has the new jobGroup %s, which waits for it: add the hook with a later apply", t.Name, id)
			default:
				t.Awaits = append(t.Awaits, id)
			}
		}
	}
}

// startsNothing reports whether the turn only changes records.
func (t *Turn) startsNothing() bool {
	isEmpty := t.Overlap == translate.NoContainer && t.had.GetCounts().GetTotal() == 0
	return isEmpty && !t.HasTask() && !t.InheritsVolume
}

// RunsJobsIn reports whether one of the hooks is of the first group, and has the other as its jobGroup. Both are full names.
func RunsJobsIn(hooks []*pb.LifecycleHook, user, runner string) bool {
	return user != runner && slices.ContainsFunc(hooks, func(h *pb.LifecycleHook) bool {
		group, _ := resource.SplitName(h.Name)
		return group == user && resource.JobGroupOf(group, h) == runner
	})
}

// JobGroupsLast puts off the deletion of each jobGroup until the groups that use it are gone. What it needs is put off
// with it, where that is possible. All else keeps its order.
func JobGroupsLast[T any](list []T, uses, needs func(a, b T) bool) (order []T) {
	rest := slices.Clone(list)
	for len(rest) > 0 {
		isUnused := func(item T) bool { return !slices.ContainsFunc(rest, func(other T) bool { return uses(other, item) }) }
		next := max(0, slices.IndexFunc(rest, isUnused)) // the server refuses a loop
		for n, item := range rest {
			isNeeded := slices.ContainsFunc(rest[:n], func(delayed T) bool { return needs(delayed, item) })
			if !isNeeded && isUnused(item) {
				next = n
				break
			}
		}
		order = append(order, rest[next])
		rest = slices.Delete(rest, next, next+1)
	}
	return order
}
