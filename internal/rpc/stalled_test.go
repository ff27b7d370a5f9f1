package rpc_test

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"io"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/rpc/rpctest"
	"github.com/asctl/as/internal/rpc/v1"
	"github.com/asctl/as/internal/sys/bubble"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

func TestUnreadSnapshotsAreCutAndQuietStreamsStay(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		n, ctx := rpctest.Start(t, 1).Nodes[0], t.Context()
		api := n.Clients()
		large := largeConfiguration()
		for name := range large.Env {
			large.Env[name] = incompressible(16_000)
		}
		rpctest.OK[*pb.Configuration](t)(api.CreateConfiguration(ctx, &pb.CreateConfigurationRequest{
			Parent: rpctest.Namespace, ConfigurationId: "large", Configuration: large,
		}))
		quiet, err := pb.NewEventServiceClient(unreading(t, n)).WatchEvents(ctx, &pb.WatchEventsRequest{AfterIndex: -1})
		if err != nil {
			t.Fatal(err)
		}
		save := func() (read func(pause time.Duration) error) {
			stream, err := pb.NewClusterServiceClient(unreading(t, n)).SaveSnapshot(ctx, &pb.SaveSnapshotRequest{})
			return func(pause time.Duration) error {
				for err == nil {
					time.Sleep(pause)
					_, err = stream.Recv()
				}
				return err
			}
		}
		for range 4 {
			save()
		}
		time.Sleep(50 * time.Second)
		if err := save()(0); status.Code(err) != codes.ResourceExhausted {
			t.Fatalf("while unread snapshots have all slots: %v", err)
		}
		time.Sleep(20 * time.Second)
		if err := save()(20 * time.Second); !errors.Is(err, io.EOF) {
			t.Errorf("a slow reader, a minute later: %v", err)
		}
		rpctest.SetUp(t, n)
		if _, err := quiet.Recv(); err != nil {
			t.Errorf("the quiet stream: %v", err)
		}
	})
}

func TestALogWaitsForAPager(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		text := strings.Repeat("a line\n", 100_000)
		c := rpctest.Start(t, 1, func(cfg *rpctest.Config) {
			cfg.V1.Logs = func(context.Context, *autoscaling.Instance, v1.LogOptions) (v1.Log, error) {
				return v1.Log{ReadCloser: io.NopCloser(strings.NewReader(text))}, nil
			}
		})
		n := c.Nodes[0]
		rpctest.SetUp(t, n)
		c.Drive()
		stream, err := pb.NewInstanceServiceClient(unreading(t, n)).StreamInstanceLogs(t.Context(),
			&pb.StreamInstanceLogsRequest{Name: rpctest.Web + "/instances/" + string(n.Instances()[0].ID)})
		time.Sleep(3 * time.Minute)
		size := 0
		for err == nil {
			var part *pb.StreamInstanceLogsResponse
			part, err = stream.Recv()
			size += len(part.GetText())
		}
		if !errors.Is(err, io.EOF) || size != len(text) {
			t.Errorf("after %d of %d bytes: %v", size, len(text), err)
		}
	})
}

func incompressible(size int) string {
	b := make([]byte, size/2)
	_, _ = rand.Read(b) // never fails
	return hex.EncodeToString(b)
}
