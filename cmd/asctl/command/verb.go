package command

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"
	"google.golang.org/protobuf/proto"

	"github.com/asctl/as/cmd/asctl/app"
	"github.com/asctl/as/cmd/asctl/client"
	"github.com/asctl/as/cmd/asctl/manifest"
	"github.com/asctl/as/cmd/asctl/resource"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// verb is a command: how it is typed, what its help says, and what it does. Most verbs call one method of the API:
// arguments and flags fill the request, and the response decides how the result is shown.
type verb struct {
	name    string
	aliases []string
	// short is one sentence. long adds what short does not say.
	short, long string
	// examples are command lines without the program's name.
	examples []string
	args     []argument
	// flags set fields of the request.
	flags []resource.Field
	// stale adds --stale; call.consistency returns its value.
	stale bool
	// watches reports that the verb heeds --watch.
	watches bool
	// setup adds flags that are not fields of the request.
	setup func(*call)
	// check completes the request and finds mistakes in it before anything is sent.
	check func(*call) error

	// method is the API's method, and request what every request of the verb has.
	method  string
	request proto.Message
	// done says what was done to the resource that the method returns: paused.
	done string
	// show shows a response that is neither an activity nor a resource.
	show func(context.Context, *call, proto.Message) error
	// run replaces the call of the method.
	run func(context.Context, *call) error
}

// call is one use of a verb.
type call struct {
	*app.App
	command *cobra.Command
	request proto.Message
	// values are the flags that set fields of the request.
	values []*resource.Value
}

// consistency returns the consistency that --stale selects.
func (c *call) consistency() pb.Consistency {
	if stale, _ := c.command.Flags().GetBool("stale"); stale {
		return pb.Consistency_STALE
	}
	return pb.Consistency_CONSISTENCY_UNSPECIFIED
}

// build returns the verb as a command of cobra.
func (v verb) build(a *app.App) *cobra.Command {
	c := &call{App: a, request: proto.Clone(v.request)}
	if v.request == nil && v.method != "" {
		c.request = client.NewRequest(v.method)
	}
	use := v.name
	for _, arg := range v.args {
		use += " " + arg.usage()
	}
	c.command = &cobra.Command{
		Use: use, Aliases: v.aliases, Short: v.short, Long: v.help(c), Example: v.exampleLines(),
		Args: func(_ *cobra.Command, words []string) error { return v.checkCount(words) },
		ValidArgsFunction: func(cmd *cobra.Command, words []string, typed string) ([]string, cobra.ShellCompDirective) {
			_ = a.Flags.Read(cmd.Flags()) // again, with the flags of the line that is completed
			return v.complete(cmd.Context(), c, words, typed)
		},
		RunE: func(cmd *cobra.Command, words []string) error {
			if c.Flags.Watch && !v.watches {
				return app.Usagef("--watch is not possible here; it works with get and list")
			}
			if err := v.read(c, words); err != nil {
				return app.Usage(err)
			}
			return v.execute(cmd.Context(), c)
		},
	}
	c.addFields(v.flags)
	if v.stale {
		c.command.Flags().Bool("stale", false, "read from the node that receives the request, without asking the leader")
	}
	if v.setup != nil {
		v.setup(c)
	}
	return c.command
}

// help returns the long help, with the choices that arguments have.
func (v verb) help(c *call) string {
	text := v.short + "."
	if v.long != "" {
		text += "\n\n" + v.long
	}
	for _, arg := range v.args {
		if arg.field.Path != "" {
			if choices := resource.NewValue(arg.field, c.request, nil).Choices(); choices != nil {
				text += "\n\n" + arg.label + " is one of " + strings.Join(choices, ", ") + "."
			}
		}
	}
	return text
}

func (v verb) exampleLines() string {
	var lines []string
	for _, example := range v.examples {
		lines = append(lines, "  asctl "+example)
	}
	return strings.Join(lines, "\n")
}

// read fills the request from the flags and the arguments.
func (v verb) read(c *call, words []string) error {
	for _, value := range c.values {
		if !value.Given() {
			continue
		}
		if err := value.Store(c.request); err != nil {
			return fmt.Errorf("--%s: %w", value.Field.Flag, err)
		}
		for _, note := range value.Rounded() {
			c.Note("warning: --%s: %s", value.Field.Flag, note)
		}
	}
	for _, value := range c.values {
		if warning := manifest.PercentWarning(c.request, value.Field.Path, value.String()); warning != "" {
			c.Note("warning: --%s: %s", value.Field.Flag, warning)
		}
	}
	for _, arg := range v.args {
		n := min(1, len(words))
		if arg.many {
			n = len(words)
		}
		if n > 0 {
			if err := arg.read(c, words[:n]); err != nil {
				return err
			}
		}
		words = words[n:]
	}
	if v.check != nil {
		return v.check(c)
	}
	return nil
}

// plainOnly is the check of verbs with one output format.
func plainOnly(c *call) error {
	if c.Flags.FormatGiven {
		return errors.New("-o is not possible: this output has one format")
	}
	return nil
}

// formatIgnored is plainOnly for the verbs that have always accepted -o.
func formatIgnored(c *call) error {
	if c.Flags.Query != nil {
		return plainOnly(c)
	}
	if c.Flags.FormatGiven {
		c.Note("warning: -o has no effect: this output has one format")
	}
	return nil
}

func (v verb) execute(ctx context.Context, c *call) error {
	if v.run != nil {
		return v.run(ctx, c)
	}
	response, err := c.Call(ctx, v.method, c.request)
	if err != nil {
		return err
	}
	if v.show != nil {
		return v.show(ctx, c, response)
	}
	if activity, ok := response.(*pb.Activity); ok {
		return c.ShowStarted(ctx, activity)
	}
	return c.ShowChanged(ctx, resource.KindOf(response), response, v.done)
}
