package driver

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/asctl/as/cmd/asctl/app"
	"github.com/asctl/as/cmd/asctl/changeset"
	"github.com/asctl/as/cmd/asctl/client"
	"github.com/asctl/as/cmd/asctl/compose/apply"
	"github.com/asctl/as/cmd/asctl/compose/translate"
	"github.com/asctl/as/cmd/asctl/resource"
	"github.com/asctl/as/internal/autoscaling"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

const (
	// pullTimeout is how long apply waits for images before it plans without them, unless --timeout says otherwise.
	pullTimeout = 10 * time.Minute
	// imageCalls is how many images are inspected at a time.
	imageCalls = 8
)

// readNamespace reads the namespace with its groups, hooks, configurations and metric sources.
func (p *project) readNamespace(ctx context.Context) error {
	c := &p.cluster
	m, err := resource.Namespaces.Get(ctx, p.conn, p.namespace, pb.Consistency_CONSISTENCY_UNSPECIFIED)
	if status.Code(err) == codes.NotFound {
		return nil
	}
	if err != nil {
		return fmt.Errorf("namespace %s of project %s: %w", p.model.Namespace, p.model.Name, err)
	}
	c.Namespace, _ = m.(*pb.Namespace)
	c.Groups, err = changeset.ListByID[*pb.Group](ctx, p.conn, resource.Groups, p.namespace)
	if err != nil {
		return err
	}
	c.Unsettled = map[string]bool{}
	for id, g := range c.Groups {
		c.Unsettled[id] = resource.RefreshRuns(g.Refresh) || app.IsHeldBack(g)
	}
	if p.request.RemoveOrphans {
		if err := p.readFormerWorkers(ctx); err != nil {
			return err
		}
	}
	c.Hooks, err = changeset.ListHooks(ctx, p.conn, p.namespace)
	if err != nil {
		return err
	}
	c.Sources, err = changeset.ListByID[*pb.MetricSource](ctx, p.conn, resource.MetricSources, p.namespace)
	if changeset.UnlessWithheld(err) != nil {
		return err
	}
	c.Configurations, err = changeset.ListByID[*pb.Configuration](ctx, p.conn, resource.Configurations, p.namespace)
	if err != nil {
		return err
	}
	return p.readLaunched(ctx)
}

// readLaunched reads the versions that groups launch in place of their newest, as after a rollback.
func (p *project) readLaunched(ctx context.Context) error {
	c := &p.cluster
	c.Launched = map[string]*pb.Configuration{}
	for id, newest := range c.Configurations {
		launched := c.Groups[id].GetLaunchConfiguration()
		if !c.Unsettled[id] || launched.GetVersion() == newest.Version {
			continue
		}
		filter := fmt.Sprintf("version = %d", launched.GetVersion())
		request := &pb.ListConfigurationVersionsRequest{Parent: newest.Name, Filter: filter}
		response, err := pb.NewConfigurationServiceClient(p.conn).ListConfigurationVersions(ctx, request)
		if changeset.UnlessWithheld(err) != nil {
			return err
		}
		if versions := response.GetVersions(); len(versions) > 0 {
			c.Launched[id] = versions[0]
		}
	}
	return nil
}

// readSurroundings reads what lies outside of the namespace.
func (p *project) readSurroundings(ctx context.Context) error {
	c := &p.cluster
	state, err := pb.NewClusterServiceClient(p.conn).GetClusterStatus(ctx, &pb.GetClusterStatusRequest{})
	if err != nil {
		return err
	}
	c.ClusterID = state.ClusterId
	c.IsDev = state.GetDev()
	c.Elsewhere = nil
	c.Hosts = nil
	everywhere := resource.Query{Parent: resource.NamespaceName(resource.AllNamespaces)}
	_, groups, groupsErr := resource.Groups.List(ctx, p.conn, everywhere, 0)
	for _, m := range groups {
		if g := m.(*pb.Group); resource.NamespaceIn(g.Name) != p.model.Namespace {
			c.Elsewhere = append(c.Elsewhere, g)
		}
	}
	_, hosts, hostsErr := resource.Hosts.List(ctx, p.conn, resource.Query{}, 0)
	for _, m := range hosts {
		c.Hosts = append(c.Hosts, m.(*pb.Host))
	}
	pools := &pb.ListPoolsRequest{Parent: p.namespace, PageSize: 1000}
	c.Settings, err = pb.NewConfigurationServiceClient(p.conn).ListPools(ctx, pools)
	return cmp.Or(changeset.UnlessWithheld(groupsErr), changeset.UnlessWithheld(hostsErr), changeset.UnlessWithheld(err))
}

