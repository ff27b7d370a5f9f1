package command

import (
	"context"
	"fmt"
	"strconv"
	"strings"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	"github.com/asctl/as/cmd/asctl/resource"
	"github.com/asctl/as/internal/autoscaling"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

func testSourceVerb() verb {
	return verb{
		name: "test", short: "Poll a metric source once, and print the number or why there is none",
		long:     "The leader polls, as it does for a rule. Without a number, the exit code is 1.",
		examples: []string{"metric-source test queue --query 'LLEN jobs'"},
		method:   "TestMetricSource", args: []argument{nameIn("name", resource.MetricSources)},
		flags: []resource.Field{{Flag: "query", Path: "query", Usage: "`query` for Redis or Prometheus, as in a rule"}},
		show:  showPoll,
	}
}

func showPoll(_ context.Context, c *call, m proto.Message) error {
	poll := m.(*pb.TestMetricSourceResponse)
	var err error
	if c.AsDocument() {
		err = c.Printer().One(m, nil)
	} else if poll.Value != nil {
		_, err = fmt.Fprintln(c.Out, strconv.FormatFloat(poll.GetValue(), 'f', -1, 64))
	}
	if poll.Value == nil {
		return fmt.Errorf("metric source %s has no number: %s", resource.ShortName(resource.NameOf(c.request)), poll.Failure)
	}
	for _, key := range poll.MissingKeys {
		c.Note("the missing key %q counts as 0: the queue is empty, or has another name", key)
	}
	return err
}

// checkOneSourceType refuses flags of two types of source, of which only the last would count.
func checkOneSourceType(c *call) error {
	var first resource.Field
	for _, value := range c.values {
		kind, _, isOfType := strings.Cut(value.Field.Path, ".")
		if !value.Given() || !isOfType {
			continue
		}
		if first.Flag == "" {
			first = value.Field
		}
		if !strings.HasPrefix(first.Path, kind+".") {
			return fmt.Errorf("--%s and --%s are for different types of source", first.Flag, value.Field.Flag)
		}
	}
	return nil
}

// exportSource writes a source unless it is in the nodes' settings.
func (e *exporter) exportSource(ctx context.Context, namespace, id string) error {
	err := e.export(ctx, resource.MetricSources, autoscaling.MetricSourceResource(namespace, id))
	if status.Code(err) == codes.PermissionDenied {
		e.Note("metric source %s is left out: you may not view the sources of the namespace", id)
		return nil
	}
	if status.Code(err) == codes.NotFound {
		return nil
	}
	return err
}
