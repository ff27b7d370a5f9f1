package v1

import (
	"context"
	"errors"
	"io"
	"strings"
	"time"
	"unicode/utf8"

	"google.golang.org/grpc"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/rpc"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// OpenLog opens what the machine of an instance wrote. Reads end when ctx does. An *autoscaling.Error with NOT_FOUND
// says that nothing is kept.
type OpenLog func(ctx context.Context, i *autoscaling.Instance, options LogOptions) (Log, error)

// LogOptions selects a part of a machine's output.
type LogOptions struct {
	Tail   int       // the last lines; below 0: all that is kept
	Follow bool      // go on with new output until the machine is removed
	Since  time.Time // leave out what is known to be older; zero: nothing
	// Timestamps asks for the time of each line before it.
	Timestamps bool
}

func logOptions(req *pb.StreamInstanceLogsRequest) (LogOptions, error) {
	options := LogOptions{Tail: -1, Follow: req.GetFollow(), Timestamps: req.GetTimestamps()}
	if req.TailLines != nil {
		options.Tail = int(req.GetTailLines())
	}
	if since := req.GetSinceTime(); since != nil {
		if !since.IsValid() {
			return options, autoscaling.Errorf(autoscaling.InvalidArgument, "since_time must be a time in the years 1 to 9999")
		}
		options.Since = since.AsTime()
	}
	return options, nil
}

// Log is the output of a machine. Its paths are empty if the hosts of the nodes do not have them.
type Log struct {
	io.ReadCloser
	File, WorkingDirectory string
	Timestamps             bool // the lines have their times
}

// logs opens logs, a bounded number at once: each holds a file.
type logs struct {
	open  OpenLog
	slots chan struct{}
}

// The bounds of log streams.
const (
	maxLogs    = 256      // on a node
	maxLogPart = 64 << 10 // the text of one message
)

func newLogs(open OpenLog) logs { return logs{open, make(chan struct{}, maxLogs)} }

// take counts a stream until release is called.
func (l logs) take() (release func(), err error) {
	select {
	case l.slots <- struct{}{}:
		return func() { <-l.slots }, nil
	default:
		return nil, &autoscaling.Error{Reason: autoscaling.LimitExceeded, RetryAfter: rpc.RetryLater,
			Message: "this node reads as many logs as it may at once; retry later, or ask another node"}
	}
}

// StreamInstanceLogs reads from this node's provider. All nodes reach the same machines.
func (s instanceService) StreamInstanceLogs(
	req *pb.StreamInstanceLogsRequest, stream grpc.ServerStreamingServer[pb.StreamInstanceLogsResponse],
) error {
	options, err := logOptions(req)
	if err != nil {
		return err
	}
	view, err := s.server.AwaitAppliedView(stream.Context())
	if err != nil {
		return err
	}
	_, i, err := control.FindInstance(view.Reader, childName(req.GetName()))
	if err != nil {
		return err
	}
	return s.streamLog(i, options, stream)
}

func (a *api) streamLog(
	i *autoscaling.Instance, options LogOptions, stream pb.InstanceService_StreamInstanceLogsServer,
) error {
	if a.logs.open == nil {
		return autoscaling.Errorf(autoscaling.NotFound, "no output of instances is kept")
	}
	release, err := a.logs.take()
	if err != nil {
		return err
	}
	defer release()
	ctx, cancel := a.untilStopping(stream.Context())
	defer cancel()
	log, err := a.logs.open(ctx, i, options)
	if err != nil {
		return err
	}
	defer func() { _ = log.Close() }()
	if err := stream.SendHeader(rpc.PositionHeader(a.node.Applied())); err != nil {
		return err
	}
	err = sendLog(log, stream)
	if ctx.Err() != nil && stream.Context().Err() == nil {
		return rpc.NoLeader("the node is stopping: read the log at another node")
	}
	return err
}

// untilStopping returns a context that ends with ctx or when the node stops.
func (a *api) untilStopping(ctx context.Context) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancel(ctx)
	go func() { // ends with the context
		select {
		case <-a.server.Stopping():
			cancel()
		case <-ctx.Done():
		}
	}()
	return ctx, cancel
}

// sendLog sends the log as text until it ends, with its paths in the first message. It does not split characters.
func sendLog(log Log, stream grpc.ServerStreamingServer[pb.StreamInstanceLogsResponse]) error {
	buffer, held := make([]byte, maxLogPart), 0
	part := &pb.StreamInstanceLogsResponse{File: log.File, WorkingDirectory: log.WorkingDirectory, Timestamps: log.Timestamps}
	for { // ends with the log or its context
		n, err := log.Read(buffer[held:])
		n += held
		whole := n
		if err == nil {
			whole = wholeCharacters(buffer[:n])
		}
		if part.Text = strings.ToValidUTF8(string(buffer[:whole]), "\uFFFD"); part.Text != "" || part.File != "" {
			if err := stream.Send(part); err != nil {
				return err
			}
			part = &pb.StreamInstanceLogsResponse{}
		}
		held = copy(buffer, buffer[whole:n])
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
	}
}

// wholeCharacters returns the length of text without an incomplete character at its end.
func wholeCharacters(text []byte) int {
	for back := 1; back < utf8.UTFMax && back <= len(text); back++ {
		if start := len(text) - back; utf8.RuneStart(text[start]) {
			if !utf8.FullRune(text[start:]) {
				return start
			}
			break
		}
	}
	return len(text)
}