// readPlacement reads where the project's volumes and containers are.
func (p *project) readPlacement(ctx context.Context) error {
	c := &p.cluster
	if c.Namespace == nil {
		return nil
	}
	response, _, err := resource.Volumes.List(ctx, p.conn, resource.Query{Parent: p.namespace, SkipSizes: true}, 0)
	if err != nil {
		return fmt.Errorf("the volumes of project %s: %w", p.model.Name, err)
	}
	c.Volumes, _ = response.(*pb.ListVolumesResponse)
	c.Placement = map[string][]string{}
	for _, s := range p.model.Services {
		isNeeded := len(c.Volumes.GetUnreachableHosts()) > 0 || apply.HasLimits(c.Configurations[s.ID]) || s.Builder != ""
		if c.IsNew(s.ID) || !isNeeded {
			continue
		}
		instances, err := changeset.ListByID[*pb.Instance](ctx, p.conn, resource.Instances, p.groupName(s.ID))
		if err != nil {
			return err
		}
		for _, i := range instances {
			c.Placement[s.ID] = append(c.Placement[s.ID], i.Host)
		}
	}
	return nil
}

// readImages asks for the facts of the image of each service that keeps a container. It reports whether it has waited
// for a host to pull one.
func (p *project) readImages(ctx context.Context, pull bool) (waited bool, _ error) {
	images := map[string]*pb.ImageFacts{}
	p.cluster.Images = images
	open := slices.DeleteFunc(slices.Clone(p.model.Services), func(s *translate.Service) bool {
		return s.Once || s.Overlap == translate.NoContainer
	})
	for deadline := time.Now().Add(cmp.Or(p.Flags.Timeout, pullTimeout)); ; waited = true {
		facts, err := p.inspectImages(ctx, open, pull)
		if err != nil {
			return waited, err
		}
		for n, s := range open {
			images[s.ID] = facts[n]
			if facts[n].Pulling && pull && !waited {
				p.showState(s.Name, fetching(s)+" its image")
			}
		}
		open = slices.DeleteFunc(open, func(s *translate.Service) bool { return !images[s.ID].Pulling })
		if len(open) == 0 || !pull || time.Now().After(deadline) {
			return waited, nil
		}
		if err := client.Sleep(ctx, app.PollInterval); err != nil {
			return waited, err
		}
	}
}

// fetching returns the word for how a host gets the service's image.
func fetching(s *translate.Service) string {
	if autoscaling.IsPushedImage(s.Configuration.Image) {
		return "loading"
	}
	return "pulling"
}

func (p *project) inspectImages(ctx context.Context, services []*translate.Service, pull bool) ([]*pb.ImageFacts, error) {
	facts := make([]*pb.ImageFacts, len(services))
	calls, ctx := errgroup.WithContext(ctx)
	calls.SetLimit(imageCalls)
	for n, s := range services {
		if s.IsUnbuilt() {
			facts[n] = &pb.ImageFacts{UnknownReason: "it is not built yet"}
			continue
		}
		request := &pb.InspectImageRequest{
			Parent: p.namespace, Group: s.ID, Pull: pull, NewVersion: p.cluster.Deploys(s),
			Configuration: changeset.ImageFields(s.Configuration),
		}
		calls.Go(func() (err error) {
			facts[n], err = pb.NewConfigurationServiceClient(p.conn).InspectImage(ctx, request)
			if err != nil {
				facts[n] = &pb.ImageFacts{UnknownReason: status.Convert(err).Message()}
			}
			return changeset.UnlessWithheld(err)
		})
	}
	return facts, calls.Wait()
}
