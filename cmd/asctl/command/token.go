package command

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/asctl/as/cmd/asctl/output"
	"github.com/asctl/as/cmd/asctl/resource"
	"github.com/asctl/as/internal/autoscaling"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

func tokenVerbs() []verb {
	id := []argument{{label: "ID", read: func(c *call, words []string) error {
		resource.SetText(c.request, "name", "tokens/"+strings.TrimPrefix(words[0], "tokens/"))
		return nil
	}}}
	return []verb{
		createTokenVerb(),
		listAs("list", resource.Tokens, "List the tokens, without their texts", "token list"),
		{
			name: "get", short: "Show a token, without its text", examples: []string{"token get 1a2b3c4d"},
			method: "GetToken", args: id, stale: true,
			show: func(_ context.Context, c *call, m proto.Message) error {
				return c.ShowAll(resource.Tokens, []proto.Message{m})
			},
		},
		{
			name: "revoke", short: "Delete a token, so that it is refused from now on",
			long: "All nodes refuse it within a second, and end the streams that it has opened.", examples: []string{"token revoke 1a2b3c4d"},
			method: "RevokeToken", args: id,
			show: func(_ context.Context, c *call, _ proto.Message) error {
				c.Done("token", strings.TrimPrefix(c.request.(*pb.RevokeTokenRequest).Name, "tokens/"), "revoked")
				return nil
			},
		},
	}
}

func createTokenVerb() verb {
	var grants, rules []string
	var asVariables bool
	return verb{
		name: "create", short: "Create a token and show its text, once",
		long: "A grant is " + autoscaling.GrantSyntax + ".\nROLE is one of " + autoscaling.RoleNames() + ".",
		examples: []string{
			"token create --description ci --grant executor@default/web --rule add-two --ttl 30d",
			"token create --description ci --grant editor@default/shop --env",
			"token create --description prometheus --grant viewer@*",
		},
		method: "CreateToken",
		flags: []resource.Field{
			{Flag: "description", Path: "token.description", Usage: "what the token is for; required"},
			{Flag: "ttl", Path: "token.ttl", Usage: "how long the token is valid (default: until it is revoked)"},
		},
		setup: func(c *call) {
			c.command.Flags().StringSliceVar(&grants, "grant", nil, "`role` in a namespace, such as editor@default; may be repeated")
			c.command.Flags().StringSliceVar(&rules, "rule", nil, "limit the role executor to a `rule`; may be repeated")
			c.command.Flags().BoolVar(&asVariables, "env", false, "show all environment variables that asctl needs in CI, as commands of a shell")
		},
		check: func(c *call) error {
			token := c.request.(*pb.CreateTokenRequest).Token
			if token.GetDescription() == "" || len(grants) == 0 {
				return errors.New("--description and --grant are required")
			}
			if asVariables && c.Flags.FormatGiven {
				return errors.New("--env and --output are two formats: give one of them")
			}
			limited := false
			for _, text := range grants {
				g, err := autoscaling.ParseGrant(text)
				if err != nil {
					return fmt.Errorf("--grant: %w", err)
				}
				if g.Role == autoscaling.RoleExecutor {
					g.Rules = append(g.Rules, rules...)
					limited = true
				}
				token.Grants = append(token.Grants, &pb.Grant{Role: string(g.Role), Namespace: g.Namespace, Groups: g.Groups, Rules: g.Rules})
			}
			if len(rules) > 0 && !limited {
				return errors.New("--rule: only the role executor can be limited to rules, and no --grant has it")
			}
			return nil
		},
		show: func(ctx context.Context, c *call, m proto.Message) error {
			if t := m.(*pb.Token); asVariables && t.Token != "" {
				return showTokenVariables(c, t)
			}
			return showNewToken(ctx, c, m)
		},
	}
}

// showNewToken writes the text alone to standard output, so that it can go into a file.
func showNewToken(_ context.Context, c *call, m proto.Message) error {
	t := m.(*pb.Token)
	if c.Flags.FormatGiven {
		return c.Printer().One(t, resource.Tokens.Columns)
	}
	if t.Token == "" {
		if _, first := c.request.(*pb.BootstrapTokenRequest); first && !c.Flags.DryRun {
			return errors.New("the first token was created, but its text was lost on the way: stop a server, run asserver auth-reset " +
				"--data-dir DIR there, start it, and repeat this command")
		}
		if !c.Flags.DryRun {
			return fmt.Errorf("the token %s exists already, and its text is not shown again: revoke it and create another", t.Name)
		}
		c.Done("token", "new", "created")
		return nil
	}
	c.Note("keep this token: it is not shown again")
	_, err := fmt.Fprintln(c.Out, t.Token)
	return err
}

func authVerbs() []verb {
	secret := ""
	return []verb{
		{
			name: "bootstrap", short: "Create the first token, which may do everything",
			long: "This works once for a cluster. Its secret is in the data directory of the server that is called, or you have a client\n" +
				"certificate with the role admin in all namespaces.",
			examples: []string{"auth bootstrap --secret-file /var/lib/as/bootstrap-token"},
			method:   "BootstrapToken", show: showNewToken,
			setup: func(c *call) {
				c.command.Flags().StringVar(&secret, "secret-file", "", "`file` with the secret, bootstrap-token in the server's data directory")
			},
			check: func(c *call) error {
				if secret == "" {
					return nil
				}
				return c.command.Flags().Set("token-file", secret)
			},
		},
		{
			name: "whoami", short: "Show who you are for the servers, and what you may do", examples: []string{"auth whoami"},
			method: "WhoAmI", show: showCaller,
		},
		{
			name: "rotate-instance-key", short: "Make a new key for the tokens of new instances",
			long:     "The tokens of existing instances stay valid until these end.",
			examples: []string{"auth rotate-instance-key"},
			method:   "RotateInstanceKey",
			show: func(_ context.Context, c *call, _ proto.Message) error {
				c.Done("instance-key", "new", "created")
				return nil
			},
		},
	}
}

func showCaller(_ context.Context, c *call, m proto.Message) error {
	if c.Flags.FormatGiven {
		return c.Printer().One(m, nil)
	}
	caller := m.(*pb.Caller)
	if !caller.AccessControl {
		_, err := fmt.Fprintln(c.Out, "the server has no access control: everyone may do everything")
		return err
	}
	d := output.NewDescription(c.Out, c.Now())
	d.Fact("Caller", caller.Principal)
	d.Fact("Grants", resource.GrantTexts(caller.Grants))
	return d.Flush()
}
