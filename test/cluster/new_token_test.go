package cluster_test

import (
	"context"
	"testing"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"

	pb "github.com/asctl/as/proto/autoscaling/v1"
	"github.com/asctl/as/test/cluster/nodes"
	"github.com/asctl/as/test/tier"
)

// A follower learns of a commit after the caller does, and a heartbeat that arrives meanwhile does not tell it.
func TestFollowersAcceptATokenThatWasJustCreated(t *testing.T) {
	tier.Real(t)
	o := nodes.Options{Dir: t.TempDir(), Size: 3}
	if err := o.UseCertificates(); err != nil {
		t.Fatal(err)
	}
	w := start(t, o)
	leader := w.leader()
	useAt := func(n *nodes.Node, token string) error {
		ctx, cancel := context.WithTimeout(t.Context(), patience)
		defer cancel()
		ctx = metadata.AppendToOutgoingContext(ctx, "authorization", "Bearer "+token)
		request := &pb.ListGroupsRequest{Parent: "namespaces/default", Consistency: pb.Consistency_STALE}
		_, err := w.at(n).groups.ListGroups(ctx, request)
		return err
	}
	followers := w.Followers(leader)
	for round := range 20 {
		var created *pb.Token
		w.eventually("a token is created", func() (err error) {
			grants := []*pb.Grant{{Role: "viewer", Namespace: "*"}}
			request := &pb.CreateTokenRequest{Token: &pb.Token{Description: "script", Grants: grants}}
			created, err = pb.NewTokenServiceClient(w.conns[leader]).CreateToken(t.Context(), request)
			return err
		})
		follower := followers[round%len(followers)]
		sent := time.Now()
		err := useAt(follower, created.Token)
		hasWaited := time.Since(sent) >= time.Second // a follower on a busy machine may lag by more
		if status.Code(err) == codes.Unauthenticated && !hasWaited {
			t.Errorf("token %d at %s: %v", round, follower.ID, err)
		}
	}
	w.eventually("a wrong token is rejected", func() error {
		if err := useAt(followers[0], "as_unknown_token"); status.Code(err) != codes.Unauthenticated {
			return status.Errorf(codes.Unknown, "the result is %v", err)
		}
		return nil
	})
}
