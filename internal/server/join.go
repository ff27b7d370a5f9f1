package server

import (
	"context"
	"errors"
	"fmt"

	"google.golang.org/grpc"

	"github.com/asctl/as/internal/cluster"
	"github.com/asctl/as/internal/trust/pki"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// IsRemoved reports whether a node ended because it was removed from its cluster.
func IsRemoved(err error) bool { return errors.As(err, new(*cluster.RemovedError)) }

// joining returns the function that finds the cluster that this node joins, or nil if it joins none.
func (n *Node) joining() func(context.Context) (map[string]string, error) {
	if len(n.config.Join) == 0 {
		return nil
	}
	return n.findCluster
}

// findCluster asks all addresses of join and returns the Raft addresses of the nodes that the first response has, by id.
func (n *Node) findCluster(ctx context.Context) (map[string]string, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	type answer struct {
		nodes map[string]string
		err   error
	}
	answers := make(chan answer, len(n.config.Join))
	for _, address := range n.config.Join {
		go func() { // ends with ctx
			nodes, err := n.nodesAt(ctx, address)
			answers <- answer{nodes, err}
		}()
	}
	var errs []error
	for range n.config.Join {
		a := <-answers
		if a.err == nil {
			return a.nodes, nil
		}
		errs = append(errs, a.err)
	}
	return nil, errors.Join(errs...)
}

// nodesAt returns the nodes that the node at a gRPC address knows.
func (n *Node) nodesAt(ctx context.Context, address string) (map[string]string, error) {
	_, client := n.grpcCredentials()
	if nodes, ok := client.(nodeCredentials); ok {
		nodes.nodeAt = func(string) string { return pki.AnyNode } // which node is there is not known yet
		client = nodes
	}
	conn, err := grpc.NewClient("passthrough:///"+address, grpc.WithTransportCredentials(client), grpc.WithNoProxy())
	if err != nil {
		return nil, fmt.Errorf("%s: %w", address, err)
	}
	defer conn.Close()
	status, err := pb.NewClusterServiceClient(conn).GetClusterStatus(ctx, &pb.GetClusterStatusRequest{})
	switch {
	case err != nil:
		return nil, fmt.Errorf("%s: %w", address, err)
	case status.GetClusterId() == "":
		return nil, fmt.Errorf("the node at %s is in no cluster yet", address)
	}
	nodes := map[string]string{}
	for _, node := range status.GetNodes() {
		nodes[node.GetId()] = node.GetRaftAddress()
	}
	return nodes, nil
}
