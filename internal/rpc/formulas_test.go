package rpc_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"
	"google.golang.org/protobuf/encoding/prototext"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/fieldmaskpb"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/metrics"
	"github.com/asctl/as/internal/rpc/rpctest"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

const (
	formulaWeb = rpctest.Namespace + "/groups/web"
	formulaDB  = rpctest.Namespace + "/groups/db"
	webEditor  = "editor@default/web"
	readsDB    = `formula: "a + 1" inputs {key: "a" value {group: "db" source: "group" name: "max"}}`
	readsRedis = `formula: "a + 1" inputs {key: "a" value {source: "redis" query: "LLEN jobs"}}`
)

// localSamples keeps samples on one node.
type localSamples struct{ *metrics.Store }

func (s localSamples) Put(_ context.Context, group autoscaling.UID, batch []metrics.Sample) (int, error) {
	return s.Store.Put(group, batch)
}

// withFormulas has the empty groups web and db, and the source redis, which counts 41.
func withFormulas(t *testing.T) sourceTenants {
	w := withSources(newTenants(t, withAuth, withMasterKey, func(c *rpctest.Config) {
		c.V1.Samples = localSamples{metrics.NewStore(c.Node.Now, nil)}
		c.V1.PollSource = func(context.Context, fsm.Reader, *autoscaling.MetricSource, string) (float64, []string, error) {
			return 41, nil, nil
		}
	}))
	w.want(w.create(root, "redis", ownRedis), accepted)
	w.group(root, "default/web", "max_size: 3", accepted)
	w.group(root, "default/db", "max_size: 7", accepted)
	return w
}

func (w sourceTenants) metric(text string) *pb.Metric {
	m := &pb.Metric{}
	if err := prototext.Unmarshal([]byte(text), m); err != nil {
		w.Fatal(err)
	}
	return m
}

func (w sourceTenants) loadRule(text string) *pb.Rule {
	return &pb.Rule{Name: formulaWeb + "/rules/r", Kind: &pb.Rule_Load{Load: &pb.LoadRule{Metric: w.metric(text), PerInstance: new(1.0)}}}
}

func (w sourceTenants) createRule(grants, text string, options ...grpc.CallOption) error {
	request := &pb.CreateRuleRequest{Parent: formulaWeb, RuleId: "r", Rule: w.loadRule(text)}
	return errorOf(w.api.CreateRule(as(strings.Fields(grants)...), request, options...))
}

func (w sourceTenants) createAlarm(grants, text string) error {
	alarm := &pb.AlarmTask{Metric: w.metric(text), Comparison: pb.AlarmTask_GREATER_THAN, Threshold: new(0.0)}
	return errorOf(w.api.CreateAlarmTask(as(strings.Fields(grants)...), &pb.CreateAlarmTaskRequest{Parent: formulaWeb, AlarmTaskId: "a", AlarmTask: alarm}))
}

// query asks twice if it gets no point. The log of sizes begins at any time, and has none until the clock moves on.
func (w sourceTenants) query(grants, text string) (values []float64, err error) {
	m := w.metric(text)
	api := pb.NewMetricServiceClient(w.cluster.Nodes[0].Server.Channel())
	request := &pb.QueryMetricsRequest{Parent: formulaWeb, Formula: m.Formula, Inputs: m.Inputs, Source: m.Source, Statistic: m.Statistic}
	var response *pb.QueryMetricsResponse
	for try := 0; try < 2 && err == nil && len(response.GetPoints()) == 0; try++ {
		w.cluster.Now.Add(time.Second.Microseconds())
		response, err = api.QueryMetrics(as(strings.Fields(grants)...), request)
	}
	for _, p := range response.GetPoints() {
		values = append(values, p.GetValue())
	}
	return values, err
}

func (w sourceTenants) queryError(grants, text string) error {
	_, err := w.query(grants, text)
	return err
}

func TestRulesAlarmsAndQueriesRefuseTheSameFormulas(t *testing.T) {
	w := withFormulas(t)
	input := func(fields string) string { return `formula: "a" inputs {key: "a" value {` + fields + `}}` }
	for text, refusal := range map[string]string{
		`formula: "1"`:                                       "inputs: must have 1 to 10 entries",
		`inputs {key: "a" value {name: "x"}}`:                "formula: is required with inputs",
		`formula: "a +" inputs {key: "a" value {name: "x"}}`: "formula: column 3: unexpected",
		`formula: "a" inputs {key: "a-b" value {name: "x"}}`: `the name "a-b" must have`,
		readsDB + ` source: "push"`:                          "takes the place of",
		readsDB + ` statistic: MAXIMUM`:                      "statistic: must be",
		input(``):                                            "inputs[a].name: is required",
		input(`source: "provider" name: "heat"`):             `inputs[a].name: "heat" is not measured`,
		input(`source: "group" name: "heat"`):                "inputs[a].name: must be one of desired",
		input(`source: "rule" name: "r/load"`):               `inputs[a].source: metric source "rule" does not exist`,
		input(`source: "redis"`):                             "inputs[a].query: is required",
		input(`source: "redis" query: "LLEN a" group: "db"`): "inputs[a].group: must be empty",
		input(`name: "x" group: "staging/db"`):               "inputs[a].group: must be the id of a group of the same namespace",
	} {
		w.want(w.createRule(root, text), refusal)
		w.want(w.createAlarm(root, text), refusal)
		w.want(w.queryError(root, text), refusal)
	}
	w.want(w.createRule(root, input(`name: "x" statistic: P99`)), "load.metric.inputs[a].statistic: must be AVERAGE")
}

