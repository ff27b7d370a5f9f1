package command

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/asctl/as/cmd/asctl/output"
	"github.com/asctl/as/cmd/asctl/resource"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// eventFilter selects the events that "event watch" and "event list" show.
type eventFilter struct {
	group string // as typed
	types []string
	limit int

	wanted []pb.Event_Type
}

func watchEventsVerb() verb {
	var f eventFilter
	return verb{
		name: "watch", short: "Show events as they happen, until Ctrl-C",
		long:     "If the node that sends the events dies, another node continues without a gap.",
		examples: []string{"event watch web", "event watch --after 0 --type ACTIVITY_ENDED"},
		request:  &pb.WatchEventsRequest{AfterIndex: -1}, watches: true,
		args: []argument{f.groupArgument()},
		flags: []resource.Field{{
			Flag: "after", Path: "after_index",
			Usage: "`index` after which to begin; 0: the oldest event that is kept, -1: the next event (default -1)",
		}},
		setup: func(c *call) {
			f.addFlags(c)
			c.command.Flags().IntVar(&f.limit, "limit", 0, "number of events after which to end; 0: no limit")
		},
		check: f.checkWatch,
		run:   f.watch,
	}
}

func (f *eventFilter) groupArgument() argument {
	return argument{
		label: "GROUP", optional: true, complete: completeNames(resource.Groups),
		read: func(_ *call, words []string) error {
			if f.group != "" && f.group != words[0] {
				return fmt.Errorf("GROUP %s and --group %s differ", words[0], f.group)
			}
			f.group = words[0]
			return nil
		},
	}
}

func (f *eventFilter) addFlags(c *call) {
	flags := c.command.Flags()
	flags.StringVar(&f.group, "group", "", "show only events of a `group`")
	flags.StringSliceVar(&f.types, "type", nil,
		"show only events of a `type`, such as ACTIVITY_ENDED; may be repeated")
	c.completeFlag("group", completeNames(resource.Groups))
	c.completeChoices("type", resource.EnumValues(pb.Event_Type(0).Descriptor()))
}

func (f *eventFilter) checkWatch(c *call) error {
	r := c.request.(*pb.WatchEventsRequest)
	if r.AfterIndex < -1 {
		return fmt.Errorf("--after must be -1 or more, got %d", r.AfterIndex)
	}
	return f.check(c, &r.Namespace, &r.Group)
}

// check reads the flags, and sets the namespace and the group of a request.
func (f *eventFilter) check(c *call, namespace, group *string) error {
	*namespace = c.Flags.Namespace
	if f.group != "" {
		name, err := c.FullName(resource.Groups, f.group)
		if err != nil {
			return err
		}
		*namespace = resource.NamespaceIn(name)
		*group = output.Last(name)
	}
	for _, name := range f.types {
		eventType, err := resource.ParseEnum[pb.Event_Type](name)
		if err != nil {
			return fmt.Errorf("--type: %w", err)
		}
		f.wanted = append(f.wanted, eventType)
	}
	switch {
	case f.limit < 0:
		return fmt.Errorf("--limit must not be negative, got %d", f.limit)
	case c.Flags.Format == output.Name:
		return errors.New("-o name is not possible: events have no names")
	}
	return nil
}

// noteMissing notes that the group or namespace whose events a command waits for does not exist.
func (c *call) noteMissing(ctx context.Context, r *pb.WatchEventsRequest) {
	if r.Group == "" && !c.Flags.NamespaceGiven {
		return // the default namespace exists
	}
	conn, err := c.Connect()
	if err != nil {
		return
	}
	namespace := resource.NamespaceName(r.Namespace)
	if r.Group == "" {
		if _, err := resource.Namespaces.Get(ctx, conn, namespace, pb.Consistency_STALE); status.Code(err) == codes.NotFound {
			c.Note("namespace %s does not exist; waiting for its events", r.Namespace)
		}
		return
	}
	if _, err := resource.Groups.Get(ctx, conn, namespace+"/groups/"+r.Group, pb.Consistency_STALE); status.Code(err) == codes.NotFound {
		c.Note("group %s does not exist in namespace %s; waiting for its events", r.Group, r.Namespace)
	}
}

// errLimit ends watching when --limit is reached.
var errLimit = errors.New("limit reached")

func (f *eventFilter) watch(ctx context.Context, c *call) error {
	c.noteMissing(ctx, c.request.(*pb.WatchEventsRequest))
	show := eventPrinter(c)
	shown := 0
	err := c.Follow(ctx, c.request.(*pb.WatchEventsRequest), func(e *pb.Event) error {
		if len(f.wanted) > 0 && !slices.Contains(f.wanted, e.Type) {
			return nil
		}
		if err := show(e); err != nil {
			return err
		}
		if shown++; shown == f.limit {
			return errLimit
		}
		return nil
	})
	if errors.Is(err, errLimit) {
		return nil
	}
	return err
}

// eventRow has fixed widths, which long values exceed: the widest row of a stream is not known in advance.
const eventRow = "%-8s  %-24s  %-12s  %-20s  %s\n"

// eventPrinter returns a function that writes an event: as a JSON object in one line, as a YAML document, or as a row.
func eventPrinter(c *call) func(*pb.Event) error {
	switch c.Flags.Format {
	case output.JSON:
		p := c.Printer()
		p.Compact = true
		return func(e *pb.Event) error { return p.One(e, nil) }
	case output.YAML:
		return func(e *pb.Event) error { return c.Printer().One(e, nil) }
	}
	if !c.Flags.NoHeaders {
		fmt.Fprintf(c.Out, eventRow, "INDEX", "TIME", "GROUP", "TYPE", "MESSAGE")
	}
	return func(e *pb.Event) error {
		index, group := strconv.FormatInt(e.Index, 10), cmp.Or(e.Group, "-")
		text := strings.Join(eventWords(e, c.Flags.Format == output.Wide), "  ")
		_, err := fmt.Fprintf(c.Out, eventRow, index, output.Millis(e.Time), group, e.Type.String(), output.Escape(text))
		return err
	}
}

// eventWords returns what happened, beginning with the resource that it happened to.
func eventWords(e *pb.Event, wide bool) []string {
	state := ""
	if e.State != pb.Instance_STATE_UNSPECIFIED {
		state = e.State.String()
	}
	words := []string{e.Instance, cmp.Or(e.Step, state)}
	if !strings.Contains(e.Message, e.Subject) {
		words = append(words, e.Subject)
	}
	words = append(words, e.Message)
	if wide {
		if e.Activity != "" {
			words = append(words, "activity="+e.Activity)
		}
		if e.Rule != "" {
			words = append(words, "rule="+e.Rule)
		}
		for _, key := range slices.Sorted(maps.Keys(e.Attributes)) {
			words = append(words, key+"="+e.Attributes[key])
		}
	}
	return slices.DeleteFunc(words, func(word string) bool { return word == "" })
}
