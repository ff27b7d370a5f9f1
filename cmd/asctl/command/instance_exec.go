package command

import (
	"cmp"
	"context"
	"errors"
	"io"
	"os"
	"os/signal"
	"syscall"

	"golang.org/x/term"
	"google.golang.org/grpc"

	"github.com/asctl/as/cmd/asctl/app"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// execution is a command in an instance.
type execution struct {
	group       string
	interactive bool
	first       *pb.ExecInstanceRequest
	input       chan []byte
}

func execVerb() verb {
	x := &execution{input: make(chan []byte)}
	return verb{
		name: "exec", short: "Run a command in a container, and exit with its exit code",
		long:     "For a group, it runs in the newest instance in service. A failure of asctl itself gives 125.",
		examples: []string{"instance exec shop -- ./manage.py shell", "instance exec shop/i-0123456789abcdef0 -it -- sh"},
		request:  &pb.ExecInstanceRequest{}, check: plainOnly, run: x.run,
		args: []argument{groupOrInstance(&x.group), {label: "-- COMMAND", many: true, read: x.readCommand}},
		setup: func(c *call) {
			passExitCode(c)
			x.first = c.request.(*pb.ExecInstanceRequest)
			c.command.Flags().BoolVarP(&x.interactive, "interactive", "i", true, "pass on standard input")
			c.command.Flags().BoolVarP(&x.first.Terminal, "tty", "t", false, "give the command a terminal")
			c.command.Flags().StringVarP(&x.first.User, "user", "u", "",
				"run the command as `USER[:GROUP]`, by name or number (default: the container's user)")
		},
	}
}

func (x *execution) readCommand(c *call, words []string) error {
	if c.Flags.DryRun || c.command.ArgsLenAtDash() != 1 { // else asctl would take the command's flags
		return errors.New("expected -- before the command, and no --dry-run")
	}
	x.first.Name, x.first.Command = cmp.Or(x.group, x.first.Name), words
	return nil
}

func (x *execution) run(ctx context.Context, c *call) error {
	ctx, fail := context.WithCancelCause(ctx)
	defer fail(nil)
	if x.first.Terminal && x.interactive && c.InTerminal {
		cooked, err := term.MakeRaw(syscall.Stdin)
		if err != nil {
			return err
		}
		defer func() { _ = term.Restore(syscall.Stdin, cooked) }()
	}
	go x.readInput(c.In, fail) // a read cannot be interrupted, so it may end only with asctl
	var code *int32
	err := app.Stream(ctx, c.App, x.open, func(r *pb.ExecInstanceResponse) error {
		code = r.ExitCode
		_, _ = c.Err.Write(r.Stderr)
		_, err := c.Out.Write(r.Stdout)
		return err
	})
	if code == nil {
		return cmp.Or(context.Cause(ctx), err, io.ErrUnexpectedEOF)
	}
	return commandExit(*code)
}

func (x *execution) open(
	ctx context.Context, conn grpc.ClientConnInterface,
) (grpc.ServerStreamingClient[pb.ExecInstanceResponse], error) {
	stream, err := pb.NewInstanceServiceClient(conn).ExecInstance(ctx)
	if err == nil {
		go x.send(stream)
	}
	return stream, err
}

// send sends the command, and then input and sizes. If it fails, the responses have the error.
func (x *execution) send(stream pb.InstanceService_ExecInstanceClient) {
	resized := make(chan os.Signal, 1)
	signal.Notify(resized, syscall.SIGWINCH)
	defer signal.Stop(resized)
	for r, more := x.withSize(x.first), true; more && stream.Send(r) == nil; {
		r = &pb.ExecInstanceRequest{Name: r.Name}
		select {
		case r.Stdin, more = <-x.input:
		case <-resized:
			r = x.withSize(r)
		}
	}
	_ = stream.CloseSend()
}

func (x *execution) withSize(r *pb.ExecInstanceRequest) *pb.ExecInstanceRequest {
	if columns, rows, err := term.GetSize(syscall.Stdin); err == nil && x.first.Terminal {
		r.Rows, r.Columns = uint32(rows), uint32(columns)
	}
	return r
}

func (x *execution) readInput(in io.Reader, fail context.CancelCauseFunc) {
	defer close(x.input)
	for more := x.interactive; more; {
		chunk := make([]byte, 32<<10)
		n, err := in.Read(chunk)
		if more = err == nil; !more && !errors.Is(err, io.EOF) {
			fail(err)
		}
		x.input <- chunk[:n]
	}
}