func TestAFormulaNamesOnlyGroupsThatItsAuthorMayView(t *testing.T) {
	w := withFormulas(t)
	const denied, both = "permission VIEW on " + formulaDB, webEditor + " viewer@default/db"
	w.want(w.createRule(webEditor, readsDB), denied)
	w.want(w.createAlarm(webEditor, readsDB), denied)
	w.want(w.queryError(webEditor, readsDB), denied)
	w.want(w.createAlarm(both, readsDB), accepted)
	if values, err := w.query(both, readsDB); fmt.Sprint(slices.Compact(values)) != "[8]" {
		t.Errorf("got %v, %v", values, err)
	}

	update := func(grants string, rule *pb.Rule, path string) (*pb.Rule, error) {
		return w.api.UpdateRule(as(strings.Fields(grants)...), &pb.UpdateRuleRequest{Rule: rule, UpdateMask: &fieldmaskpb.FieldMask{Paths: []string{path}}})
	}
	w.want(w.createRule(webEditor, readsRedis), accepted)
	w.want(errorOf(update(webEditor, w.loadRule(readsDB), "load.metric.inputs")), denied)
	w.want(errorOf(update(both, w.loadRule(readsDB), "load.metric.inputs")), accepted)
	got, err := update(webEditor, &pb.Rule{Name: formulaWeb + "/rules/r", Enabled: new(false)}, "enabled")
	want := w.metric(readsDB + " statistic: AVERAGE")
	want.Inputs["a"].Statistic = pb.Metric_AVERAGE
	if !proto.Equal(got.GetLoad().GetMetric(), want) {
		t.Errorf("got %v, %v", got, err)
	}
}

func TestAQueryPollsForAFormulaOnlyIfItsCallerMayTestTheSource(t *testing.T) {
	w := withFormulas(t)
	const text = `formula: "a + b" inputs {key: "a" value {source: "redis" query: "LLEN jobs"}} inputs {key: "b" value {source: "group" name: "max"}}`
	for grant, want := range map[string]string{sourceEditor: "[44]", "viewer@default": "[]", webEditor: "[]"} {
		if values, err := w.query(grant, text); err != nil || fmt.Sprint(values) != want {
			t.Errorf("%s got %v, %v; want %s", grant, values, err, want)
		}
	}
}

func TestAQueryJoinsTheRunningMinuteOfSamplesWithASize(t *testing.T) {
	w := withFormulas(t)
	w.cluster.Now.Add((40 * time.Second).Microseconds())
	rpctest.OK[any](t)(pb.NewMetricServiceClient(w.cluster.Nodes[0].Server.Channel()).PutMetrics(as(root),
		&pb.PutMetricsRequest{Parent: formulaWeb, Samples: []*pb.Sample{{Metric: "jobs", Value: 6}}}))
	const text = `formula: "a / b" inputs {key: "a" value {name: "jobs"}} inputs {key: "b" value {source: "group" name: "max"}}`
	if values, err := w.query(root, text); fmt.Sprint(values) != "[2]" {
		t.Errorf("got %v, %v", values, err)
	}
}

func TestTheInputsOfAFormulaDoNotGoInSilence(t *testing.T) {
	w := withFormulas(t)
	w.want(w.createAlarm(root, readsDB), accepted)
	w.want(w.createRule(root, readsRedis), accepted)
	w.want(w.delete(root, "redis"), "is used by rule r of group web")
	w.want(errorOf(w.api.DeleteGroup(as(root), &pb.DeleteGroupRequest{Name: formulaDB})), "group db is an input of alarm task a of group web")

	var header metadata.MD
	wantWarning := func(text string) {
		if t.Helper(); !strings.Contains(fmt.Sprint(map[string][]string(header)), text) {
			t.Errorf("no warning has %q: %v", text, map[string][]string(header))
		}
	}
	w.want(errorOf(w.api.DeleteGroup(as(root), &pb.DeleteGroupRequest{Name: formulaDB, Force: true}, grpc.Header(&header))), accepted)
	wantWarning("which has no data until the group exists again")
	w.want(errorOf(w.api.DeleteRule(as(root), &pb.DeleteRuleRequest{Name: formulaWeb + "/rules/r"})), accepted)
	w.want(w.createRule(root, readsDB, grpc.Header(&header)), accepted)
	wantWarning("input a has no data until group db exists")
	w.want(w.queryError(root, readsDB), "inputs[a].group: group db does not exist")
}
