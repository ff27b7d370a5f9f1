package v1

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"io"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/rpc"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// Exec runs a command in the machine of an instance, and returns its exit code.
type Exec func(context.Context, *autoscaling.Instance, ExecOptions) (int32, error)

// ExecOptions mirrors providers.ExecOptions.
type ExecOptions struct {
	Command        []string
	User           string
	Terminal       bool
	Rows, Columns  uint
	Stdout, Stderr io.Writer
	Input          func(stdin io.Writer, resize func(rows, columns uint))
}

// ExecInstance uses this node's provider, so a session outlives a change of leader.
func (s instanceService) ExecInstance(stream pb.InstanceService_ExecInstanceServer) error {
	first, err := stream.Recv()
	if err != nil && !errors.Is(err, io.EOF) {
		return err
	}
	if len(first.GetCommand()) == 0 {
		return autoscaling.FieldErrorf("command", "is required in the first message")
	}
	release, err := s.logs.take()
	if err != nil {
		return err
	}
	defer release()
	serving, cancel := s.untilStopping(stream.Context())
	defer cancel()
	ctx, fail := context.WithCancelCause(serving)
	defer fail(nil)
	i, err := s.server.Audited(ctx, "", func() (any, error) { return s.admitExec(ctx, childName(first.GetName())) })
	if err != nil {
		return err
	}
	_ = stream.Send(&pb.ExecInstanceResponse{Instance: rpc.CallOf(ctx).Resource}) // a failure ends ctx
	code, err := s.exec(ctx, i.(*autoscaling.Instance), ExecOptions{
		Command: first.Command, Terminal: first.Terminal, Rows: uint(first.Rows), Columns: uint(first.Columns),
		User: first.User, Stdout: execOutput{stream, false}, Stderr: execOutput{stream, true},
		Input: func(stdin io.Writer, resize func(rows, columns uint)) {
			var err error
			for req := first; err == nil; req, err = stream.Recv() {
				if req.Rows > 0 {
					resize(uint(req.Rows), uint(req.Columns))
				}
				_, _ = stdin.Write(req.Stdin) // a command need not read all its input
			}
			if !errors.Is(err, io.EOF) {
				fail(err)
			}
		},
	})
	if serving.Err() != nil && stream.Context().Err() == nil {
		return autoscaling.Errorf(autoscaling.OutcomeUnknown, "the node is stopping; the command may still run")
	}
	if err := cmp.Or(context.Cause(ctx), err); err != nil {
		return err
	}
	return stream.Send(&pb.ExecInstanceResponse{ExitCode: &code})
}

// admitExec makes the chosen instance the resource of the call, for the audit log.
func (s instanceService) admitExec(ctx context.Context, name control.ChildName) (*autoscaling.Instance, error) {
	view, err := s.server.AwaitAppliedView(ctx)
	if err != nil {
		return nil, err
	}
	g, i, err := execTarget(view.Reader, name)
	if err != nil {
		return nil, err
	}
	rpc.CallOf(ctx).Resource = autoscaling.InstanceResource(g.Namespace, g.ID, i.ID)
	return i, rpc.CallOf(ctx).CheckExec(view.Reader, i)
}

func execTarget(r fsm.Reader, name control.ChildName) (*autoscaling.Group, *autoscaling.Instance, error) {
	if name.ID != "" {
		return control.FindInstance(r, name)
	}
	g, err := control.FindGroup(r, groupOf(name))
	if err != nil {
		return nil, nil, err
	}
	for i := range r.NewestInstances(g.UID) {
		if i.State == autoscaling.InService && i.MachineRunning && !i.HostLost {
			return g, i, nil
		}
	}
	return nil, nil, autoscaling.Errorf(autoscaling.WrongState, "group %s has no instance in service: run a job", g.ID)
}

type execOutput struct {
	stream   pb.InstanceService_ExecInstanceServer
	isStderr bool
}

func (o execOutput) Write(p []byte) (int, error) {
	if o.isStderr {
		return len(p), o.stream.Send(&pb.ExecInstanceResponse{Stderr: bytes.Clone(p)})
	}
	return len(p), o.stream.Send(&pb.ExecInstanceResponse{Stdout: bytes.Clone(p)})
}
