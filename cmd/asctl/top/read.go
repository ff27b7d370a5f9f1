package top

import (
	"context"
	"maps"
	"strconv"
	"sync"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/asctl/as/cmd/asctl/client"
	"github.com/asctl/as/cmd/asctl/resource"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

const (
	trendMinutes = 10
	trendMaxAge  = 10 * time.Second
	maxFindings  = 100
)

// query selects the rows on the screen: groups, or the instances of the group if there is one.
type query struct {
	group     string
	top, rows int
}

// snapshot is the result of one read. Its list has the rows of the query and a screen before and after them.
type snapshot struct {
	at           time.Time // when it was current
	leader       string
	leaderless   bool
	skip, total  int
	groups       []*pb.Group // of the list, or the one that is open
	instances    []*pb.Instance
	activities   []*pb.Activity
	summary      string
	findings     []*pb.Finding
	moreFindings bool
	trends       map[string]trend // by the name of the group
	overviews    resource.Overviews
	images       resource.Images // of the instances
}

// trend has the most instances that served in each of the last minutes. A minute without a value is missing.
type trend struct {
	read    time.Time
	serving map[int]float64
}

// source reads from the cluster, one query at a time.
type source struct {
	conn      *client.Cluster
	namespace string
	now       func() time.Time
	trends    map[string]trend
	overviews map[string]overview
	images    instanceImages
}

func (s *source) read(ctx context.Context, q query) (snapshot, error) {
	d := snapshot{at: s.now(), skip: max(0, q.top-q.rows)}
	// A linearizable read would wait for a leader, so the node is asked first whether there is one.
	cluster, err := pb.NewClusterServiceClient(s.conn).GetClusterStatus(ctx, &pb.GetClusterStatusRequest{})
	if err != nil && status.Code(err) != codes.PermissionDenied {
		return d, err
	}
	d.leader, d.leaderless = cluster.GetLeader(), err == nil && cluster.GetLeader() == ""
	consistency := pb.Consistency_LINEARIZABLE
	if d.leaderless {
		consistency = pb.Consistency_STALE
		defer s.conn.Next() // this node may be the only one that is cut off
	}
	var header metadata.MD
	findings, err := pb.NewDecisionServiceClient(s.conn).ListFindings(ctx, &pb.ListFindingsRequest{
		Parent: s.parent(q), Group: resource.GroupIn(q.group), PageSize: maxFindings, Consistency: consistency,
	}, grpc.Header(&header))
	if err != nil {
		return d, err
	}
	d.findings, d.moreFindings = findings.Findings, findings.NextPageToken != ""
	for _, text := range header.Get("as-age-ms") {
		ms, _ := strconv.ParseInt(text, 10, 64) // 0 if it is malformed
		d.at = d.at.Add(-time.Duration(min(ms, 2*unknownAge.Milliseconds())) * time.Millisecond)
	}
	if q.group != "" {
		err := s.readGroup(ctx, q, consistency, &d)
		return d, err
	}
	list, err := pb.NewGroupServiceClient(s.conn).ListGroups(ctx, &pb.ListGroupsRequest{
		Parent: s.parent(q), Skip: int32(d.skip), PageSize: int32(3 * q.rows), Consistency: consistency,
	})
	d.groups, d.total = list.GetGroups(), int(list.GetTotalSize())
	visible := window(d.groups, q.top-d.skip, q.rows)
	s.readTrends(ctx, visible, &d)
	s.readOverviews(ctx, visible, consistency, &d)
	return d, err
}

func (s *source) parent(q query) string {
	if q.group != "" {
		return resource.NamespaceName(resource.NamespaceIn(q.group))
	}
	return resource.NamespaceName(s.namespace)
}

func (s *source) readGroup(ctx context.Context, q query, c pb.Consistency, d *snapshot) error {
	g, err := pb.NewGroupServiceClient(s.conn).GetGroup(ctx, &pb.GetGroupRequest{Name: q.group, Consistency: c})
	if err != nil {
		return err
	}
	explanation, err := pb.NewDecisionServiceClient(s.conn).ExplainGroup(ctx, &pb.ExplainGroupRequest{Name: q.group, Consistency: c})
	if err != nil {
		return err
	}
	instances, err := pb.NewInstanceServiceClient(s.conn).ListInstances(ctx, &pb.ListInstancesRequest{
		Parent: q.group, Skip: int32(d.skip), PageSize: int32(3 * q.rows), Consistency: c,
	})
	if err != nil {
		return err
	}
	activities, err := pb.NewActivityServiceClient(s.conn).ListActivities(ctx, &pb.ListActivitiesRequest{
		Parent: q.group, PageSize: keptActivities, Consistency: c,
	})
	d.groups, d.summary, d.activities = []*pb.Group{g}, explanation.Summary, activities.GetActivities()
	d.instances, d.total = instances.Instances, int(instances.GetTotalSize())
	s.readTrends(ctx, d.groups, d)
	s.readOverviews(ctx, d.groups, c, d)
	s.readImages(ctx, c, d)
	return err
}

// readTrends reads the trends that are missing or old. A trend that cannot be read stays empty: the rest is of use without it.
func (s *source) readTrends(ctx context.Context, groups []*pb.Group, d *snapshot) {
	defer func() { d.trends = maps.Clone(s.trends) }()
	if d.leaderless {
		return // only a leader answers queries of metrics
	}
	now := s.now()
	maps.DeleteFunc(s.trends, func(_ string, t trend) bool { return now.Sub(t.read) > time.Minute })
	start := now.Truncate(time.Minute).Add(-(trendMinutes - 1) * time.Minute)
	var reading sync.WaitGroup
	defer reading.Wait()
	for _, g := range groups {
		if now.Sub(s.trends[g.Name].read) < trendMaxAge {
			continue
		}
		t := trend{read: now, serving: map[int]float64{}}
		s.trends[g.Name] = t
		reading.Go(func() {
			response, _ := pb.NewMetricServiceClient(s.conn).QueryMetrics(ctx, &pb.QueryMetricsRequest{
				Parent: g.Name, Source: "group", Metric: "in_service", Statistic: pb.Metric_MAXIMUM, Period: durationpb.New(time.Minute),
				StartTime: timestamppb.New(start), EndTime: timestamppb.New(start.Add(trendMinutes * time.Minute)),
			})
			for _, p := range response.GetPoints() {
				t.serving[int(p.Time.AsTime().Sub(start)/time.Minute)] = p.GetValue()
			}
		})
	}
}

// window returns those of the n items from an index on that exist.
func window[T any](all []T, from, n int) []T {
	return all[min(max(from, 0), len(all)):min(max(from+n, 0), len(all))]
}
