package manifest_test

import (
	"testing"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/asctl/as/cmd/asctl/resource"
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/rpc/rpctest"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

func TestAStoredLoadRuleKeepsItsPaceThroughAnUpgrade(t *testing.T) {
	const spec = "load: {metric: {name: jobs}, perInstance: 5}"
	cluster := rpctest.Start(t, 1)
	cluster.Do(func(tx *fsm.Tx) error { tx.RaiseStateLevel(fsm.StateLevel, "test"); return nil })
	node := cluster.Nodes[0]
	rpctest.SetUp(t, node)
	p := pruner{T: t, node: node, kind: resource.Rules}
	expect := func(when string, period, window *durationpb.Duration) {
		t.Helper()
		if l := p.current.(*pb.Rule).GetLoad(); !proto.Equal(l.Period, period) || !proto.Equal(l.ScaleInWindow, window) {
			t.Errorf("%s, the rule is %v; want the period %v and the window %v", when, l, period, window)
		}
	}
	period, window := durationpb.New(15*time.Second), durationpb.New(time.Minute)
	p.apply(spec)
	cluster.Do(func(tx *fsm.Tx) error { // as releases before 0.8.0 have stored it
		name := control.ChildName{Namespace: "default", Group: "web", ID: "x"}
		_, stored, err := control.FindRule(tx.Reader, name)
		if err != nil {
			return err
		}
		rule := *stored
		rule.Load = stored.Load.KeepingPaceOf(&autoscaling.LoadRule{Period: period.AsDuration(), ScaleInWindow: window.AsDuration()})
		tx.PutRule(&rule)
		return nil
	})
	p.current = rpctest.OK[proto.Message](t)(p.kind.Get(t.Context(), node.Conn, rpctest.Web+"/rules/x", pb.Consistency_LINEARIZABLE))
	expect("as it was stored", period, window)

	if _, paths := p.plan(spec); len(paths) > 0 {
		t.Errorf("after the upgrade, %v differ", paths)
	}
	p.apply("load: {metric: {name: jobs}, perInstance: 6}")
	expect("after an apply", period, window)
	whole, _ := p.plan(spec)
	whole.(*pb.Rule).Name = rpctest.Web + "/rules/x"
	p.current = rpctest.OK[proto.Message](t)(p.kind.Update(t.Context(), node.Conn, whole, []string{"load"}))
	expect("after an update of the whole message", period, window)

	p.apply("load: {metric: {name: jobs}, perInstance: 5, period: 5s, scaleInWindow: 10m}")
	p.apply(spec)
	expect("after own values were removed", nil, nil)
	p.apply("load: {metric: {name: jobs}, perInstance: 6, scaleInWindow: 0s}")
	expect("with a window of 0", nil, durationpb.New(0))

	p.current = rpctest.OK[proto.Message](t)(p.kind.Create(t.Context(), node.Conn, rpctest.Web+"/rules/new", &pb.Rule{Kind: whole.(*pb.Rule).Kind}))
	expect("as a new rule", nil, nil)
}
