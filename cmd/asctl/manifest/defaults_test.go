package manifest_test

import (
	"fmt"
	"testing"

	"github.com/asctl/as/cmd/asctl/manifest"
	"github.com/asctl/as/cmd/asctl/resource"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/rpc/rpctest"
	"github.com/asctl/as/test/tier"
)

// shortest has further specs that leave all they can to the defaults, in the form of variants.
var shortest = map[string][]string{
	"NotificationTarget": {
		"webhook: {url: 'https://example.com/a'", "}", ", format: SLACK}",
	},
	"MetricSource": {
		"", "httpJson: {url: 'http://queue:80/length', jq: .n}", "redis: {url: 'redis://redis:6379/0'}", "prometheus: {url: 'http://prom:9090'}",
	},
	"Configuration": {"provider: sim, ", "", "instanceTypes: [{type: small}]", "providerConfig: {}"},
	"Group": {
		"configuration: web, maxSize: 1, ", "busyCheck: {http: /busy, port: 80}", "maintenanceWindow: {cron: '0 3 * * *', duration: 1h}",
		"balancers: [{provider: edge, pool: web}], scaleToZero: {idleTime: 1m}", "rollout: {onChange: REFRESH, preDeploy: {command: [migrate]}}",
		"healthCheck: {types: [PROBE], probe: {port: 80}}, warmPool: {size: 1}",
	},
	"LifecycleHook": {"", "transition: LAUNCHING", "transition: TERMINATING", "transition: LAUNCHING, job: {command: [warm]}"},
	"Rule": {
		"", "simple: {adjustment: 1}", "step: {steps: [{lowerBound: 0, adjustment: 1}]}", "load: {metric: {name: jobs}, perInstance: 5}",
		"load: {metric: {formula: a + 1, inputs: {a: {name: jobs}}}, perInstance: 5}", "latency: {objective: 1s}",
	},
	"Notification": {"", "target: x0-0"},
}

func TestADocumentOmitsNothingOfTheResourceThatItHasCreated(t *testing.T) {
	tier.Long(t)
	cluster := rpctest.Start(t, 1)
	cluster.Do(func(tx *fsm.Tx) error { tx.RaiseStateLevel(fsm.StateLevel, "test"); return nil })
	node := cluster.Nodes[0]
	rpctest.SetUp(t, node)
	for _, k := range []*resource.Kind{
		resource.NotificationTargets, resource.MetricSources, resource.Configurations, resource.Groups, resource.Hooks,
		resource.Rules, resource.AlarmTasks, resource.ScheduledTasks, resource.Notifications,
	} {
		for table, specs := range [][]string{shortest[k.Manifest], variants[k.Manifest]} {
			for n := 1; n < len(specs); n++ {
				wantNothingOmitted(t, node, k, fmt.Sprintf("x%d-%d", table, n-1), specs[0]+specs[n])
			}
		}
	}
}

func wantNothingOmitted(t *testing.T, node *rpctest.Node, k *resource.Kind, id, spec string) {
	kind := manifest.Kind{Name: k.Manifest, Empty: k.Message, InGroup: k.Parent == resource.Groups}
	metadata, parent := "name: "+id, rpctest.Namespace
	if kind.InGroup {
		metadata += ", group: web"
		parent = rpctest.Web
	}
	text := fmt.Sprintf("kind: %s\nmetadata: {%s}\nspec: {%s}\n", kind.Name, metadata, spec)
	documents, err := manifest.Parse("f.yaml", []byte(text), []manifest.Kind{kind})
	if err != nil {
		t.Errorf("{%s}: %v", spec, err)
		return
	}
	d := documents[0]
	d.Namespace = "default"
	created, err := k.Create(t.Context(), node.Conn, parent+"/"+k.Collection+"/"+id, d.Spec)
	if err != nil {
		t.Errorf("{%s}: %v", spec, err)
	} else if omitted := d.Omitted(created); len(omitted) > 0 {
		t.Errorf("{%s} omits %v", spec, omitted)
	}
}
