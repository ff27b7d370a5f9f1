package app

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"strings"
	"time"

	"google.golang.org/genproto/googleapis/rpc/errdetails"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	"github.com/asctl/as/cmd/asctl/client"
	"github.com/asctl/as/cmd/asctl/resource"
)

// PrintError writes an error in one line, and what else is known about it in further lines. command is the command line
// without arguments, for the hint at its help.
func (a *App) PrintError(command string, err error) {
	if several, ok := err.(interface{ Unwrap() []error }); ok {
		for _, one := range several.Unwrap() {
			a.PrintError(command, one)
		}
		return
	}
	if err == nil || err.Error() == "" {
		return
	}
	var usage usageError
	if errors.As(err, &usage) {
		a.Note("%s: %v\nSee '%s --help'.", command, err, command)
		return
	}
	s, ok := APIStatus(err)
	if !ok {
		a.Note("asctl: %v", err)
		return
	}
	a.Note("asctl: %v (%s)", err, reasonOrCode(s))
	var request *requestError
	errors.As(err, &request)
	for _, line := range append(hints(s, request), a.repeatHints(err)...) {
		a.Note("  %s", line)
	}
}

// repeatHints returns a line for each address if no node completed the call, and how to repeat a change that may have been
// made. It does not repeat the command line, which may contain secrets: standard error ends up in the logs of builds.
func (a *App) repeatHints(err error) []string {
	var u *client.Unavailable
	if !errors.As(err, &u) {
		return nil
	}
	lines := u.Details()
	if u.RequestID == "" || a.Converges {
		return lines
	}
	// Further changes of a command have the first one's id with a number.
	first, _, _ := strings.Cut(u.RequestID, ".")
	return append(lines, "repeat the command with --request-id "+cmp.Or(a.Flags.RequestID, first)+": the change is made at most once")
}

// wordBoundary matches where two words of a gRPC code's name meet.
var wordBoundary = regexp.MustCompile(`([a-z])([A-Z])`)

// reasonOrCode returns the error's reason or, if it has none, its code: NOT_FOUND.
func reasonOrCode(s *status.Status) string {
	if reason := client.Reason(s.Err()); reason != "" {
		return reason
	}
	return strings.ToUpper(wordBoundary.ReplaceAllString(s.Code().String(), "${1}_${2}"))
}

func hints(s *status.Status, request *requestError) []string {
	var lines []string
	isFromNode := client.Reason(s.Err()) != "" // gRPC gives the 404 of any web server the same code
	if s.Code() == codes.Unimplemented && isFromNode {
		lines = append(lines, "the node is older than this asctl: "+client.HowToUpgrade)
	}
	for _, detail := range s.Details() {
		switch d := detail.(type) {
		case *errdetails.BadRequest:
			lines = append(lines, violations(d.FieldViolations, request)...)
		case *errdetails.RetryInfo:
			if delay := d.RetryDelay.AsDuration(); delay >= time.Second {
				lines = append(lines, "retry after "+delay.Round(time.Second).String())
			}
		case *errdetails.ErrorInfo:
			if name := d.Metadata["activity"]; name != "" {
				lines = append(lines, "on record: "+resource.CommandOn(name, "activity get"))
			}
		}
	}
	return lines
}

// violations returns a line for each violation. The first one is left out, since the error's message has it, unless
// the line names an item that the message only numbers.
func violations(all []*errdetails.BadRequest_FieldViolation, request *requestError) []string {
	var lines []string
	for i, v := range all {
		item := request.item(v.Field)
		if i == 0 && (item == "" || len(all) == 1) {
			continue
		}
		if item == "" {
			item = v.Field
		}
		lines = append(lines, item+": "+v.Description)
	}
	return lines
}

// requestError is the error of a call, with the request.
type requestError struct {
	error
	request proto.Message
}

func (e *requestError) Unwrap() error { return e.error }

// item returns the text that the request has at a position such as instances[3], or "".
func (e *requestError) item(position string) string {
	if e == nil {
		return ""
	}
	found := ""
	for field, value := range e.request.ProtoReflect().Range {
		if !field.IsList() || field.Message() != nil {
			continue
		}
		for i := range value.List().Len() {
			if position == fmt.Sprintf("%s[%d]", field.Name(), i) {
				found = value.List().Get(i).String()
			}
		}
	}
	return found
}
