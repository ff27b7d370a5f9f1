package apply

import (
	"cmp"
	"math"
	"path"
	"slices"
	"strings"

	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// resources are the limits of a container, or what a host has left.
type resources struct{ cpuMillis, memoryMiB int64 }

func resourcesOf(c *pb.Configuration) resources {
	return resources{int64(c.GetCpuMillis()), int64(c.GetMemoryMib())}
}

// HasLimits reports whether the containers of a configuration, which may be nil, take a share of their hosts.
func HasLimits(c *pb.Configuration) bool { return resourcesOf(c) != resources{} }

func (r *resources) add(other resources, times int64) {
	r.cpuMillis += times * other.cpuMillis
	r.memoryMiB += times * other.memoryMiB
}

func (r resources) fitsInto(free *resources) bool {
	return r.cpuMillis <= max(0, free.cpuMillis) && r.memoryMiB <= max(0, free.memoryMiB)
}

// checkCapacity warns if the limits of CPU and memory do not fit. Docker lets limits add up to more than a host has, and
// AS reserves them. It packs the largest containers first, and disregards volumes and selectors, so it is optimistic.
func (p *planner) checkCapacity() {
	free := p.freeResources()
	rentsHosts := func(g *pb.Group) bool { return g.HostGroup != nil }
	if len(free) == 0 || slices.ContainsFunc(slices.Concat(p.groups(), p.Elsewhere), rentsHosts) {
		return
	}
	limited := slices.DeleteFunc(slices.Clone(p.Turns), func(t *Turn) bool { return !HasLimits(t.Configuration) })
	slices.SortStableFunc(limited, func(a, b *Turn) int {
		return cmp.Or(cmp.Compare(b.Configuration.MemoryMib, a.Configuration.MemoryMib),
			cmp.Compare(b.Configuration.CpuMillis, a.Configuration.CpuMillis))
	})
	var unplaced, tight []string
	for _, t := range limited {
		need := resourcesOf(t.Configuration)
		for range t.Group.GetMinSize() {
			n := slices.IndexFunc(free, need.fitsInto)
			if n < 0 {
				unplaced = append(unplaced, t.Name)
				break
			}
			free[n].add(need, -1)
		}
	}
	for _, t := range limited {
		overlaps := !t.Group.Exclusive && t.Group.GetMaxSize() > 0
		needsOneMore := t.Once || overlaps
		if needsOneMore && !slices.ContainsFunc(free, resourcesOf(t.Configuration).fitsInto) {
			tight = append(tight, t.Name)
		}
	}
	const remedy = "AS reserves cpus and mem_limit, so lower them, add a host, or overcommit one with asctl host update"
	switch {
	case len(unplaced) > 0:
		p.warn("the hosts have no capacity for %s: %s", strings.Join(unplaced, ", "), remedy)
	case len(tight) > 0:
		p.warn("the hosts have no capacity for a canary or a job of %s: %s", strings.Join(tight, ", "), remedy)
	}
}

// freeResources returns what each host would have left without the project's containers.
func (p *planner) freeResources() (free []*resources) {
	byHost := map[string]*resources{}
	for _, h := range p.hosts() {
		left := &resources{}
		if h.Schedulable { // a capacity of 0 is no limit
			left.cpuMillis = int64(cmp.Or(h.Allocatable.GetCpuMillis(), math.MaxInt32) - h.Allocated.GetCpuMillis())
			left.memoryMiB = int64(cmp.Or(h.Allocatable.GetMemoryMib(), math.MaxInt32) - h.Allocated.GetMemoryMib())
		}
		byHost[path.Base(h.Name)] = left
		free = append(free, left)
	}
	for _, t := range p.Turns {
		for _, host := range p.Placement[t.ID] {
			if left := byHost[host]; left != nil {
				left.add(resourcesOf(t.ran), 1)
			}
		}
	}
	return free
}
