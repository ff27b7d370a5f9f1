package apply

import (
	"maps"
	"slices"

	"github.com/asctl/as/cmd/asctl/compose/translate"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// IsWorker reports whether the instances of the group, which may be nil, can outlast a deploy for their tasks.
func IsWorker(g *pb.Group) bool { return g.GetBusyCheck() != nil || g.GetSingleUse() }

// IsUnchecked reports whether the group, which may be nil, is single-use without a busy check.
func IsUnchecked(g *pb.Group) bool { return g.GetSingleUse() && g.BusyCheck == nil }

// HidesTasks reports whether the deletion of the group, which may be nil, could cut tasks that no check shows.
func HidesTasks(g *pb.Group) bool {
	return IsUnchecked(g) && g.Counts.GetTotal() > 0 && g.State != pb.Group_DELETING
}

// HasWorkers reports whether the instances of any version of the group can stay for their tasks.
func (c *Cluster) HasWorkers(id string) bool { return IsWorker(c.Groups[id]) || c.FormerWorkers[id] }

// WorkersFirst orders the deletion of two groups, which need not exist. A worker may need any service to finish its task,
// whatever depends_on says.
func (c *Cluster) WorkersFirst(a, b string) int {
	rank := func(id string) int {
		if c.HasWorkers(id) {
			return 0
		}
		return 1
	}
	return rank(a) - rank(b)
}

// checkWorker says what x-as.queue does or could do, and refuses the sources that the service cannot have.
func (p *planner) checkWorker(t *Turn) {
	for _, source := range t.Sources {
		had := p.Sources[source.ID]
		if had != nil && !p.owner().ownsSource(p.Cluster, had) {
			p.refuseForeign("metric-source", had.Name, had.Labels)
		}
		if source.Spec.External && !had.GetExternal() {
			p.warn("service %s: source %s reads an address outside the namespace, so only admin@* may create or change it", t.Name, source.ID)
		}
	}
	if t.QueueNote != "" && p.Deploys(t.Service) {
		p.note("%s", t.QueueNote)
	}
	if t.UnusedLibrary != "" && p.Deploys(t.Service) {
		p.note("service %s runs %s; on Redis, x-as: {queue: {}} lets it finish its tasks, and follow its queue", t.Name, t.UnusedLibrary)
	}
}

// ownsSource also asks the group of the source's service, since only that has the key name of the files.
func (o Owner) ownsSource(c *Cluster, source *pb.MetricSource) bool {
	g := c.Groups[source.Labels[translate.ServiceLabel]]
	isOfNamesake := g != nil && !o.Owns(g.Labels)
	return o.Owns(source.Labels) && !isOfNamesake
}

// SourcesOf returns the ids of the project's sources that belong to one of the services, or to one that is gone.
func (o Owner) SourcesOf(c *Cluster, services []string) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(c.Sources)), func(id string) bool {
		service := c.Sources[id].Labels[translate.ServiceLabel]
		stays := c.Groups[service] != nil && !slices.Contains(services, service)
		return stays || !o.ownsSource(c, c.Sources[id])
	})
}

// pruneSources finds the sources that the files no longer have.
func (p *planner) pruneSources() {
	services := p.Deleted(First, Last)
	var wanted []string
	for _, t := range p.Turns {
		services = append(services, t.ID)
		for _, source := range t.Sources {
			wanted = append(wanted, source.ID)
		}
	}
	p.PrunedSources = without(p.owner().SourcesOf(p.Cluster, services), wanted)
}
