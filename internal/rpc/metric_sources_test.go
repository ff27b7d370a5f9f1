package rpc_test

import (
	"net/http/httptest"
	"strings"
	"testing"

	"google.golang.org/protobuf/encoding/prototext"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/fieldmaskpb"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/providers/metricsource/redis"
	"github.com/asctl/as/internal/rpc/rpctest"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

const (
	sourceEditor = "editor@default"
	ownRedis     = `redis {url: "redis://redis"}`
)

// sourceTenants has the secrets "db" and "other".
type sourceTenants struct {
	*tenants
	sources pb.MetricSourceServiceClient
}

func withSources(w *tenants) sourceTenants {
	s := sourceTenants{w, pb.NewMetricSourceServiceClient(w.cluster.Nodes[0].Server.Channel())}
	w.want(s.setSecret(root, "db"), accepted)
	w.want(s.setSecret(root, "other"), accepted)
	return s
}

func (w sourceTenants) setSecret(grant, id string) error {
	return errorOf(w.api.SetSecret(as(grant), &pb.SetSecretRequest{Name: autoscaling.SecretResource("default", id), Value: []byte("a")}))
}

func (w sourceTenants) message(id, text string) *pb.MetricSource {
	m := &pb.MetricSource{}
	if err := prototext.Unmarshal([]byte(text), m); err != nil {
		w.Fatal(err)
	}
	m.Name = autoscaling.MetricSourceResource("default", id)
	return m
}

func (w sourceTenants) create(grant, id, text string) error {
	return errorOf(w.sources.CreateMetricSource(as(grant), &pb.CreateMetricSourceRequest{
		Parent: rpctest.Namespace, MetricSourceId: id, MetricSource: w.message(id, text),
	}))
}

func (w sourceTenants) update(grant, id, text string, paths ...string) (*pb.MetricSource, error) {
	return w.sources.UpdateMetricSource(as(grant), &pb.UpdateMetricSourceRequest{
		MetricSource: w.message(id, text), UpdateMask: &fieldmaskpb.FieldMask{Paths: paths},
	})
}

func (w sourceTenants) delete(grant, id string) error {
	return errorOf(w.sources.DeleteMetricSource(as(grant), &pb.DeleteMetricSourceRequest{Name: w.message(id, "").Name}))
}

func TestAMetricSourceKeepsEachFieldAndRefusesMistakes(t *testing.T) {
	w := withSources(newTenants(t, withAuth, withMasterKey))
	for text, refusal := range map[string]string{
		``:                                        "needs one of",
		`redis {}`:                                "exactly one of",
		`redis {url: "redis:6379"}`:               "begins with redis://",
		`redis {url: "redis://:a@redis"}`:         "must not have a password",
		`redis {url: "redis://127.0.0.1"}`:        "is not a service name",
		`redis {url_secret: "none"}`:              "none does not exist",
		`redis {url_secret: "redis://:a@redis"}`:  "not its value",
		`sql {driver: "oracle"}`:                  "postgres or mariadb",
		`http_json {url: "http://a"}`:             "jq: is required",
		`prometheus {url: "http://a" timeout {}}`: "from 1ms to 1m",
		`prometheus {url: "http://a" headers {key: "authorization"}}`: "is a secret",
	} {
		w.want(w.create(root, "a", text), refusal)
	}
	w.want(w.create(root, "push", ownRedis), "always exists")
	w.want(w.create(sourceEditor, "a", ownRedis), accepted)
	w.want(w.create(sourceEditor, "a", ownRedis), "exists")
	const web = `url: "http://a" timeout {seconds: 2} headers {key: "A" value: "b"} basic_auth_secret: "db"`
	const hidden = `url_secret: "db" bearer_token_secret: "other"`
	for _, text := range []string{
		`redis {url_secret: "db" password_secret: "other"}`, ownRedis,
		`sql {driver: "postgres" dsn_secret: "db" query: "select\n1" timeout {seconds: 2}}`,
		`http_json {jq: ".a" ` + web + `}`, `http_json {jq: ".a" ` + hidden + `}`, `prometheus {` + web + `}`, `prometheus {` + hidden + `}`,
	} {
		got, err := w.update(sourceEditor, "a", text, "*")
		if !proto.Equal(&pb.MetricSource{Name: got.GetName(), Kind: got.GetKind()}, w.message("a", text)) {
			t.Errorf("%s became %v, %v", text, got, err)
		}
	}
}

func TestOnlyAnAdministratorControlsAMetricSourceThatIsNotConfined(t *testing.T) {
	w := withSources(newTenants(t, withAuth, withMasterKey))
	w.want(w.create("editor@default/web", "web", ownRedis), "PermissionDenied")
	w.want(w.create(sourceEditor, "own", `redis {url_secret: "other"}`), accepted)
	for id, text := range map[string]string{
		"external": `external: true redis {url_secret: "db"}`, "program": `http_json {url: "http://a" jq: ".a + .b"}`,
	} {
		w.want(w.create("admin@default", id, text), "needs admin@*")
		w.want(errorOf(w.update("editor@*", "own", text, "*")), "needs admin@*")
		w.want(w.create(root, id, text), accepted)
		w.want(errorOf(w.update(sourceEditor, id, ownRedis, "*")), "needs admin@*")
		w.want(w.delete(sourceEditor, id), "needs admin@*")
	}
	w.want(w.setSecret(sourceEditor, "db"), "may not set secret db of metric source external")
	w.want(w.setSecret(root, "db"), accepted)
	w.want(w.setSecret(sourceEditor, "other"), accepted)
	w.want(errorOf(w.api.DeleteSecret(as(root), &pb.DeleteSecretRequest{Name: dbSecret})), "used by metric source external")

	targets := targetsAPI{Clients: w.api}
	w.want(targets.create(as(root), "team", clusterWideTarget("other")), "metric source own names secret other")
	w.want(w.delete(sourceEditor, "own"), accepted)
	w.want(targets.create(as(root), "team", clusterWideTarget("other")), accepted)
	w.want(w.create(sourceEditor, "own", `redis {url_secret: "other"}`), "may not use secret other")
}

func TestAMetricSourceInUseStays(t *testing.T) {
	hosts, _ := newHostTenants(t)
	w := withSources(hosts)
	w.want(w.create(sourceEditor, "a", `redis {url_secret: "key"}`), needsRoot)
	w.want(w.create(sourceEditor, "a", ownRedis), accepted)
	w.group(root, "default/web", "", accepted)
	alarm := &pb.AlarmTask{Metric: &pb.Metric{Source: "a"}, Comparison: pb.AlarmTask_GREATER_THAN, Threshold: new(1.0)}
	request := &pb.CreateAlarmTaskRequest{Parent: rpctest.Web, AlarmTaskId: "long", AlarmTask: alarm}
	w.want(errorOf(w.api.CreateAlarmTask(as(root), request)), "query: is required")
	alarm.Metric.Query = "LLEN jobs"
	w.want(errorOf(w.api.CreateAlarmTask(as(root), request)), accepted)
	w.want(errorOf(w.update(root, "a", `prometheus {url: "http://a"}`)), "create another source")
	w.want(w.delete(root, "a"), "used by alarm task long of group web")
}

func TestMetricSourcesOverREST(t *testing.T) {
	c := rpctest.Start(t, 1, withAudit(t, t.TempDir()))
	const spec = `{"redis": {"url": "redis://redis"}}`
	for _, test := range []struct{ method, path, body, want string }{
		{"POST", "?namespaceId=shop", `{"quotas": {"metricSources": 1}}`, `"metricSources":0`},
		{"POST", "/shop/metricSources?metricSourceId=a", spec, "shop:metric-source/a"},
		{"POST", "/shop/metricSources?metricSourceId=b", spec, "LIMIT_EXCEEDED"},
		{"PATCH", "/shop/metricSources/a", `{"redis": {"url": "redis://cache"}}`, `"etag":"2"`},
		{"GET", "/-/metricSources", "", "redis://cache"},
		{"GET", "/default/metricSources/a", "", "metric source a does not exist"},
		{"POST", "/shop/metricSources/a:test", "{}", "query: is required"},
		{"DELETE", "/shop", "", "has metric sources"},
		{"DELETE", "/shop/metricSources/a", "", "{}"},
		{"DELETE", "/shop", "", "{}"},
	} {
		response := httptest.NewRecorder()
		request := httptest.NewRequest(test.method, "http://localhost/v1/namespaces"+test.path, strings.NewReader(test.body))
		c.Nodes[0].HTTP.ServeHTTP(response, request)
		if got := strings.ReplaceAll(response.Body.String(), `": `, `":`); !strings.Contains(got, test.want) {
			t.Errorf("%s %s: got %s, want %s", test.method, test.path, got, test.want)
		}
	}
	response := httptest.NewRecorder()
	c.Nodes[0].HTTP.ServeHTTP(response, httptest.NewRequest("GET", "http://localhost/v1/audit:tail", nil))
	if strings.Count(response.Body.String(), "shop/metricSources/a") != 3 {
		t.Errorf("the audit log lacks one of three changes: %s", response.Body)
	}
}

// nodesWithRedis have the source "queues" in their settings.
type nodesWithRedis struct{ assess.Platform }

func (nodesWithRedis) MetricSource(name string) assess.MetricSource {
	return assess.MetricSource{Exists: name == "queues", TakesQueries: true, CheckQuery: func(string) error { return nil }}
}

func TestAMetricSourceOfTheNodesKeepsItsName(t *testing.T) {
	withRedis := func(cfg *rpctest.Config) { cfg.V1.Operations.Platform = nodesWithRedis{cfg.V1.Operations.Platform} }
	w := withSources(newTenants(t, withAuth, withMasterKey, withRedis))
	w.want(w.create(root, "queues", ownRedis), "the nodes' settings have a metric source queues")
}

func TestTheCountersOfALoadRuleAreChecked(t *testing.T) {
	withSyntax := func(cfg *rpctest.Config) { cfg.V1.Operations.CheckRedisQuery = redis.CheckQuery }
	w := withSources(newTenants(t, withAuth, withMasterKey, withSyntax))
	w.group(root, "default/web", "", accepted)
	w.want(w.create(root, "queues", ownRedis), accepted)
	queue := &pb.Metric{Source: "queues", Query: "LLEN jobs"}
	create := func(metric *pb.Metric, failed, ended string) error {
		load := &pb.LoadRule{Metric: metric, PerInstance: new(1.0), Failed: failed, Ended: ended}
		request := &pb.CreateRuleRequest{Parent: rpctest.Web, RuleId: "queue", Rule: &pb.Rule{Kind: &pb.Rule_Load{Load: load}}}
		rule, err := w.api.CreateRule(as(root), request)
		if got := rule.GetLoad(); err == nil && (got.Failed != failed || got.Ended != ended) {
			t.Errorf("the rule is %v", rule)
		}
		return err
	}
	w.want(create(queue, "GET a", ""), "load.ended: is required with failed")
	w.want(create(queue, "", "GET b"), "load.failed: is required with ended")
	w.want(create(queue, "GET a", "GET a"), "every task would count as failed")
	w.want(create(queue, "GET a", "DEL b"), `load.ended: command "DEL"`)
	w.want(create(queue, "GET", "GET b"), "load.failed: expected a command and one key")
	w.want(create(&pb.Metric{Name: "jobs"}, "a", "b"), `"push" takes no queries`)
	w.want(create(queue, "GET a", "GET b"), accepted)
}
