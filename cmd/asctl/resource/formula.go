package resource

import (
	"cmp"
	"fmt"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/asctl/as/internal/autoscaling"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

const inputSyntax = "[STATISTIC,][GROUP/]SOURCE[:METRIC]"

// FormulaField returns the flag for the formula at the path.
func FormulaField(path string) Field {
	return Field{Flag: "formula", Path: path, Usage: "`formula` that computes the metric from each --input, such as 'jobs / max(workers, 1)'"}
}

// InputField returns the flag for the inputs at the path.
func InputField(path string) Field {
	return Field{Flag: "input", Path: path, Parse: parseInput,
		Usage: "input of --formula as `NAME=" + inputSyntax + "`, where METRIC is a name or a query; may be repeated"}
}

// parseInput reads inputSyntax.
func parseInput(s string) (proto.Message, error) {
	input := &pb.Metric_Input{}
	source, metric, _ := strings.Cut(s, ":")
	if statistic, rest, ok := strings.Cut(source, ","); ok {
		var err error
		if input.Statistic, err = ParseEnum[pb.Metric_Statistic](statistic); err != nil {
			return nil, err
		}
		source = rest
	}
	if group, rest, ok := strings.Cut(source, "/"); ok {
		input.Group = group
		source = rest
	}
	input.Source = source
	switch {
	case source == "":
		return nil, fmt.Errorf("expected %s, such as db/provider:cpu_utilization, got %q", inputSyntax, s)
	case autoscaling.HasNames(source), source == autoscaling.MetricSourceGroup:
		input.Name = metric
	default:
		input.Query = metric
	}
	return input, nil
}

// metricTitle returns what stands for a metric in a table.
func metricTitle(m *pb.Metric) string {
	formula := strings.Join(strings.Fields(m.GetFormula()), " ")
	return cmp.Or(formula, m.GetName(), m.GetQuery(), m.GetSource())
}
