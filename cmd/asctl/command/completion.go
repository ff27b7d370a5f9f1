package command

import (
	"context"
	"fmt"
	"slices"

	"github.com/spf13/cobra"
)

func completionVerb() verb {
	shell := ""
	return verb{
		name: "completion", short: "Write the completion script of a shell",
		long: `The script completes commands, flags, and the names of resources on the server.

  bash:  source <(asctl completion bash)
  zsh:   asctl completion zsh > "${fpath[1]}/_asctl"
  fish:  asctl completion fish > ~/.config/fish/completions/asctl.fish`,
		examples: []string{"completion bash"},
		args: []argument{{
			label: "bash|zsh|fish",
			complete: func(context.Context, *call, []string, string) ([]string, bool) {
				return []string{"bash", "zsh", "fish"}, false
			},
			read: func(_ *call, words []string) error {
				shell = words[0]
				if shell != "bash" && shell != "zsh" && shell != "fish" {
					return fmt.Errorf("%q is not one of bash, zsh, fish", shell)
				}
				return nil
			},
		}},
		run: func(_ context.Context, c *call) error {
			root := c.command.Root()
			switch shell {
			case "bash":
				return root.GenBashCompletionV2(c.Out, true)
			case "zsh":
				return root.GenZshCompletion(c.Out)
			}
			return root.GenFishCompletion(c.Out, true)
		},
	}
}

// asksForCompletions reports whether a completion script has written the arguments. An alias may put flags before its word.
func asksForCompletions(args []string) bool {
	return slices.Contains(args, cobra.ShellCompRequestCmd) || slices.Contains(args, cobra.ShellCompNoDescRequestCmd)
}

func (c *call) completeChoices(flag string, choices []string) {
	c.registerCompletion(flag, cobra.FixedCompletions(choices, cobra.ShellCompDirectiveNoFileComp))
}

func (c *call) completeFlag(flag string, complete completer) {
	c.registerCompletion(flag, func(cmd *cobra.Command, words []string, typed string) ([]string, cobra.ShellCompDirective) {
		_ = c.Flags.Read(cmd.Flags()) // again, with the flags of the line that is completed
		completions, partial := complete(cmd.Context(), c, words, typed)
		return completions, directive(partial)
	})
}

// registerCompletion gives cobra the completion only if it is needed. cobra never forgets one, so all commands and their
// connection would stay in the memory of a process that calls Run again and again.
func (c *call) registerCompletion(flag string, completion cobra.CompletionFunc) {
	if c.CompletesLine {
		_ = c.command.RegisterFlagCompletionFunc(flag, completion)
	}
}
