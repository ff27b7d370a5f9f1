package command

import (
	"context"

	"google.golang.org/protobuf/proto"

	"github.com/asctl/as/cmd/asctl/output"
	"github.com/asctl/as/cmd/asctl/resource"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

func listEventsVerb() verb {
	var f eventFilter
	return verb{
		name: "list", aliases: []string{"ls"}, short: "List past events, the newest first",
		examples: []string{"event list web --type GROUP_UPDATED", "event list --before 5200"},
		method:   "QueryEvents", stale: true,
		args: []argument{f.groupArgument()},
		flags: []resource.Field{
			{Flag: "before", Path: "before_index", Usage: "list only events before this `index`"},
			{Flag: "limit", Path: "limit", Usage: "largest `number` of events to list, at most 500 (default 100)"},
		},
		setup: f.addFlags,
		check: func(c *call) error {
			r := c.request.(*pb.QueryEventsRequest)
			err := f.check(c, &r.Namespace, &r.Group)
			r.Types = f.wanted
			r.Consistency = c.consistency()
			return err
		},
		show: showEvents,
	}
}

func showEvents(_ context.Context, c *call, response proto.Message) error {
	page := response.(*pb.QueryEventsResponse)
	show := eventPrinter(c)
	for _, e := range page.GetEvents() {
		if err := show(e); err != nil {
			return err
		}
	}
	if next := page.GetNextBeforeIndex(); next > 0 {
		c.Note("--before %d lists older events", next)
	} else if since := page.GetCompleteSince(); since != nil {
		c.Note("most events before %s are deleted; `asctl activity list GROUP` goes further back", output.Millis(since))
	}
	return nil
}
