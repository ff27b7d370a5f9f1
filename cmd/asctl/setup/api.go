package setup

import (
	"context"
	"errors"
	"net"
	"strings"
	"time"

	"google.golang.org/grpc"

	"github.com/asctl/as/cmd/asctl/client"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// connection is the API of all nodes on the command line.
type connection interface {
	grpc.ClientConnInterface
	// Next makes the following node the first that is tried.
	Next()
	Close() error
}

func connectByTLS(files client.TLSFiles, addresses []string) (connection, error) {
	files.ServerName = "localhost" // which each node's certificate has, also before it is renewed for a new name
	config, err := files.Config()
	if err != nil {
		return nil, err
	}
	conn, err := client.New(client.Options{Addresses: addresses, TLS: config, Converges: true})
	if err != nil {
		return nil, err
	}
	return conn, nil
}

func dialTCP(ctx context.Context, address string) error {
	conn, err := (&net.Dialer{Timeout: 5 * time.Second}).DialContext(ctx, "tcp", address)
	if err != nil {
		return err
	}
	return conn.Close()
}

// reconnect opens the connection with the administrator's present certificate.
func (u *up) reconnect() (err error) {
	u.disconnect()
	var addresses []string
	for _, n := range u.nodes {
		addresses = append(addresses, net.JoinHostPort(n.name(), grpcPort))
	}
	u.conn, err = u.connect(u.dir.adminFiles(), addresses)
	return err
}

func (u *up) disconnect() {
	if u.conn != nil {
		_ = u.conn.Close()
	}
}

// clusterStatus returns the status from the node that knows most: one may be cut off, or have yet to join.
func (u *up) clusterStatus(ctx context.Context) (best *pb.ClusterStatus, err error) {
	if u.conn == nil {
		return nil, errors.New("the administrator has no certificate")
	}
	for range u.nodes {
		status, err := pb.NewClusterServiceClient(u.conn).GetClusterStatus(ctx, &pb.GetClusterStatusRequest{})
		if err != nil || status.Leader != "" {
			return status, err
		}
		if best.GetClusterId() == "" {
			best = status
		}
		u.conn.Next()
	}
	return best, nil
}

func (u *up) statusWithLeader(ctx context.Context) (*pb.ClusterStatus, error) {
	status, err := u.clusterStatus(ctx)
	switch {
	case err != nil || status.Leader != "":
		return status, err
	case u.exists && status.ClusterId == "":
		return nil, u.noDataError()
	}
	return nil, errors.New(strings.Join(append([]string{"there is no leader"}, status.Warnings...), "; "))
}

// awaitCluster waits until the cluster has a leader, and its status shows no obstacle.
func (u *up) awaitCluster(ctx context.Context, place string, obstacle func(*pb.ClusterStatus) error) error {
	return u.await(ctx, place, func() error {
		status, err := u.statusWithLeader(ctx)
		if err != nil {
			return err
		}
		return obstacle(status)
	})
}
