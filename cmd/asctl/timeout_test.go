package main

import (
	"context"
	"io"
	"net"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/test/bufconn"

	"github.com/asctl/as/cmd/asctl/app"
	"github.com/asctl/as/cmd/asctl/command"
	"github.com/asctl/as/internal/sys/bubble"
	pb "github.com/asctl/as/proto/autoscaling/v1"
	"github.com/asctl/as/test/tier"
)

// runUntilOutage runs a command against a cluster that serves so many requests. Then it refuses connections or, if it hangs,
// keeps them and responds to nothing. isHit reports that the command has met the outage.
func runUntilOutage(t *testing.T, line string, served int32, hangs bool) (took time.Duration, isHit bool) {
	scaled := activity(webGroup, 43, pb.Activity_SCALE_OUT, pb.Activity_SUCCESSFUL)
	f := newFake(webTier()...).answer("SetDesiredCapacity", scaled, nil)
	var requests atomic.Int32
	var server *grpc.Server
	server = grpc.NewServer(grpc.UnknownServiceHandler(func(_ any, stream grpc.ServerStream) error {
		if requests.Add(1) <= served {
			return f.handle(nil, stream)
		}
		if !hangs {
			go server.Stop()
		}
		<-stream.Context().Done()
		return stream.Context().Err()
	}))
	listener := bufconn.Listen(1 << 20)
	go server.Serve(listener)
	defer server.Stop()
	start := time.Now()
	a := &app.App{
		In: strings.NewReader(webManifest + "---\n" + manyGroups(1)), Out: io.Discard, Err: io.Discard,
		Env:  func(string) string { return "" },
		Now:  func() time.Time { return now.Add(time.Since(start)) },
		Dial: func(ctx context.Context, _ string) (net.Conn, error) { return listener.DialContext(ctx) },
	}
	command.Run(t.Context(), a, strings.Fields(line))
	return time.Since(start), requests.Load() > served
}

func TestTimeoutEndsACommandWhereverTheClusterGoesDown(t *testing.T) {
	tier.Long(t)
	for _, line := range []string{"apply -f -", "delete -f - --yes --force", "group get web", "group set-desired web 2"} {
		for served, isHit := int32(0), true; isHit && !t.Failed(); served++ {
			bubble.Test(t, func(t *testing.T) {
				hangs := served%2 == 0
				var took time.Duration
				took, isHit = runUntilOutage(t, line+" --wait --timeout 20s", served, hangs)
				if took > 26*time.Second {
					t.Errorf("%s took %s with an outage after %d requests (hangs: %t)", line, took, served, hangs)
				}
			})
		}
	}
}
