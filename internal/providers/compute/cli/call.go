package cli

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"regexp"
	"strings"
	"time"

	"github.com/itchyny/gojq"

	"github.com/asctl/as/internal/providers"
)

// maxQuote is the number of bytes that an error quotes from the end of the program's message.
const maxQuote = 600

// errIgnored is the cause of a failure that matches its command's ignore.
var errIgnored = errors.New("the file ignores this failure")

// call is one operation of the Platform, such as Create, which may run the cloud's program several times. All its runs have
// the same credentials. slots is a semaphore that limits how many runs are in progress.
type call struct {
	*Platform
	env   *environment
	slots chan struct{}
}

// begin reads the credentials for a call whose runs each take one of the slots.
func (p *Platform) begin(slots chan struct{}) (call, error) {
	env, err := p.settings.environment()
	return call{Platform: p, env: env, slots: slots}, err
}

// change runs a command whose output does not matter, once for each list of arguments that it yields.
func (c call) change(ctx context.Context, name string, v variables) error {
	command := c.file.commands[name]
	lists, err := command.arguments(ctx, v)
	if err != nil {
		return err
	}
	for _, args := range lists {
		if _, err := c.run(ctx, command, args, v); err != nil && !errors.Is(err, errIgnored) {
			return err
		}
	}
	return nil
}

// once returns the output of one run. A listing with ignore may yield several lists of arguments, for releases of the program
// that differ. They are tried in turn.
func (c call) once(ctx context.Context, name string, v variables) (output []byte, err error) {
	command := c.file.commands[name]
	lists, err := command.arguments(ctx, v)
	if err != nil {
		return nil, err
	}
	if len(lists) > 1 && command.ignore == nil {
		return nil, invalid("%s yields %d lists, and must yield one", command.args.place, len(lists))
	}
	for _, args := range lists {
		output, err = c.run(ctx, command, args, v)
		if !errors.Is(err, errIgnored) {
			break
		}
	}
	return output, err
}

// read runs a command once, and returns its result.
func (c call) read(ctx context.Context, name string, v variables) (any, error) {
	output, err := c.once(ctx, name, v)
	if err != nil {
		return nil, err
	}
	command := c.file.commands[name]
	var value any
	if command.outputIsText {
		value = string(output)
	} else {
		value, err = decode(output)
	}
	if err == nil && value == nil && command.nullIsEmpty {
		return []any{}, nil
	}
	if err == nil && command.result != nil {
		value, err = command.result.one(ctx, value, v)
	}
	if err != nil {
		return nil, c.malformed(name, err)
	}
	return value, nil
}

// readList is read for a command whose result is an array.
func (c call) readList(ctx context.Context, name string, v variables) ([]any, error) {
	value, err := c.read(ctx, name, v)
	if err != nil {
		return nil, err
	}
	items, isList := value.([]any)
	if !isList {
		return nil, c.malformed(name, fmt.Errorf("the result must be an array, not %s", gojq.TypeOf(value)))
	}
	return items, nil
}

// decode returns the one JSON value of an output.
func decode(output []byte) (value any, err error) {
	decoder := json.NewDecoder(bytes.NewReader(output))
	decoder.UseNumber() // ids may have more digits than a float
	switch err := decoder.Decode(&value); {
	case errors.Is(err, io.EOF):
		return nil, errors.New("it is empty")
	case err != nil:
		return nil, fmt.Errorf("it is cut off or not JSON: %w", err)
	case len(bytes.TrimSpace(output[decoder.InputOffset():])) > 0:
		return nil, errors.New("more follows after its JSON")
	}
	return value, nil
}

// malformed returns the error for output that cannot be used. The command may have had its effect.
func (c call) malformed(name string, cause error) error {
	return providers.Errorf(providers.UnknownOutcome, "the output of %s for %s: %s", c.file.program, name, c.env.mask.Apply(cause.Error()))
}

