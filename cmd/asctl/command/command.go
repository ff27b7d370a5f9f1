// Package command has the commands of asctl. A command is an entry of type verb in the function of its noun; one
// function, verb.build, makes all of them work. Files are named for their noun, or for the verb that they explain.
package command

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/asctl/as/cmd/asctl/app"
	"github.com/asctl/as/cmd/asctl/manifest"
	"github.com/asctl/as/cmd/asctl/output"
	"github.com/asctl/as/cmd/asctl/resource"
)

const about = `asctl works with AS, a service that keeps groups of instances at the size they need.

A command is a noun, a verb and names. The name of a resource in a group begins with the group: web/add-two.

Environment: AS_CONTEXT, AS_ADDR, AS_NAMESPACE, AS_TOKEN, AS_TOKEN_FILE, AS_CACERT, AS_CLIENT_CERT, AS_CLIENT_KEY,
AS_TLS_SERVER_NAME, NO_COLOR. A flag wins over the environment, the environment over the context.

Exit codes: 0 success, 1 error, 2 usage, 3 not found, 4 conflict or failed precondition, 5 not authorized, 6 unavailable,
124 timed out, 130 interrupted.`

const examples = `  asctl apply -f web.yaml            create or update what the file describes
  asctl apply -f compose.yaml --hostname web=shop.example.com --wait
  asctl example                      list manifests to start from
  asctl group list
  asctl instance list web
  asctl instance logs web --since 10m
  asctl rule execute web/add-two --wait
  asctl group rollback web --wait    return to the version before the last deploy
  asctl volume backups               list the backups that "volume restore" can bring back
  asctl event watch web
  asctl explain instance i-0123456789abcdef0
  asctl doctor                       list what is late or wrong, and what to do about it
  asctl cluster up root@10.0.0.11 root@10.0.0.12 root@10.0.0.13`

// Run executes a command line and returns the exit code.
func Run(ctx context.Context, a *app.App, args []string) int {
	defer a.Close()
	a.CompletesLine = asksForCompletions(args)
	root := New(a)
	root.SetArgs(expandFileFlags(root, protectNegatives(root, args)))
	root.SetIn(a.In)
	root.SetOut(a.Out)
	root.SetErr(a.Err)
	c, err := root.ExecuteContextC(ctx)
	if err != nil && ctx.Err() != nil {
		err = app.Interrupted(err)
	}
	a.PrintError(c.CommandPath(), err)
	if err == nil {
		a.NoteDryRun()
	}
	return exitStatus(c, err)
}

// New returns the command asctl with all commands below it.
func New(a *app.App) *cobra.Command {
	root := &cobra.Command{
		Use: "asctl", Short: "Work with AS, a service that scales groups of instances", Long: about, Example: examples,
		SilenceErrors: true, SilenceUsage: true, Args: refuseUnknown, SuggestionsMinimumDistance: 2,
		RunE:              func(c *cobra.Command, _ []string) error { return c.Help() },
		CompletionOptions: cobra.CompletionOptions{DisableDefaultCmd: true}, Version: clientVersion(),
	}
	a.Flags.Register(root.PersistentFlags(), a.Env)
	root.SetUsageTemplate(strings.ReplaceAll(root.UsageTemplate(), ".FlagUsages", ".FlagUsagesWrapped 120"))
	global := &call{App: a, command: root}
	global.completeChoices("output", output.Formats)
	global.completeFlag("context", completeContexts)
	root.SetFlagErrorFunc(func(c *cobra.Command, err error) error {
		var invalid *pflag.InvalidValueError
		if errors.As(err, &invalid) {
			err = fmt.Errorf("--%s: %w", invalid.GetFlag().Name, invalidValue(invalid))
		}
		var unknown *pflag.NotExistError
		if errors.As(err, &unknown) {
			similar := manifest.Suggest(unknown.GetSpecifiedName(), flagsOf(c))
			if c.HasSubCommands() && c.Flags().NArg() > 0 { // the flag belongs to a command that does not exist
				return refuseUnknown(c, c.Flags().Args())
			}
			err = fmt.Errorf("%w%s", err, strings.Replace(similar, "mean ", "mean --", 1))
		}
		return app.Usage(err)
	})
	root.SetHelpCommand(helpCommand(root))
	root.PersistentPreRunE = func(c *cobra.Command, _ []string) error {
		a.ChangesOlderNodes = changesOlderNodes(c)
		return app.Usage(a.Flags.Read(c.Flags(), strings.Fields(c.Annotations[ownFormats])...))
	}
	for _, n := range nouns() {
		root.AddCommand(n.build(a))
	}
	for _, v := range verbsWithoutNoun() {
		root.AddCommand(v.build(a))
	}
	divideHelp(root)
	divideFlags(root)
	return root
}

