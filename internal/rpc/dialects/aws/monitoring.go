package aws

import (
	"context"
	"maps"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/asctl/as/internal/rpc/dialects"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

func monitoringOperations() table {
	return table{
		"PutMetricAlarm":      dialects.Op(putAlarm),
		"DescribeAlarms":      dialects.Op(describeAlarms),
		"DeleteAlarms":        dialects.Op(deleteAlarms),
		"ListTagsForResource": dialects.Op(listAlarmTags),
		"TagResource":         dialects.Op(tagAlarm),
		"UntagResource":       dialects.Op(untagAlarm),
		"ListMetrics":         dialects.Op(listMetrics),
		"GetMetricStatistics": dialects.Op(getMetricStatistics),
		"PutMetricData":       dialects.Op(putMetricData),
	}
}

// metricMaxName is the limit of Sample.metric.
const metricMaxName = 255

type metricDatum struct {
	MetricName        string `as:"required"`
	Dimensions        []metricDimension
	Timestamp         time.Time
	Value             *float64
	Values            []float64
	Unit              string `as:"kept"`
	StorageResolution int32  `as:"kept"`
}

// putMetricData reads no group, so the role metrics-writer is enough.
func putMetricData(ctx context.Context, c *call, in struct {
	Namespace  string        `as:"required"`
	MetricData []metricDatum `as:"required"`
}) (none, error) {
	if strings.HasPrefix(in.Namespace, metricAWSPrefix) {
		return none{}, dialects.Refuse("Namespace", "must not begin with %s", metricAWSPrefix)
	}
	samples := map[string][]*pb.Sample{}
	for _, d := range in.MetricData {
		group, others := metricSplit(d.Dimensions)
		switch {
		case (d.Value == nil) == (len(d.Values) == 0):
			return none{}, dialects.Refuse("MetricData.Value", "or Values is required, but not both")
		case group == "": // no alarm or policy can read it
			continue
		case d.Value != nil:
			d.Values = []float64{*d.Value}
		}
		metric := in.Namespace + "/" + d.MetricName + others
		if utf8.RuneCountInString(metric) > metricMaxName { // before each sample repeats it
			return none{}, dialects.Refuse("MetricData.MetricName",
				"must be at most %d characters, with Namespace and Dimensions", metricMaxName)
		}
		parent := c.Group(dialects.ID(group))
		for _, value := range d.Values {
			samples[parent] = append(samples[parent],
				&pb.Sample{Metric: metric, Value: value, Time: dialects.Timestamp(d.Timestamp)})
		}
	}
	put := func(dryRun bool) error {
		for _, parent := range slices.Sorted(maps.Keys(samples)) {
			request := &pb.PutMetricsRequest{Parent: parent, Samples: samples[parent], ValidateOnly: dryRun}
			if _, err := c.Metrics.PutMetrics(ctx, request); err != nil {
				return err
			}
		}
		return nil
	}
	if len(samples) > 1 { // so that an unknown group leaves the others without samples, too
		if err := put(true); err != nil {
			return none{}, err
		}
	}
	return none{}, put(false)
}
