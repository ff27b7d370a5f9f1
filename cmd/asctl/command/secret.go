package command

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"golang.org/x/term"

	"github.com/asctl/as/cmd/asctl/app"
	"github.com/asctl/as/cmd/asctl/resource"
	"github.com/asctl/as/internal/autoscaling"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// errValueInArguments replaces the usual errors, which quote the arguments.
var errValueInArguments = errors.New("expected only the secret's name: the value comes from standard input, a prompt or --from-file")

func setSecretVerb() verb {
	file := ""
	name := nameIn("name", resource.Secrets)
	read := name.read
	name.surplus = errValueInArguments
	name.read = func(c *call, words []string) error {
		if strings.Contains(words[0], "=") {
			return errValueInArguments
		}
		return read(c, words)
	}
	return verb{
		name: "set", short: "Create a secret or replace its value",
		long: "The value comes from standard input without one final newline, from a prompt on a terminal, or from a file as it is.\n" +
			"Running instances keep the value that they were launched with.",
		examples: []string{"secret set shop-db", "secret set shop-tls --from-file key.pem"},
		method:   "SetSecret", args: []argument{name},
		setup: func(c *call) { c.command.Flags().StringVar(&file, "from-file", "", "read the value from `file`") },
		run:   func(ctx context.Context, c *call) error { return setSecret(ctx, c, file) },
	}
}

func setSecret(ctx context.Context, c *call, file string) error {
	request := c.request.(*pb.SetSecretRequest)
	var err error
	if request.Value, err = readSecretValue(ctx, c, file); err != nil {
		return err
	}
	if err := autoscaling.ValidateSecretValue(request.Value); err != nil {
		return app.Usage(err)
	}
	if bytes.HasPrefix(request.Value, []byte("\ufeff")) {
		c.Note("warning: the value starts with a byte order mark, which instances get too: save it without one")
	}
	// A value of several lines, such as a key, usually needs its last line end.
	line := bytes.TrimRight(request.Value, " \t\r\n")
	if len(line) < len(request.Value) && !bytes.ContainsRune(line, '\n') {
		c.Note("warning: the value ends with a newline or a space, which instances get too; " +
			"asctl secret set NAME < FILE drops one newline")
	}
	response, err := c.Call(ctx, "SetSecret", request)
	if err != nil {
		return err
	}
	if err := c.ShowChanged(ctx, resource.Secrets, response, "set"); err != nil {
		return err
	}
	where := ""
	if namespace := c.Flags.Namespace; namespace != autoscaling.DefaultNamespace {
		where = " -n " + namespace
	}
	for _, group := range response.(*pb.Secret).Groups {
		c.Note("group %s uses it; its instances get the value with: asctl group refresh %[1]s --all%s", group, where)
	}
	for _, target := range response.(*pb.Secret).NotificationTargets {
		c.Note("notification target %s uses it from now on; try it with: asctl notification test %[1]s%s", target, where)
	}
	for _, source := range response.(*pb.Secret).MetricSources {
		c.Note("metric source %s uses it from its next poll on", source)
	}
	mayBeLogin := bytes.Contains(line, []byte(":")) && !bytes.Contains(line, []byte("://"))
	if mayBeLogin && len(response.(*pb.Secret).Groups) > 0 {
		c.Note("an imagePullSecret needs no refresh: the next pull uses the value")
	}
	return nil
}

// readSecretValue reads little more than a secret may have.
func readSecretValue(ctx context.Context, c *call, file string) ([]byte, error) {
	const limit = autoscaling.MaxSecretBytes + 3
	if file != "" && file != "-" {
		f, err := os.Open(c.Path(file))
		if err != nil {
			return nil, app.Usagef("--from-file: %s", err)
		}
		defer func() { _ = f.Close() }()
		return io.ReadAll(io.LimitReader(f, limit))
	}
	read := func() ([]byte, error) { return io.ReadAll(io.LimitReader(c.In, limit)) }
	if in, ok := c.In.(*os.File); ok && c.InTerminal && file == "" {
		fd := int(in.Fd())
		before, err := term.GetState(fd)
		if err != nil {
			return nil, err
		}
		fmt.Fprint(c.Err, "Value (one line, not shown): ")
		defer func() { _ = term.Restore(fd, before); c.Note("") }() // also after Ctrl-C
		read = func() ([]byte, error) { return term.ReadPassword(fd) }
	}
	var value []byte
	done := make(chan error, 1)
	go func() { // cannot be interrupted, and ends with the process
		var err error
		value, err = read()
		done <- err
	}()
	select {
	case <-ctx.Done():
		return nil, ctx.Err()
	case err := <-done:
		if line, cut := bytes.CutSuffix(value, []byte("\n")); cut && file == "" {
			value = bytes.TrimSuffix(line, []byte("\r"))
		}
		return value, err
	}
}
