package apply

import (
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/asctl/as/cmd/asctl/resource"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// reserve gives every service its group, its names and its shared volumes before any container starts: programs
// resolve names when they start, also those of services that come later. A new group has no configuration until its
// turn, so it launches nothing, and the next apply sees that it is unfinished.
func (p *planner) reserve() {
	owners := map[string]string{}
	for _, t := range p.Turns {
		for _, name := range t.Group.ServiceNames {
			owners[name] = t.ID
		}
	}
	kept := map[string][]string{}
	for _, g := range p.groups() { // no two groups may have a name, even for a moment
		id := idOf(g)
		if prepared := p.prepared[id]; prepared != nil && !p.goesAtOnce(id) {
			p.addPatch(Adjust, balancersPatch(g, prepared.Balancers))
		}
		if !p.isOwn(g) || slices.Contains(p.project.Inactive, id) || g.State == pb.Group_DELETING {
			continue
		}
		moves := func(name string) bool { return owners[name] != "" && owners[name] != id }
		kept[id] = slices.DeleteFunc(slices.Clone(g.ServiceNames), moves)
		for _, name := range without(g.ServiceNames, kept[id]) {
			p.MovingNames = append(p.MovingNames, name)
			p.warn("the name %s goes from service %s to %s now, and connects only when that is ready", name, id, owners[name])
		}
		if p.goesAtOnce(id) {
			continue
		}
		p.reserveLists(g, kept[id], g.SharedVolumes)
	}
	for _, t := range p.Turns {
		if g := p.Groups[t.ID]; g != nil {
			p.reserveLists(g, Union(kept[t.ID], t.Group.ServiceNames), Union(g.SharedVolumes, t.Group.SharedVolumes))
			continue
		}
		empty := proto.CloneOf(t.Group)
		empty.Name = p.groupName(t.ID)
		empty.Configuration = nil
		empty.MinSize = nil
		empty.DesiredCapacity = nil
		p.addPatch(Adjust, Patch{Group: empty})
	}
}

// reserveLists patches a group that still has its former settings, which may not go with the lists.
func (p *planner) reserveLists(g *pb.Group, names, volumes []string) {
	if resource.ScalesToZero(g) {
		names = nil // they come with its turn: until then, only a request can wake it
	}
	if slices.Equal(g.ServiceNames, names) && slices.Equal(g.SharedVolumes, volumes) {
		return
	}
	paths := []string{"service_names", "shared_volumes"}
	if len(volumes) > 0 && g.AntiAffinity == pb.Group_AntiAffinity_HOST {
		paths = append(paths, "anti_affinity")
	}
	p.addPatch(Adjust, Patch{&pb.Group{Name: g.Name, ServiceNames: names, SharedVolumes: volumes}, paths})
}
