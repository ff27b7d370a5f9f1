package command

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"slices"
	"strings"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	"github.com/asctl/as/cmd/asctl/app"
	"github.com/asctl/as/cmd/asctl/output"
	"github.com/asctl/as/cmd/asctl/resource"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

func explainVerbs() []verb {
	instance := argument{label: "GROUP/INSTANCE|INSTANCE", complete: completeNames(resource.Instances)}
	instance.read = func(c *call, words []string) error {
		id := words[0]
		if !strings.Contains(id, "/") && resource.CheckID(id) == nil {
			c.request.(*pb.ExplainInstanceRequest).Name = id // findInstance completes it
			return nil
		}
		return nameIn("name", resource.Instances).read(c, words)
	}
	return []verb{
		{
			name: "group", short: "Explain why a group has its capacity, what it does, and what holds it back",
			long:     "If something is wrong, the first sentence names the cause, and the last lines say what to do.",
			examples: []string{"explain group web", "explain group web --verbose"},
			method:   "ExplainGroup", args: []argument{nameIn("name", resource.Groups)}, stale: true,
			check: func(c *call) error {
				c.request.(*pb.ExplainGroupRequest).Consistency = c.consistency()
				return nil
			},
			setup: func(c *call) {
				c.command.Flags().Bool("verbose", false, "also show the rules' arithmetic, the activities and the ids")
			},
			show: showExplanation,
		},
		{
			name: "instance", short: "Explain why an instance was launched, why it is in its state, and what comes next",
			examples: []string{"explain instance web/i-0123456789abcdef0", "explain instance i-0123456789abcdef0"},
			method:   "ExplainInstance", args: []argument{instance}, stale: true,
			run: func(ctx context.Context, c *call) error {
				r := c.request.(*pb.ExplainInstanceRequest)
				r.Consistency = c.consistency()
				if err := findInstance(ctx, c, r); err != nil {
					return err
				}
				explanation, err := c.Call(ctx, "ExplainInstance", r)
				if err != nil {
					return err
				}
				return showExplanation(ctx, c, explanation)
			},
		},
	}
}

// findInstance replaces an instance's id in the request by its full name. It asks each group of the namespace.
func findInstance(ctx context.Context, c *call, r *pb.ExplainInstanceRequest) error {
	if strings.Contains(r.Name, "/") {
		return nil
	}
	conn, err := c.Connect()
	if err != nil {
		return err
	}
	_, groups, err := resource.Groups.List(ctx, conn, resource.Query{Parent: c.Namespace(), Consistency: r.Consistency}, 0)
	if err != nil {
		return err
	}
	for _, g := range groups {
		name := resource.NameOf(g) + "/instances/" + r.Name
		_, err := resource.Instances.Get(ctx, conn, name, r.Consistency)
		if status.Code(err) != codes.NotFound {
			r.Name = name
			return err
		}
	}
	return app.Exit{Code: app.ExitNotFound, Err: fmt.Errorf(
		"instance %s does not exist in any group of namespace %s", r.Name, c.Flags.Namespace)}
}

func showExplanation(_ context.Context, c *call, m proto.Message) error {
	e := m.(*pb.Explanation)
	switch {
	case c.AsDocument():
		return c.Printer().One(e, nil)
	case c.Flags.Format == output.Name:
		_, err := fmt.Fprintln(c.Out, e.Resource)
		return err
	}
	var b strings.Builder
	writeOverview(&b, e)
	// An instance has no overview.
	if verbose, _ := c.command.Flags().GetBool("verbose"); verbose || len(e.Overview) == 0 {
		writeStatements(&b, e)
	}
	_, err := io.WriteString(c.Out, output.Escape(b.String()))
	return err
}

// writeOverview writes a sentence on each line, and then what to do.
func writeOverview(b *strings.Builder, e *pb.Explanation) {
	fmt.Fprintln(b, cmp.Or(strings.Join(e.Overview, "\n"), e.Summary))
	if e.Advice != "" || e.Command != "" {
		b.WriteString("\n")
	}
	for _, line := range [][2]string{{"fix", e.Advice}, {"do", e.Command}} {
		if line[1] != "" {
			fmt.Fprintf(b, "%-5s %s\n", line[0]+":", line[1])
		}
	}
}

// topics are the titles of an explanation's parts.
var topics = map[pb.Statement_Topic]string{
	pb.Statement_ORIGIN:  "Why it is there",
	pb.Statement_HISTORY: "What happened",
	pb.Statement_PRESENT: "Now",
	pb.Statement_PROBLEM: "What is wrong",
	pb.Statement_NEXT:    "What comes next",
	pb.Statement_END:     "Why it left",
}

// writeStatements writes the sentences that the overview lacks, by topic. The commands that show what they mention follow
// them, each once.
func writeStatements(b *strings.Builder, e *pb.Explanation) {
	var order []pb.Statement_Topic
	parts := map[pb.Statement_Topic]*strings.Builder{}
	linked := map[string]bool{}
	for _, s := range e.Statements {
		if slices.Contains(e.Overview, s.Text) {
			continue
		}
		if parts[s.Topic] == nil {
			order, parts[s.Topic] = append(order, s.Topic), &strings.Builder{}
		}
		writeStatement(parts[s.Topic], s, linked)
	}
	for _, topic := range order {
		fmt.Fprintf(b, "\n%s:\n%s", cmp.Or(topics[topic], topic.String()), parts[topic])
	}
}

func writeStatement(b *strings.Builder, s *pb.Statement, linked map[string]bool) {
	b.WriteString("  ")
	// A sentence that contains its time is not preceded by it.
	if s.Time != nil && !strings.Contains(s.Text, s.Time.AsTime().UTC().Format("2006-01-02T15:04:05")) {
		b.WriteString(output.Time(s.Time) + "  ")
	}
	fmt.Fprintln(b, s.Text)
	for _, link := range s.Links {
		if line := commandFor(link); !linked[line] {
			linked[line] = true
			fmt.Fprintf(b, "    %s\n", line)
		}
	}
}

// commandFor returns the command that shows the resource of a link.
func commandFor(link *pb.Statement_Link) string {
	for _, k := range resource.Kinds {
		if link.Kind == k.Noun || link.Kind == "lifecycle-hook" && k == resource.Hooks {
			return resource.CommandOn(link.Name, k.Noun+" describe")
		}
	}
	return link.Kind + " " + link.Name
}
