package dialects

import (
	"cmp"
	"maps"

	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// MetricsEqual reports whether two metrics have the same series, formula and inputs. An unset statistic counts as AVERAGE.
func MetricsEqual(a, b *pb.Metric) bool {
	return sameSeries(a, b) && a.GetFormula() == b.GetFormula() && maps.EqualFunc(a.GetInputs(), b.GetInputs(),
		func(a, b *pb.Metric_Input) bool { return sameSeries(a, b) && a.GetGroup() == b.GetGroup() })
}

// series is a metric, or an input of its formula.
type series interface {
	GetSource() string
	GetName() string
	GetStatistic() pb.Metric_Statistic
}

func sameSeries(a, b series) bool {
	return a.GetSource() == b.GetSource() && a.GetName() == b.GetName() &&
		cmp.Or(a.GetStatistic(), pb.Metric_AVERAGE) == cmp.Or(b.GetStatistic(), pb.Metric_AVERAGE)
}
