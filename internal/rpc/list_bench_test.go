package rpc_test

import (
	"context"
	"fmt"
	"testing"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/rpc/rpctest"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// BenchmarkPage reads pages of 100 from lists of different lengths. The page of a long
// list should take little longer than that of a short one.
func BenchmarkPage(b *testing.B) {
	for _, n := range []int{1000, 10_000} {
		c := rpctest.Start(b, 1)
		putMany(c, n, func(tx *fsm.Tx, i int) {
			tx.PutGroup(&autoscaling.Group{
				Meta: autoscaling.Meta{UID: tx.NewUID(), Namespace: "default", ID: fmt.Sprintf("g%06d", i), CreateTime: tx.Now(),
					Labels: map[string]string{"team": string(rune('a' + i%2))}},
				GroupSpec: autoscaling.DefaultGroupSpec(), GroupStatus: autoscaling.GroupStatus{State: autoscaling.GroupActive},
			})
		})
		benchmarkPages(b, fmt.Sprintf("groups=%d", n), n, func(p *pb.ListGroupsRequest) (*pb.ListGroupsResponse, error) {
			p.Parent = rpctest.Namespace
			return c.Nodes[0].Clients().ListGroups(context.Background(), p)
		}, `labels.team = "a"`, "max_size desc, create_time desc")
	}
	for _, n := range []int{1000, 100_000} {
		c := rpctest.Start(b, 1)
		rpctest.SetUp(b, c.Nodes[0])
		group := c.Nodes[0].View().GroupByID("default", "web").UID
		putMany(c, n-2, func(tx *fsm.Tx, i int) {
			tx.PutInstance(&autoscaling.Instance{
				InstanceSpec: &autoscaling.InstanceSpec{Group: group, Zone: []string{"a", "b"}[i%2], Provider: "sim"},
				ID:           autoscaling.InstanceID(fmt.Sprintf("i-%017x", uint64(i+1)*0x9e3779b97f4a7c15>>4)),
				State:        autoscaling.InService, Health: autoscaling.HealthHealthy,
				Served: true, CreateTime: tx.Now(), StateTime: tx.Now(), Addresses: []string{"10.0.0.7"},
			})
		})
		benchmarkPages(b, fmt.Sprintf("instances=%d", n), n, func(p *pb.ListGroupsRequest) (*pb.ListInstancesResponse, error) {
			return c.Nodes[0].Clients().ListInstances(context.Background(), &pb.ListInstancesRequest{
				Parent: rpctest.Web, PageSize: p.PageSize, PageToken: p.PageToken, Skip: p.Skip, Filter: p.Filter, OrderBy: p.OrderBy,
			})
		}, "state = IN_SERVICE AND zone = a", "zone, create_time desc")
	}
}

// putMany makes n records in batches.
func putMany(c *rpctest.Cluster, n int, put func(tx *fsm.Tx, i int)) {
	for i := 0; i < n; {
		c.Do(func(tx *fsm.Tx) error {
			for end := min(i+500, n); i < end; i++ {
				put(tx, i)
			}
			return nil
		})
	}
}

func benchmarkPages[R interface{ GetNextPageToken() string }](
	b *testing.B, name string, n int, list func(*pb.ListGroupsRequest) (R, error), filter, order string,
) {
	after := func(skip int) string { // the token of the page that begins at 100 more
		page, err := list(&pb.ListGroupsRequest{PageSize: 100, Skip: int32(skip)})
		if err != nil {
			b.Fatal(err)
		}
		return page.GetNextPageToken()
	}
	for _, page := range []struct {
		name string
		req  *pb.ListGroupsRequest
	}{
		{"first", &pb.ListGroupsRequest{}},
		{"middle", &pb.ListGroupsRequest{PageToken: after(n/2 - 100)}},
		{"last", &pb.ListGroupsRequest{PageToken: after(n - 200)}},
		{"filtered", &pb.ListGroupsRequest{Filter: filter}},
		{"ordered", &pb.ListGroupsRequest{OrderBy: order}},
	} {
		page.req.PageSize = 100
		b.Run(name+"/"+page.name, func(b *testing.B) {
			b.ReportAllocs()
			for b.Loop() {
				if _, err := list(page.req); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}
