package manifest_test

import (
	"fmt"
	"slices"
	"testing"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/asctl/as/cmd/asctl/manifest"
	"github.com/asctl/as/cmd/asctl/resource"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/rpc/rpctest"
	"github.com/asctl/as/test/tier"
)

// variants has, by kind, the start of a spec and then ways to go on. They have the fields whose defaults depend on
// others, the alternatives, and the messages that the server fills in.
var variants = map[string][]string{
	"Group": {
		"configuration: web, maxSize: 1, ",
		"", "exclusive: true", "exclusive: false", "exclusive: true, failover: true", "replaceUnknown: false",
		"replaceUnknown: true", "exclusive: true, replaceUnknown: true", "defaultCooldown: 1m", "defaultWarmup: 5m",
		"maintenance: {minHealthyPercent: 100}", "maintenance: {maxHealthyPercent: 150}", "rollout: {}",
		"rollout: {onChange: refresh, bakeTime: 1m}", "healthCheck: {gracePeriod: 7s}",
		"healthCheck: {types: [PROBE], probe: {}}", "healthCheck: {types: [PROBE], probe: {http: /up, port: 8080}}",
		"balancers: [{provider: edge, pool: web}]", "healthCheck: {}, maintenance: {}, zones: [], defaultWarmup: 0s",
		"backup: {}", "backup: {method: files, keep: {daily: 3}}", "backup: {cron: '0 3 * * *', keep: {hours: 2}}",
		"exclusive: true, backup: {dump: [save], restore: [load]}",
	},
	"AlarmTask": {
		"metric: {name: cpu}, comparison: GREATER_THAN, threshold: 1, rules: [add-two], ",
		"", "evaluationPeriods: 2", "evaluationPeriods: 7", "evaluationPeriods: 7, datapointsToAlarm: 2",
		"datapointsToAlarm: 1", "enabled: false, period: 2m",
	},
	"Rule": {
		"",
		"simple: {adjustmentType: CHANGE_IN_CAPACITY, adjustment: 1}",
		"simple: {adjustmentType: CHANGE_IN_CAPACITY, adjustment: 1, cooldown: 1m}",
		"targetTracking: {metric: {name: cpu}, target: 5}",
		"targetTracking: {metric: {name: cpu}, target: 5, predictive: false}, mode: OBSERVE, fromQueue: false",
		"load: {metric: {name: jobs}, perInstance: 5}, whenBlind: {}, maxScaleIn: {count: 1}",
		"window: {cron: '0 8 * * *', duration: 1h, capacity: 2}",
	},
	"ScheduledTask": {
		"cron: '0 8 * * *', ",
		"rule: add-two", "capacity: {maxSize: 4}", "capacity: {minSize: 2}, timeZone: Europe/Berlin, launchWindow: 2m",
	},
}

func TestNothingDiffersAfterOneApplyThatPrunes(t *testing.T) {
	tier.Long(t)
	cluster := rpctest.Start(t, 1)
	cluster.Do(func(tx *fsm.Tx) error { tx.RaiseStateLevel(fsm.StateLevel, "test"); return nil })
	node := cluster.Nodes[0]
	rpctest.SetUp(t, node)
	for name, specs := range variants {
		t.Run(name, func(t *testing.T) {
			p := pruner{T: t, node: node, kind: resource.OfManifest(name)}
			for n, one := range specs[1:] {
				p.apply(specs[0] + one)
				for _, other := range specs[n+2:] {
					p.apply(specs[0] + other)
					p.apply(specs[0] + one)
				}
			}
		})
	}
}

// pruner applies specs to one resource.
type pruner struct {
	*testing.T
	node    *rpctest.Node
	kind    *resource.Kind
	current proto.Message
	last    string
}

// plan returns the message and the paths of an update to the spec.
func (p *pruner) plan(spec string) (proto.Message, []string) {
	kind := manifest.Kind{Name: p.kind.Manifest, Empty: p.kind.Message, InGroup: p.kind != resource.Groups}
	metadata := "name: x"
	if kind.InGroup {
		metadata += ", group: web"
	}
	text := fmt.Sprintf("kind: %s\nmetadata: {%s}\nspec: {%s}\n", kind.Name, metadata, spec)
	documents, err := manifest.Parse("f.yaml", []byte(text), []manifest.Kind{kind})
	if err != nil {
		p.Fatal(err)
	}
	d := documents[0]
	d.Namespace = "default"
	if p.current == nil {
		return d.Spec, nil
	}
	d.Paths = slices.Concat(d.Paths, d.Omitted(p.current))
	return d.Spec, d.Changes(p.current)
}

func (p *pruner) apply(spec string) {
	name := rpctest.Web + "/" + p.kind.Collection + "/x"
	if p.kind == resource.Groups {
		name = rpctest.Namespace + "/groups/x"
	}
	var err error
	switch m, paths := p.plan(spec); {
	case p.current == nil:
		p.current, err = p.kind.Create(p.Context(), p.node.Conn, name, m)
	case len(paths) > 0:
		r := m.ProtoReflect()
		r.Set(r.Descriptor().Fields().ByName("name"), protoreflect.ValueOfString(name))
		p.current, err = p.kind.Update(p.Context(), p.node.Conn, m, paths)
	}
	if err != nil {
		p.Fatalf("from {%s} to {%s}: %v", p.last, spec, err)
	}
	if _, paths := p.plan(spec); len(paths) > 0 {
		p.Errorf("from {%s} to {%s}: %v still differ", p.last, spec, paths)
	}
	p.last = spec
}