// expectedValues describe the values of pflag's own types, whose errors are those of Go's parsers.
var expectedValues = map[string]string{
	"bool": "true or false", "duration": "a duration, such as 30s, 5m, 1h30m or 7d", "int": "an integer",
}

// invalidValue returns what is wrong with the value of a flag.
func invalidValue(err *pflag.InvalidValueError) error {
	value := err.GetFlag().Value
	if _, own := value.(*resource.Value); own || expectedValues[value.Type()] == "" {
		return err.Unwrap()
	}
	return fmt.Errorf("%q is not %s", err.GetValue(), expectedValues[value.Type()])
}

// refuseUnknown returns an error for a word that is not a command, with those that are similar.
func refuseUnknown(c *cobra.Command, words []string) error {
	if len(words) == 0 {
		return nil
	}
	hint := ""
	if meant := pointer(c, words); meant != "" {
		hint = ": " + meant
	} else if similar := c.SuggestionsFor(words[0]); len(similar) > 0 {
		hint = ": did you mean " + strings.Join(similar, " or ") + "?"
	}
	return app.Usagef("unknown command %q%s", words[0], hint)
}

// flagsOf returns the names of a command's flags.
func flagsOf(c *cobra.Command) []string {
	var names []string
	c.Flags().VisitAll(func(f *pflag.Flag) {
		if !f.Hidden {
			names = append(names, f.Name)
		}
	})
	return names
}

// helpCommand returns the command help. Cobra's own succeeds for commands that do not exist.
func helpCommand(root *cobra.Command) *cobra.Command {
	return &cobra.Command{
		Use: "help [COMMAND]", Short: "Show the help of a command", Example: "  asctl help group create",
		RunE: func(_ *cobra.Command, words []string) error {
			c, rest, err := root.Find(words)
			if err != nil || len(rest) > 0 && c.HasSubCommands() {
				return refuseUnknown(c, rest)
			}
			c.InitDefaultHelpFlag()
			return c.Help()
		},
	}
}

var negative = regexp.MustCompile(`^-[0-9]+%?$`)

// protectNegatives moves the negative numbers among the arguments of "group adjust" and "group set-desired" behind "--",
// where they are not read as flags. The value of a flag stays where it is.
func protectNegatives(root *cobra.Command, args []string) []string {
	takesNumber := slices.Contains(args, "adjust") || slices.Contains(args, "set-desired")
	if !takesNumber || slices.Contains(args, "--") {
		return args
	}
	c, _, _ := root.Find(args) // an unknown command is reported later
	var others, numbers []string
	for i, arg := range args {
		if negative.MatchString(arg) && i > 0 && !takesValue(c, args[i-1]) {
			numbers = append(numbers, arg)
		} else {
			others = append(others, arg)
		}
	}
	if numbers == nil {
		return args
	}
	return append(append(others, "--"), numbers...)
}

// takesValue reports whether a word is a flag whose value is the next word.
func takesValue(c *cobra.Command, word string) bool {
	name, isFlag := strings.CutPrefix(word, "--")
	if !isFlag || strings.Contains(name, "=") {
		return false
	}
	flag := c.Flag(name)
	return flag == nil || flag.NoOptDefVal == ""
}