// run waits for a slot, and runs the program if the budget allows it.
func (c call) run(ctx context.Context, command *command, args []string, v variables) (output []byte, err error) {
	input, err := command.inputOf(ctx, v)
	if err != nil {
		return nil, err
	}
	if command.name == "get" || command.name == "named" {
		defer acquire(ctx, c.lookups)()
	}
	defer acquire(ctx, c.slots)()
	// A create that is killed early may leave a server, and its launch has to wait until that is known.
	deadline, hasDeadline := ctx.Deadline()
	isTooLate := command.name == "create" && hasDeadline && time.Until(deadline) < c.settings.Timeout
	if ctx.Err() != nil || isTooLate {
		busy := providers.Errorf(providers.Throttled, "%s waits for earlier runs of %s", command.name, c.file.program)
		busy.RetryAfter = time.Second
		return nil, busy
	}
	err = c.gate.Do(ctx, func() error {
		ended, err := process{c.file.program, args, c.env.variables, input, c.settings.Timeout}.run(ctx)
		if err != nil {
			return providers.Errorf(providers.ClassOf(err), "%s for %s: %w", c.file.program, command.name, err)
		}
		output = ended.stdout
		return c.judge(command, ended, v)
	})
	return output, err
}

// acquire waits until the semaphore has a free place, or ctx ends.
func acquire(ctx context.Context, semaphore chan struct{}) (release func()) {
	select {
	case semaphore <- struct{}{}:
		return func() { <-semaphore }
	case <-ctx.Done():
		return func() {}
	}
}

// judge returns the error that the end of a program means, if any.
func (c call) judge(command *command, ended exit, v variables) error {
	if ended.code == 0 {
		return nil
	}
	message := string(ended.stderr)
	if strings.TrimSpace(message) == "" {
		message = string(ended.stdout)
	}
	class := c.file.classOf(ended.code, message, providers.UnknownOutcome)
	var cause error
	switch {
	case command.ignore != nil && command.ignore.MatchString(message):
		class = providers.Failed // no row of errors may pause other runs for it
		cause = errIgnored
	case command.name == "get":
		cause = command.matchNotFound(message, v["$id"].(string))
		if cause == nil {
			class = providers.NotFound
		}
	}
	quote := strings.Join(strings.Fields(c.env.mask.Apply(message)), " ")
	quote = cmp.Or(quote[max(0, len(quote)-maxQuote):], "no message")
	err := providers.Errorf(class, "%s (%s for %s, exit code %d)", quote, c.file.program, command.name, ended.code)
	err.Answered = true
	err.Err = cause
	return err
}

// NotFoundMismatch is the cause of an error of Get, and says why the file does not take the answer for "not found". It is not
// a part of the error's message, since most such failures are not about a missing server.
type NotFoundMismatch string

func (m NotFoundMismatch) Error() string { return string(m) }

// matchNotFound returns nil if the message says that the server does not exist.
func (c *command) matchNotFound(message, id string) error {
	pattern := strings.ReplaceAll(c.notFound, idPlaceholder, regexp.QuoteMeta(id))
	matches, _ := regexp.MatchString(pattern, message) // the reader has compiled it
	switch {
	case c.notFound == "":
		return NotFoundMismatch("get has no notFound")
	case !strings.Contains(message, id): // the pattern may have an alternative without the id
		return NotFoundMismatch("get.notFound counts only for a message that has the id " + id)
	case !matches:
		return NotFoundMismatch("the message does not match get.notFound, which is " + pattern)
	}
	return nil
}

// arguments returns the lists that args yields, of which there is at least one.
func (c *command) arguments(ctx context.Context, v variables) ([][]string, error) {
	values, err := c.args.all(ctx, nil, v)
	if err != nil {
		return nil, invalid("%w", err)
	}
	if len(values) == 0 {
		return nil, invalid("%s yields nothing", c.args.place)
	}
	lists := make([][]string, len(values))
	for n, value := range values {
		items, isList := value.([]any)
		if !isList {
			return nil, invalid("%s must yield an array, not %s", c.args.place, gojq.TypeOf(value))
		}
		for position, item := range items {
			argument, ok := word(item)
			if !ok {
				return nil, invalid("%s: argument %d must be text or a number, not %s", c.args.place, position+1, gojq.TypeOf(item))
			}
			lists[n] = append(lists[n], argument)
		}
	}
	return lists, nil
}

// inputOf returns the program's standard input: a text as it is, nothing for null, and JSON for any other value.
func (c *command) inputOf(ctx context.Context, v variables) ([]byte, error) {
	if c.input == nil {
		return nil, nil
	}
	value, err := c.input.one(ctx, nil, v)
	if err != nil {
		return nil, invalid("%w", err)
	}
	switch value := value.(type) {
	case nil:
		return nil, nil
	case string:
		return []byte(value), nil
	}
	return gojq.Marshal(value)
}

func invalid(format string, args ...any) error {
	return providers.Errorf(providers.InvalidConfiguration, format, args...)
}
