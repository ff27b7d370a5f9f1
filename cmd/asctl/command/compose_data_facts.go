package command

import (
	"context"
	"fmt"
	"slices"

	"github.com/asctl/as/cmd/asctl/app"
	"github.com/asctl/as/cmd/asctl/compose/data"
	"github.com/asctl/as/cmd/asctl/output"
	"github.com/asctl/as/cmd/asctl/resource"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// readFacts asks the hosts for their volumes, and returns the facts of each service by its id.
func (p *project) readFacts(ctx context.Context) (map[string]data.Facts, error) {
	common, err := p.readVolumes(ctx)
	if err != nil {
		return nil, fmt.Errorf("the volumes of project %s: %w", p.model.Name, err)
	}
	facts := map[string]data.Facts{}
	for _, s := range p.model.Services {
		f := common
		f.GroupName = p.groupName(s.ID)
		if g := p.groups[s.ID]; !p.isNew(s.ID) {
			f.Group = g
			f.Configuration = p.configurations[s.ID]
			isBehind := resource.RefreshRuns(g.Refresh) || app.IsHeldBack(g) || g.Counts.GetOutdated() > 0
			f.Serves = g.Counts.GetInService() > 0 && !isBehind
		}
		f.SilentHosts, err = p.silentHostsOf(ctx, f)
		if err != nil {
			return nil, err
		}
		facts[s.ID] = f
	}
	return facts, nil
}

// readVolumes returns the facts that all services have in common.
func (p *project) readVolumes(ctx context.Context) (data.Facts, error) {
	if !p.hasNamespace {
		return data.Facts{}, nil
	}
	cluster, err := pb.NewClusterServiceClient(p.conn).GetClusterStatus(ctx, &pb.GetClusterStatusRequest{})
	if err != nil {
		return data.Facts{}, err
	}
	hasLevel := cluster.StateLevel >= 5
	response, _, err := resource.Volumes.List(ctx, p.conn, resource.Query{Parent: p.namespace, SkipSizes: hasLevel}, 0)
	volumes, _ := response.(*pb.ListVolumesResponse)
	return data.Facts{Volumes: volumes, HasRecords: hasLevel}, err
}

// silentHostsOf returns the silent hosts of the service's instances, or all if it has no instance.
func (p *project) silentHostsOf(ctx context.Context, f data.Facts) (silent []string, _ error) {
	for _, h := range f.Volumes.GetUnreachableHosts() {
		silent = append(silent, output.Last(h.Name))
	}
	if len(silent) == 0 || f.Group.GetCounts().GetInService() == 0 {
		return silent, nil
	}
	instances, err := listByID[*pb.Instance](ctx, p.conn, resource.Instances, f.GroupName)
	isUsed := map[string]bool{}
	for _, i := range instances {
		isUsed[i.Host] = true
	}
	return slices.DeleteFunc(silent, func(host string) bool { return !isUsed[host] }), err
}
