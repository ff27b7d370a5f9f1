package command

import (
	"context"
	"errors"
	"fmt"

	"google.golang.org/grpc"

	"github.com/asctl/as/cmd/asctl/app"
	"github.com/asctl/as/cmd/asctl/output"
	"github.com/asctl/as/cmd/asctl/resource"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

func auditVerbs() []verb {
	return []verb{{
		name: "tail", short: "Show who changed what, and which calls were denied",
		long: "Each node has a record of the calls that it decided, if its configuration has audit. The leader decides changes;\n" +
			"--addr chooses the node.",
		examples: []string{"audit tail", "audit tail -f --lines 100 -o json"},
		request:  &pb.TailAuditLogRequest{},
		flags:    []resource.Field{{Flag: "lines", Path: "tail_lines", Usage: "begin with this number of entries from the end (default 10)"}},
		setup: func(c *call) {
			c.command.Flags().BoolP("follow", "f", false, "go on with new entries until Ctrl-C")
		},
		check: func(c *call) error {
			c.request.(*pb.TailAuditLogRequest).Follow, _ = c.command.Flags().GetBool("follow")
			if c.Flags.Format == output.Name {
				return errors.New("-o name is not possible: entries have no names")
			}
			return nil
		},
		run: tailAuditLog,
	}}
}

func tailAuditLog(ctx context.Context, c *call) error {
	return app.Stream(ctx, c.App, func(ctx context.Context, conn grpc.ClientConnInterface) (grpc.ServerStreamingClient[pb.AuditEntry], error) {
		stream, err := pb.NewAuditServiceClient(conn).TailAuditLog(ctx, c.request.(*pb.TailAuditLogRequest))
		if err != nil {
			return nil, err
		}
		header, _ := stream.Header() // Recv returns the error
		for _, node := range header.Get("as-node") {
			c.Note("this is the audit log of node %s; a change is in that of the node that led at the time", node)
		}
		return stream, nil
	}, func(e *pb.AuditEntry) error { return showAuditEntry(c, e) })
}

func showAuditEntry(c *call, e *pb.AuditEntry) error {
	if c.AsDocument() {
		p := c.Printer()
		p.Compact = true
		return p.One(e, nil)
	}
	line := fmt.Sprintf("%s  %-7s  %s  %s", output.Millis(e.Time), e.Decision, output.Last(e.Method), e.Resource)
	for _, part := range []struct{ name, value string }{{"by", e.Principal}, {"from", e.Source}, {"reason", e.Reason}, {"node", e.Node}} {
		if part.value != "" {
			line += fmt.Sprintf("  %s=%q", part.name, part.value)
		}
	}
	if len(e.Command) > 0 {
		line += fmt.Sprintf("  command=%q", e.Command)
	}
	_, err := fmt.Fprintln(c.Out, output.Escape(line))
	return err
}
