package command

import (
	"context"
	"fmt"

	"google.golang.org/protobuf/proto"

	"github.com/asctl/as/cmd/asctl/resource"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

func jobVerbs() []verb {
	job, example := []argument{nameIn("name", resource.Jobs)}, resource.Jobs.Example.Name
	return []verb{{
		name: "run", short: "Run a command once, in a new machine of a group's configuration",
		long: "It prints the output and exits with the command's exit code, or with 125 for any other failure.\n" +
			"Ctrl-C (130) and --timeout (124) end only the waiting. With -o, it prints the job instead of the output.\n" +
			"A job has no standard input, and its output is a text log. To load or write a dump, use \"instance exec\".",
		examples: []string{"job run web -- ./manage.py migrate", "job run web --detach --job-timeout 2h -- ./report"},
		method:   "RunJob", show: showJob,
		args: []argument{
			nameIn("parent", resource.Groups), valuesIn("-- COMMAND", resource.Field{Path: "command", Verbatim: true}),
		},
		flags: []resource.Field{
			{Flag: "job-timeout", Path: "timeout", Usage: "time that the job may take (default 1h)"},
			{Flag: "in-instance", Path: "in_instance", Usage: "run in the newest instance in service, not in a new machine"},
		},
		setup: func(c *call) {
			passExitCode(c)
			c.command.Flags().BoolP("detach", "d", false, "print the job's name, and do not wait")
		},
	}, {
		name: "logs", short: "Print the output of a job", examples: []string{"job logs " + example},
		args: job, request: &pb.StreamJobLogsRequest{}, check: plainOnly,
		flags: []resource.Field{{Flag: "tail", Path: "tail_lines", Usage: "begin with the last `lines`"}},
		setup: func(c *call) {
			c.command.Flags().BoolVarP(&c.request.(*pb.StreamJobLogsRequest).Follow, "follow", "f", false, "go on to its end")
		},
		run: func(ctx context.Context, c *call) error {
			return c.ReadJobLog(ctx, c.request.(*pb.StreamJobLogsRequest), c.WriteLog)
		},
	}, {
		name: "cancel", short: "Stop a job", examples: []string{"job cancel " + example},
		method: "CancelJob", args: job, done: "cancelled",
	}}
}

func showJob(ctx context.Context, c *call, m proto.Message) error {
	defer c.WarnOfUnreadInput() // by then, the other end of a pipe has had time to write
	if detach, _ := c.command.Flags().GetBool("detach"); detach || c.Flags.DryRun {
		return c.ShowChanged(ctx, resource.Jobs, m, "created")
	}
	j, err := c.WaitForJob(ctx, m.(*pb.Job))
	if err == nil && c.Flags.FormatGiven {
		err = c.Printer().One(j, resource.Jobs.Columns)
	}
	if err != nil {
		return err
	}
	if j.ExitCode == nil {
		return fmt.Errorf("job %s is %s: %s", resource.ShortName(j.Name), j.State, j.Reason)
	}
	if *j.ExitCode > 128 && j.Reason != "" { // after a signal, the command cannot say why itself
		c.Note("job %s is %s: %s", resource.ShortName(j.Name), j.State, j.Reason)
	}
	return commandExit(*j.ExitCode)
}
