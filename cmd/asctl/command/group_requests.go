package command

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/asctl/as/cmd/asctl/app"
	"github.com/asctl/as/cmd/asctl/client"
	"github.com/asctl/as/cmd/asctl/output"
	"github.com/asctl/as/cmd/asctl/resource"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

const (
	// maxRequests is the most that one response has.
	maxRequests = 1000
	// requestsInterval is how often a followed group is asked for new requests.
	requestsInterval = time.Second
)

func requestsVerb() verb {
	var since string
	var follow bool
	return verb{
		name: "requests", short: "Show the recent requests that the built-in balancer received for a group",
		long: `Each node keeps its newest 10,000 requests in memory, and for each group the newest 100 that got 5xx and 100 that took over a
second. The rows of all nodes are merged by the time of their end, in UTC. Nodes that do not respond are named.

WAIT is the time in the balancer's queue. REASON says why AS itself responded. Status 499 means that the client left
first. Paths have no query. -o wide adds the node and the X-Request-Id.`,
		examples: []string{
			"group requests web", "group requests web --status 5xx --since 10m", "group requests web --slower 1s --follow",
		},
		request: &pb.QueryRequestsRequest{},
		args:    []argument{nameIn("parent", resource.Groups)},
		flags: []resource.Field{
			{Flag: "status", Path: "status", Usage: "only requests with this status, such as 404, or of this class, such as 5xx"},
			{Flag: "slower", Path: "slower_than", Usage: "only requests that took longer than this"},
			{Flag: "limit", Path: "limit", Usage: "show at most this many of the newest requests, up to 1000 (default 100)"},
		},
		setup: func(c *call) {
			flags := c.command.Flags()
			flags.StringVar(&since, "since", "", "leave out requests before this `time`, such as 10m (ago) or 2026-01-31T18:00:00Z")
			flags.BoolVarP(&follow, "follow", "f", false, "go on with new requests until Ctrl-C")
		},
		check: func(c *call) (err error) {
			if c.Flags.Format == output.Name {
				return errors.New("-o name is not possible: requests have no names")
			}
			if since != "" {
				c.request.(*pb.QueryRequestsRequest).SinceTime, err = parsePast("--since", since, c.Now())
			}
			return err
		},
		run: func(ctx context.Context, c *call) error {
			g := &groupRequests{call: c, query: c.request.(*pb.QueryRequestsRequest)}
			if follow {
				return g.follow(ctx)
			}
			return g.print(ctx)
		},
	}
}

// groupRequests prints the recent requests of a group. Notes go to standard error.
type groupRequests struct {
	*call
	query     *pb.QueryRequestsRequest
	missing   []string // the nodes that the last response lacked
	hasHeader bool     // it has been printed
}

func (g *groupRequests) fetch(ctx context.Context) (*pb.QueryRequestsResponse, error) {
	response, err := g.Call(ctx, "QueryRequests", g.query)
	if err != nil {
		return nil, err
	}
	return response.(*pb.QueryRequestsResponse), nil
}

func (g *groupRequests) print(ctx context.Context) error {
	response, err := g.fetch(ctx)
	if err != nil {
		return err
	}
	if len(response.Requests) > 0 || g.AsDocument() {
		printer := g.Printer()
		printer.Style.Width = 0 // a reason is not cut
		err = printer.List(response, requestRows(response), requestColumns)
	} else {
		g.Note("no requests found")
	}
	g.noteMissing(response)
	g.noteReach(response)
	return err
}

// follow prints the newest requests, and then those that end, until ctx or --timeout ends.
func (g *groupRequests) follow(ctx context.Context) error {
	if g.Flags.Timeout > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, g.Flags.Timeout)
		defer cancel()
	}
	var err error
	for err == nil {
		err = g.printNew(ctx)
		if err == nil {
			err = client.Sleep(ctx, requestsInterval)
		}
	}
	if deadline, ok := ctx.Deadline(); ok && time.Until(deadline) <= 0 {
		return app.Exit{Code: app.ExitTimedOut}
	}
	return cmp.Or(ctx.Err(), err)
}

