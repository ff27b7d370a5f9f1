package server

import (
	"context"
	"crypto/tls"
	"net/http"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/trust/pki"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// agedNode runs with certificates that were issued two years ago, as by "cluster up". n2 has one, too.
type agedNode struct {
	*Node
	// asN2 has the settings of n2's connections to it.
	asN2 *tls.Config
	conn *grpc.ClientConn
}

func succeeded[T any](t *testing.T) func(T, error) T {
	return func(value T, err error) T {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		return value
	}
}

func startAged(t *testing.T) agedNode {
	c := dev(t)
	dir := filepath.Join(t.TempDir(), "pki")
	then := time.Now().AddDate(-2, 0, 0)
	ca := succeeded[string](t)(pki.Init(dir, c.ClusterName, then))
	authority := succeeded[*pki.Authority](t)(pki.Open(dir))
	issue := func(id string) pki.Files {
		file := succeeded[string](t)(authority.Lasting().IssueNode(id, nil, then))
		return pki.Files{Certificate: file, Key: filepath.Join(dir, id+"-key.pem"), Authority: ca}
	}
	c.TLS = TLS{Files: issue(c.NodeID), ClientCertificates: "optional"}
	c.AuthEnabled = true
	var a agedNode
	a.Node, _ = runNode(t, c)
	n2 := succeeded[*pki.Certificates](t)(pki.Load(issue("n2"), pki.Node{ID: "n2", Cluster: c.ClusterName}))
	a.asN2 = n2.ClientConfig(c.NodeID)
	secured := grpc.WithTransportCredentials(credentials.NewTLS(a.asN2))
	a.conn = succeeded[*grpc.ClientConn](t)(grpc.NewClient(c.GRPCAddr, secured))
	t.Cleanup(func() { _ = a.conn.Close() })
	return a
}

func (a agedNode) change(ctx context.Context, t *testing.T, c autoscaling.NodeChange) {
	t.Helper()
	if err := a.cluster.ChangeNode(ctx, c); err != nil {
		t.Fatal(err)
	}
}

func TestAfterTwoYearsAClusterLaunchesAndTrustsOnlyItsMembers(t *testing.T) {
	a := startAged(t)
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	defer cancel()
	forwarded := metadata.AppendToOutgoingContext(ctx,
		"as-forwarded", "1", "as-principal", "cert:admin", "as-grant", "admin@*")
	const parent = "namespaces/default"
	groups := pb.NewGroupServiceClient(a.conn)
	clusters := pb.NewClusterServiceClient(a.conn)
	wantCode := func(want codes.Code, text string) func(any, error) {
		return func(_ any, err error) {
			t.Helper()
			if got := status.Convert(err); got.Code() != want || !strings.Contains(got.Message(), text) {
				t.Fatalf("got %v, want %s with %q", err, want, text)
			}
		}
	}
	ok := wantCode(codes.OK, "")

	// Before it is added, n2 may only read the status.
	ok(clusters.GetClusterStatus(ctx, &pb.GetClusterStatusRequest{}))
	wantCode(codes.PermissionDenied, "node:n2")(groups.ListGroups(forwarded, &pb.ListGroupsRequest{Parent: parent}))

	a.change(ctx, t, autoscaling.NodeChange{ID: "n2", Address: freeAddress(t), Wish: autoscaling.WishVoter})
	ok(pb.NewConfigurationServiceClient(a.conn).CreateConfiguration(forwarded, &pb.CreateConfigurationRequest{
		Parent: parent, ConfigurationId: "web", Configuration: &pb.Configuration{Provider: "sim"},
	}))
	stream, err := pb.NewEventServiceClient(a.conn).WatchEvents(forwarded, &pb.WatchEventsRequest{Namespace: "default"})
	ok(stream, err)
	ok(groups.CreateGroup(forwarded, &pb.CreateGroupRequest{Parent: parent, GroupId: "web", Group: &pb.Group{
		MinSize: new(int32(1)), MaxSize: new(int32(1)), Configuration: &pb.Group_ConfigurationReference{Name: "web"},
	}}))
	await(t, ctx, "the group serves", func() bool {
		g, _ := groups.GetGroup(forwarded, &pb.GetGroupRequest{Name: parent + "/groups/web"})
		return g.GetCounts().GetInService() == 1
	})

	a.change(ctx, t, autoscaling.NodeChange{ID: "n2", Wish: autoscaling.WishRemoved})
	for err == nil {
		_, err = stream.Recv()
	}
	wantCode(codes.Unauthenticated, "was removed")(nil, err)
	wantCode(codes.Unauthenticated, "was removed")(clusters.GetClusterStatus(ctx, &pb.GetClusterStatusRequest{}))
	wantCode(codes.Unavailable, "was removed")(groups.ListGroups(forwarded, &pb.ListGroupsRequest{Parent: parent}))
	web := &http.Client{Transport: &http.Transport{TLSClientConfig: a.asN2, DisableKeepAlives: true}}
	for _, path := range []string{"/v1/cluster", "/metrics"} {
		url := "https://" + a.config.HTTPAddr + path
		request := succeeded[*http.Request](t)(http.NewRequestWithContext(ctx, http.MethodGet, url, nil))
		response, err := web.Do(request)
		ok(response, err)
		_ = response.Body.Close()
		if response.StatusCode != http.StatusUnauthorized {
			t.Errorf("%s: %s", path, response.Status)
		}
	}
}
