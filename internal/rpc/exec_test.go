package rpc_test

import (
	"bytes"
	"context"
	"slices"
	"testing"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/rpc/rpctest"
	"github.com/asctl/as/internal/rpc/v1"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// withEcho makes each command print its input at the end.
func withEcho(cfg *rpctest.Config) {
	cfg.V1.Exec = func(_ context.Context, _ *autoscaling.Instance, o v1.ExecOptions) (int32, error) {
		var input bytes.Buffer
		o.Input(&input, nil)
		_, err := input.WriteTo(o.Stdout)
		return 0, err
	}
}

func TestCommandsNeedTheRightToChangeWhatRunsAndAreAudited(t *testing.T) {
	c := rpctest.Start(t, 1, withAuth, withEcho, withAudit(t, t.TempDir()))
	channel, admin, command := c.Nodes[0].Server.Channel(), as("admin@*"), []string{"sh", "-c", "a\nb"}
	api := rpctest.NewClients(channel)
	names, tokens := createInstances(t, c, api, admin)
	try := func(who string, ctx context.Context, want pb.AuditEntry_Decision) {
		job := &pb.RunJobRequest{Parent: rpctest.Namespace + "/groups/app", Command: command}
		_, err := pb.NewJobServiceClient(channel).RunJob(ctx, job)
		if denied := status.Code(err) == codes.PermissionDenied; denied != (want == pb.AuditEntry_DENIED) {
			t.Fatalf("%s runs a job: %v", who, err)
		}
		stream, err := api.ExecInstance(ctx)
		_ = stream.Send(&pb.ExecInstanceRequest{Name: names[0], Command: command})
		for _ = stream.CloseSend(); err == nil; {
			_, err = stream.Recv()
		}
		if denied := status.Code(err) == codes.PermissionDenied; denied != (want == pb.AuditEntry_DENIED) {
			t.Fatalf("%s: %v", who, err)
		}
		rpctest.WaitFor(t, func() bool {
			tail, _ := pb.NewAuditServiceClient(channel).TailAuditLog(admin, &pb.TailAuditLogRequest{TailLines: new(int32(1))})
			e, _ := tail.Recv()
			_, _ = tail.Recv()
			return e.GetDecision() == want && e.Principal != "" && e.Resource == names[0] && slices.Equal(e.Command, command)
		})
	}
	try("the instance", bearing(tokens[0]), pb.AuditEntry_DENIED)
	for _, grant := range []string{"viewer@*", "operator@*", "editor@default/other"} {
		try(grant, as(grant), pb.AuditEntry_DENIED)
		try("its editor", as("editor@default/app"), pb.AuditEntry_ALLOWED)
	}
	rpctest.OK[*pb.Group](t)(api.CreateGroup(admin, &pb.CreateGroupRequest{
		Parent: rpctest.Namespace, GroupId: "other",
		Group: &pb.Group{MaxSize: new(int32(1)), Configuration: &pb.Group_ConfigurationReference{Name: "app"}},
	}))
	try("its editor, with a shared configuration", as("editor@default/app"), pb.AuditEntry_DENIED)
	try("the namespace's editor", as("editor@default"), pb.AuditEntry_ALLOWED)
}

func TestAnIdleExecStaysOpenOnAFollower(t *testing.T) {
	c := rpctest.Start(t, 2, withEcho)
	names, _ := createInstances(t, c, c.Nodes[0].Clients(), t.Context())
	stream := rpctest.OK[pb.InstanceService_ExecInstanceClient](t)(c.Nodes[1].Clients().ExecInstance(t.Context()))
	_ = stream.Send(&pb.ExecInstanceRequest{Name: names[0], Command: []string{"cat"}})
	rpctest.OK[*pb.ExecInstanceResponse](t)(stream.Recv())
	c.Nodes[1].Server.SweepCalls(time.Now().Add(24 * time.Hour))
	_ = stream.Send(&pb.ExecInstanceRequest{Name: names[0], Stdin: []byte("late")})
	_ = stream.CloseSend()
	if r, err := stream.Recv(); string(r.GetStdout()) != "late" {
		t.Errorf("%v, %v", r, err)
	}
}
