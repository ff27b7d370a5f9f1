package aws

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/rpc/dialects"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// This file translates the queries of CloudWatch metric math into one native metric, that is, a metric of AS's own API. Each
// MetricStat becomes an input, and the expressions become one formula over those inputs.

// mathMaxQueries is the limit of CloudWatch: ten metrics and ten expressions.
const mathMaxQueries = 20

// mathSizes are the metrics of AWS/AutoScaling. Natively only a formula can read them.
var mathSizes = dialects.Enum[string]{
	"GroupDesiredCapacity": "desired", "GroupMinSize": "min", "GroupMaxSize": "max", "GroupInServiceInstances": "in_service",
	"GroupInServiceCapacity": "in_service", "GroupPendingInstances": "pending", "GroupPendingCapacity": "pending",
}

// mathQueries are the Metrics of an alarm or a policy.
type mathQueries []mathQuery

type mathQuery struct {
	Id         string `as:"required"`
	Expression string
	MetricStat *mathStat
	Label      string `as:"kept"`
	Period     *int32
	ReturnData *bool
}

type mathStat struct {
	Metric struct {
		Namespace, MetricName string            `as:"required"`
		Dimensions            []metricDimension `as:"omitempty"`
	} `as:"required"`
	Stat   string `as:"required"`
	Unit   string `as:"kept"`
	Period *int32
}

func (s *mathStat) selector() metricSelector {
	return metricSelector{s.Metric.Namespace, s.Metric.MetricName, s.Metric.Dimensions, s.Stat}
}

func (queries mathQueries) selectors() (all []metricSelector) {
	for _, q := range queries {
		if q.MetricStat != nil {
			all = append(all, q.MetricStat.selector())
		}
	}
	return all
}

// periods returns the periods that were sent. A formula has one for all inputs.
func (queries mathQueries) periods() []*int32 {
	var all []*int32
	for _, q := range queries {
		all = append(all, cmp.Or(q.MetricStat, &mathStat{}).Period, q.Period)
	}
	return slices.DeleteFunc(all, func(p *int32) bool { return p == nil })
}

// period returns that of all queries, or else the default of AWS.
func (queries mathQueries) period() int32 {
	return *append(queries.periods(), new(int32(metricMinute)))[0]
}

// setPeriod makes the queries show a native period.
func (queries mathQueries) setPeriod(seconds int32) {
	for _, p := range queries.periods() {
		*p = seconds
	}
}

// mathTranslation is the translation of the queries of one request.
type mathTranslation struct {
	queries       mathQueries
	member, group string
	inputs        map[string]*pb.Metric_Input
	open          []int // the expressions that are being translated
}

// native returns the formula of the query that returns data. It yields the units of AWS. Errors name items of member.
func (queries mathQueries) native(member, group string) (*pb.Metric, error) {
	if len(queries) > mathMaxQueries {
		return nil, dialects.Refuse(member, "must have at most %d items", mathMaxQueries)
	}
	t := &mathTranslation{queries: queries, member: member, group: group, inputs: map[string]*pb.Metric_Input{}}
	var results []int
	for i, q := range queries {
		switch {
		case t.indexOf(q.Id) != i:
			return nil, dialects.Refuse(t.path(i)+"Id", "must be unique")
		case (q.Expression == "") == (q.MetricStat == nil):
			return nil, dialects.Refuse(t.path(i)+"Expression", "or MetricStat is required, but not both")
		case q.ReturnData == nil || *q.ReturnData:
			results = append(results, i)
		}
	}
	if len(results) != 1 {
		return nil, dialects.Refuse(member, "must have ReturnData false in all items but one")
	}
	if slices.ContainsFunc(queries.periods(), func(p *int32) bool { return *p != queries.period() }) {
		return nil, dialects.Refuse(member, "must have the same Period in all items")
	}
	text, err := t.query(results[0])
	if strings.HasPrefix(text, "(") { // it encloses the whole formula
		text = text[1 : len(text)-1]
	}
	return &pb.Metric{Formula: text, Inputs: t.inputs}, err
}

func (t *mathTranslation) path(i int) string { return fmt.Sprintf("%s.%d.", t.member, i+1) }

func (t *mathTranslation) indexOf(id string) int {
	return slices.IndexFunc(t.queries, func(q mathQuery) bool { return q.Id == id })
}

// query returns the formula of a query, with those of the queries that it uses in their places.
func (t *mathTranslation) query(i int) (string, error) {
	q := t.queries[i]
	if q.MetricStat != nil {
		return t.input(t.path(i)+"MetricStat.", q.Id, q.MetricStat.selector())
	}
	member := t.path(i) + "Expression"
	if slices.Contains(t.open, i) {
		return "", dialects.Refuse(member, "depends on itself")
	}
	t.open = append(t.open, i)
	text, err := mathExpression{t, member}.translate(q.Expression)
	t.open = t.open[:len(t.open)-1]
	return text, err
}

// input adds a metric to the inputs, and returns its formula.
func (t *mathTranslation) input(prefix, id string, s metricSelector) (string, error) {
	named, _ := metricSplit(s.Dimensions)
	m, divisor, err := s.native(prefix, s.Statistic, cmp.Or(named, t.group), t.queries.period())
	if size := mathSizes[s.MetricName]; s.Namespace == sizesNamespace && size != "" {
		m.Source = autoscaling.MetricSourceGroup
		m.Name = size
		err = s.checkSize(prefix)
	}
	t.inputs[id] = &pb.Metric_Input{Source: m.Source, Name: m.Name, Statistic: m.Statistic}
	if named != "" && dialects.ID(named) != dialects.ID(t.group) {
		t.inputs[id].Group = dialects.ID(named)
	}
	if divisor != 1 {
		return fmt.Sprintf("(%s * %v)", id, divisor), err
	}
	return id, err
}

// checkSize refuses a Sum, since AWS has one sample of a size each minute, and AS has more.
func (s metricSelector) checkSize(prefix string) error {
	if named, others := metricSplit(s.Dimensions); named == "" || others != "" {
		return dialects.Refuse(prefix+"Dimensions", "of %s must be only %s", s.MetricName, metricGroupDimension)
	}
	if !slices.Contains([]string{"Average", "Minimum", "Maximum"}, s.Statistic) {
		return dialects.Refuse(prefix+"Stat", "of %s must be Average, Minimum or Maximum", s.MetricName)
	}
	return nil
}