// printNew prints the requests that have ended since its last call.
func (g *groupRequests) printNew(ctx context.Context) error {
	response, err := g.fetch(ctx)
	if err != nil {
		return err
	}
	g.noteMissing(response)
	if g.query.Cursor == "" {
		g.noteReach(response)
	} else if response.OmittedCount > 0 {
		g.Note("requests come too fast: %d or more are left out; narrow them with --status or --slower", response.OmittedCount)
	}
	g.query.Cursor = response.NextCursor
	g.query.Limit = maxRequests
	return g.appendRows(requestRows(response))
}

// appendRows continues the table, or prints a document for each request.
func (g *groupRequests) appendRows(rows []proto.Message) error {
	printer := g.Printer()
	if g.AsDocument() {
		printer.Compact = true
		for _, row := range rows {
			if err := printer.One(row, nil); err != nil {
				return err
			}
		}
		return nil
	}
	if len(rows) == 0 {
		return nil
	}
	printer.Style.Width = 0
	printer.Style.NoHeader = printer.Style.NoHeader || g.hasHeader
	g.hasHeader = true
	return printer.Several(rows, requestColumns)
}

// noteMissing names the nodes that were not missing from the last response, too.
func (g *groupRequests) noteMissing(response *pb.QueryRequestsResponse) {
	var missing []string
	for _, m := range response.MissingNodes {
		if !slices.Contains(g.missing, m.Node) {
			g.Note("warning: the requests of node %s are missing: %s", m.Node, m.Reason)
		}
		missing = append(missing, m.Node)
	}
	g.missing = missing
}

// noteReach says how far back the rows reach.
func (g *groupRequests) noteReach(response *pb.QueryRequestsResponse) {
	if response.OmittedCount > 0 {
		g.Note("only the newest requests are shown; raise --limit to see %d more", response.OmittedCount)
	}
	all := output.Time(response.AllSinceTime)
	failedOrSlow := output.Time(response.FailedOrSlowSinceTime)
	reach := "the nodes have all requests since " + all
	if failedOrSlow != all {
		reach += ", and those that got 5xx or took over 1s since " + failedOrSlow
	}
	g.Note("%s", reach)
}

func requestRows(response *pb.QueryRequestsResponse) (rows []proto.Message) {
	for _, r := range response.Requests {
		rows = append(rows, r)
	}
	return rows
}

// requestColumns has the columns of a steady width first, so that the chunks of --follow line up as far as they can.
var requestColumns = slices.Concat(
	[]output.Column{
		requestColumn("TIME", 0, func(r *pb.RecentRequest) string { return output.Millis(r.Time) }),
		requestColumn("STATUS", 0, func(r *pb.RecentRequest) string { return strconv.Itoa(int(r.Status)) }),
		requestColumn("DURATION", 0, func(r *pb.RecentRequest) string { return output.Took(r.Duration.AsDuration()) }),
		requestColumn("WAIT", len("10.25s"), func(r *pb.RecentRequest) string { return output.Took(r.Wait.AsDuration()) }),
		requestColumn("INSTANCE", len("i-0123456789abcdef0"), (*pb.RecentRequest).GetInstance),
		requestColumn("VERSION", 0, requestVersion),
	},
	output.InWide(
		requestColumn("NODE", 0, (*pb.RecentRequest).GetNode),
		requestColumn("ID", 0, (*pb.RecentRequest).GetRequestId),
	),
	[]output.Column{
		requestColumn("CLIENT", len("255.255.255.255"), (*pb.RecentRequest).GetClient),
		requestColumn("METHOD", 0, (*pb.RecentRequest).GetMethod),
		output.Col("HOST", (*pb.RecentRequest).GetHost),
		output.Col("PATH", (*pb.RecentRequest).GetPath),
		output.Col("REASON", (*pb.RecentRequest).GetReason),
	},
)

// requestColumn returns a column that is at least as wide as its title and as width, also in a chunk without titles.
func requestColumn(title string, width int, value func(*pb.RecentRequest) string) output.Column {
	return output.Col(title, func(r *pb.RecentRequest) string {
		return fmt.Sprintf("%-*s", max(width, len(title)), cmp.Or(value(r), "-"))
	})
}

func requestVersion(r *pb.RecentRequest) string {
	if r.Version == 0 {
		return ""
	}
	return strconv.Itoa(int(r.Version))
}
