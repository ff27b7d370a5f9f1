package main

import (
	"context"
	"fmt"
	"strings"
	"time"

	"google.golang.org/grpc"

	pb "github.com/asctl/as/proto/autoscaling/v1"
	"github.com/asctl/as/test/cluster/nodes"
)

const (
	dialectGoal                   = "DIALECT"
	dialectGroups, dialectMembers = 100, 100
)

// measureDialect measures DescribeAutoScalingGroups beside the native lists of the same groups and instances, over gRPC.
func measureDialect(ctx context.Context, o options, dir string, r *report) error {
	o.providers = nodes.DefaultProviders + "\ndialects: {enabled: [aws], compute: sim}\n"
	t, err := openTestbed(ctx, o, dir)
	if err != nil {
		return err
	}
	defer t.close()
	group := simGroup(dialectMembers)
	group.DesiredCapacity = new(int32(dialectMembers))
	if err := createGroups(ctx, t.conns[0], dialectGroups, group); err != nil {
		return err
	}
	for i := range dialectGroups {
		if err := untilInService(ctx, t.groups, fmt.Sprintf("g%d", i), dialectMembers); err != nil {
			return err
		}
	}
	sides := []func() (int, error){
		func() (int, error) { return describeGroups(ctx, t.leader.HTTP) },
		func() (int, error) { return listGroupsAndInstances(ctx, t.conns[0]) },
	}
	var took [2][]float64
	for range 2*o.repeat - 1 {
		for i, read := range sides {
			start := time.Now()
			if instances, err := read(); err != nil {
				return err
			} else if instances != dialectGroups*dialectMembers {
				return fmt.Errorf("%d instances were returned", instances)
			}
			took[i] = append(took[i], milliseconds(time.Since(start)))
		}
	}
	r.add(row{
		Goal: dialectGoal, What: "DescribeAutoScalingGroups for 100 groups of 100 instances, against the native lists", Unit: "ms",
		OurRuns: took[0], Peers: took[1],
	})
	return nil
}

// describeGroups returns the number of instances in the response.
func describeGroups(ctx context.Context, address string) (int, error) {
	request, err := awsRequest("http://"+address, "DescribeAutoScalingGroups&MaxRecords=100")
	if err != nil {
		return 0, err
	}
	text, err := fetchBody(request.WithContext(ctx))
	return strings.Count(string(text), "<InstanceId>"), err
}

// listGroupsAndInstances returns the number of instances in the lists.
func listGroupsAndInstances(ctx context.Context, conn *grpc.ClientConn) (instances int, err error) {
	if _, err := pb.NewGroupServiceClient(conn).ListGroups(ctx, &pb.ListGroupsRequest{Parent: parent, PageSize: 1000}); err != nil {
		return 0, err
	}
	for token := ""; ; { // ends with the last page
		page, err := pb.NewInstanceServiceClient(conn).ListInstances(ctx,
			&pb.ListInstancesRequest{Parent: parent + "/groups/-", PageSize: 1000, PageToken: token})
		instances += len(page.GetInstances())
		if token = page.GetNextPageToken(); token == "" {
			return instances, err
		}
	}
}
