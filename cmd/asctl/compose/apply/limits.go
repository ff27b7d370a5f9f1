package apply

import (
	"fmt"
	"slices"

	"github.com/asctl/as/cmd/asctl/compose/translate"
	"github.com/asctl/as/internal/autoscaling"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// checkLimits checks the sums that the server cannot, because its dry run sees one resource at a time.
func (p *planner) checkLimits() {
	names := map[string]bool{}
	hostnames := map[string]bool{}
	added := map[string]int{}
	groups := p.groups()
	for _, t := range p.Turns {
		groups = append(groups, t.Group)
		if p.Groups[t.ID] == nil {
			added["groups"]++
		}
		if p.Configurations[t.ID] == nil {
			added["configurations"]++
		}
		added["instances"] += int(max(0, t.Group.GetMinSize()-t.had.GetCounts().GetTotal()))
		if t.IsNew() { // another group may be above a quota that was lowered
			p.checkQuota("rules", len(t.Rules))
			p.checkQuota("tasks", len(t.Tasks))
		}
	}
	for _, g := range groups {
		for _, name := range g.ServiceNames {
			names[name] = true
		}
		for _, r := range routesOf(g) {
			if isReplaced := p.Turn(idOf(g)) != nil; !isReplaced {
				hostnames[r.host().hostname] = true
			}
		}
	}
	p.checkQuota("groups", added["groups"]-len(p.Deleted(First)))
	p.checkQuota("configurations", added["configurations"]-len(p.Deleted(First)))
	p.checkQuota("hostnames", len(hostnames)-int(p.Namespace.GetUsage()["hostnames"]))
	if excess := p.describeExcess("instances", added["instances"]); excess != "" {
		p.warn("%s", excess) // the launches wait
	}
	if len(names) > autoscaling.MaxNamespaceNames {
		p.Refusals = append(p.Refusals, Refusal{Text: fmt.Sprintf("the namespace would have %d service names, and may have "+
			"%d: remove container_name, hostname and aliases, or split the project", len(names), autoscaling.MaxNamespaceNames)})
	}
}

// checkSecretCount counts a changed value twice: the old one stays for a rollback.
func (p *planner) checkSecretCount() {
	added := map[string]bool{}
	for _, s := range p.Secrets {
		if !s.Exists {
			added[s.ID] = true
		}
	}
	total := p.SecretCount + len(added)
	if total > translate.MaxSecrets {
		text := fmt.Sprintf("the namespace would have %d secrets with the old values, and may have %d: "+
			"give each service only its own variables, or change fewer at a time (LIMIT_EXCEEDED)", total, translate.MaxSecrets)
		p.Refusals = append(p.Refusals, Refusal{Text: text})
	}
}

func (p *planner) checkQuota(name string, added int) {
	if excess := p.describeExcess(name, added); excess != "" {
		p.Refusals = append(p.Refusals, Refusal{Text: excess + " (LIMIT_EXCEEDED)"})
	}
}

func (p *planner) describeExcess(name string, added int) string {
	quota, isLimited := p.Namespace.GetQuotas()[name]
	total := int(p.Namespace.GetUsage()[name]) + added
	if !isLimited || added <= 0 || total <= int(quota) {
		return ""
	}
	return fmt.Sprintf("the project needs %d %s, and the quota of namespace %s is %d: ask an administrator to raise it",
		total, name, p.project.Namespace, quota)
}

const noDocker = "the cluster has no provider of type docker, which Compose files need: " +
	"start asserver --dev --docker to use this computer's Docker, or set up hosts with asctl cluster up"

func (c *Cluster) lacksDocker() bool {
	return c.Settings != nil && len(c.Settings.ContainerProviders) == 0
}

// checkSettings compares the provider and the pools with those of the servers. Those have the last word, but can check
// nothing in a namespace that does not exist.
func (p *planner) checkSettings() {
	if p.Namespace == nil {
		p.note("not checked: what only the server can tell, since namespace %s does not exist yet", p.project.Namespace)
	}
	if p.Settings == nil {
		return
	}
	var doubts []Refusal
	if !slices.Contains(p.Settings.ContainerProviders, p.provider()) {
		text := fmt.Sprintf("provider %s is not of type docker, which Compose files need; choose another with --provider", p.provider())
		if p.lacksDocker() {
			text = noDocker
		}
		p.Hints = append(p.Hints, text)
		buildsInVain := p.lacksDocker() && p.Flags.Provider == "" && len(p.project.Builds()) > 0
		if buildsInVain {
			p.Refusals = append(p.Refusals, Refusal{Text: text})
		} else if len(p.hosts()) == 0 {
			doubts = append(doubts, Refusal{Text: text})
		}
	}
	for _, wanted := range p.wantedPools() {
		suits := func(one *pb.Pool) bool { return one.RoutesHostnames && wanted == pool{one.Balancer, one.Pool} }
		if !slices.ContainsFunc(p.Settings.Pools, suits) {
			text := fmt.Sprintf("there is no pool %s/%s for the project's host names; choose another with --balancer and --pool",
				wanted.balancer, wanted.name)
			p.Hints = append(p.Hints, text)
			doubts = append(doubts, Refusal{Text: text, IsConflict: true})
		}
	}
	if p.Namespace == nil {
		p.Refusals = append(p.Refusals, doubts...)
	}
}

func (p *planner) wantedPools() (pools []pool) {
	for _, t := range p.Turns {
		for _, r := range routesOf(t.Group) {
			pools = Union(pools, []pool{r.pool})
		}
	}
	return pools
}
