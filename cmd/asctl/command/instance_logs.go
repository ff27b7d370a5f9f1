package command

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"regexp"
	"strings"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/asctl/as/cmd/asctl/app"
	"github.com/asctl/as/cmd/asctl/output"
	"github.com/asctl/as/cmd/asctl/resource"
	"github.com/asctl/as/internal/sys/units"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

func logsVerb() verb {
	var tail int32
	var since, until string
	var sources logSources
	var view logView
	return verb{
		name: "logs", short: "Print what an instance, some groups or a Compose project wrote to standard output and error",
		long: `Output is also kept for some time after the instance has ended. For a group, each line begins with the id of its
instance. The last five instances that ended within an hour are included; with --since, all that ended since then.

Only containers have a time for each line, so that a group's lines are merged by time. Other machines are printed one
after the other, and --since may print older lines, too.

Before a name that ends in .yaml, .yml or .json, -f means --filename. The arguments are then services; without any, all
services are printed. With a file or several groups, each line begins with GROUP/INSTANCE.`,
		examples: []string{
			"instance logs web/i-0123456789abcdef0 --tail 20", "instance logs web --since 10m -f",
			"instance logs web --since 9h --until 8h --timestamps", "instance logs web worker",
			"instance logs -f compose.yaml --follow",
		},
		request: &pb.StreamInstanceLogsRequest{},
		args:    []argument{sources.argument()},
		setup: func(c *call) {
			flags := c.command.Flags()
			flags.BoolP("follow", "f", false, "go on with new output until the instance is gone; for a group, also with new instances")
			flags.Int32Var(&tail, "tail", -1, "begin with the last `lines` of each instance; -1: all that is kept")
			flags.StringVar(&since, "since", "", "leave out what was written before this `time`, such as 10m (ago) or 2026-01-31T18:00:00Z")
			flags.StringVar(&until, "until", "", "leave out what was written after this `time`; --tail then counts back from it")
			flags.BoolVar(&view.showsTimes, "timestamps", false, "print the time of each line, in UTC")
			sources.addFlags(c)
		},
		check: func(c *call) (err error) {
			r := c.request.(*pb.StreamInstanceLogsRequest)
			r.Follow, _ = c.command.Flags().GetBool("follow")
			if tail < -1 {
				return fmt.Errorf("--tail must be -1 or more, got %d", tail)
			}
			if tail >= 0 {
				r.TailLines = &tail
			}
			if since != "" {
				r.SinceTime, err = parsePast("--since", since, c.Now())
			}
			if until != "" && err == nil {
				view.until, err = parseUntil(until, r, c.Now())
			}
			return cmp.Or(sources.check(c), err)
		},
		run: func(ctx context.Context, c *call) error {
			if err := sources.readProject(ctx, c); err != nil {
				return err
			}
			if len(sources.groups) > 0 {
				return printGroupLogs(ctx, c, &sources, &view)
			}
			if view.needsTimes() {
				return printLogLines(ctx, c, &view)
			}
			return printLogs(ctx, c)
		},
	}
}

// instanceID is never taken for a group: the error then tells that the group is missing.
var instanceID = regexp.MustCompile(`^i-[0-9a-f]{17}$`)

// groupOrInstance is the name of an instance, which goes into the request, or that of a group.
func groupOrInstance(group *string) argument {
	arg := nameIn("name", resource.Instances)
	readInstance := arg.read
	arg.label, arg.read = "GROUP[/INSTANCE]", func(c *call, words []string) error {
		if name, err := c.FullName(resource.Groups, words[0]); err == nil && !instanceID.MatchString(words[0]) {
			*group = name
			return nil
		}
		return readInstance(c, words)
	}
	return arg
}

func parsePast(flag, text string, now time.Time) (*timestamppb.Timestamp, error) {
	if age, err := units.ParseDuration(text); err == nil && age >= 0 {
		return timestamppb.New(now.Add(-age)), nil
	}
	if t, err := resource.ParseTime(text); err == nil {
		return t, nil
	}
	return nil, fmt.Errorf("%s: %q is neither an age, such as 10m, nor a time, such as 2026-01-31T18:00:00Z", flag, text)
}

func parseUntil(text string, r *pb.StreamInstanceLogsRequest, now time.Time) (time.Time, error) {
	until, err := parsePast("--until", text, now)
	switch {
	case err != nil:
		return time.Time{}, err
	case r.Follow:
		return time.Time{}, errors.New("--until and --follow exclude each other")
	case r.SinceTime != nil && until.AsTime().Before(r.SinceTime.AsTime()):
		return time.Time{}, errors.New("--until is before --since; for the hour before the last, use --since 2h --until 1h")
	}
	return until.AsTime(), nil
}

func printLogLines(ctx context.Context, c *call, view *logView) error {
	for line, err := range view.lines(ctx, c, c.request.(*pb.StreamInstanceLogsRequest)) {
		if err != nil {
			return err
		}
		view.warnOfMissingTimes(line, c.Note)
		if err := c.WriteLog(view.format(line)); err != nil {
			return err
		}
	}
	return nil
}

func printLogs(ctx context.Context, c *call) error {
	return readLog(ctx, c, c.request.(*pb.StreamInstanceLogsRequest), func(part *pb.StreamInstanceLogsResponse) error {
		return c.WriteLog(part.Text)
	})
}

// readLog calls use with each part of a log.
func readLog(
	ctx context.Context, c *call, r *pb.StreamInstanceLogsRequest, use func(*pb.StreamInstanceLogsResponse) error,
) error {
	return app.Stream(ctx, c.App, func(ctx context.Context, conn grpc.ClientConnInterface) (grpc.ServerStreamingClient[pb.StreamInstanceLogsResponse], error) {
		return pb.NewInstanceServiceClient(conn).StreamInstanceLogs(ctx, r)
	}, use)
}

// linesDescribed is the number of lines of the log in the description of an instance.
const linesDescribed = 5

// describeLog adds where an instance works and writes, and its last output, or why there is none.
func describeLog(ctx context.Context, c *call, d *output.Description, instance string) {
	r := &pb.StreamInstanceLogsRequest{Name: instance, TailLines: proto.Int32(linesDescribed)}
	text := ""
	err := readLog(ctx, c, r, func(part *pb.StreamInstanceLogsResponse) error {
		d.Fact("Working directory", part.WorkingDirectory)
		d.Fact("Log", part.File)
		text += part.Text
		return nil
	})
	if err != nil {
		d.Fact("Log", status.Convert(err).Message())
	}
	var rows [][]string
	for line := range strings.Lines(text) {
		rows = append(rows, []string{strings.TrimRight(line, "\n")})
	}
	d.Table("Last output", rows)
}
