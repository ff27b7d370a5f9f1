package v1_test

import (
	"fmt"
	"strings"
	"testing"

	"google.golang.org/protobuf/encoding/protojson"

	"github.com/asctl/as/internal/rpc/rpctest"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

func TestConcurrencyIsAWordOrAWholeNumber(t *testing.T) {
	c := rpctest.Start(t, 1)
	api := rpctest.SetUp(t, c.Nodes[0])
	const nonsense = "balancers[0].concurrency: must be auto, unlimited or a whole number"
	for n, c := range [][2]string{
		{`8`, "8"}, {`"8"`, "8"}, {`"Auto"`, "auto"}, {`"unlimited"`, "unlimited"}, {`null`, "<nil>"},
		{`0`, nonsense}, {`-1`, nonsense}, {`2.5`, nonsense}, {`1e30`, nonsense}, {`"many"`, nonsense}, {`""`, nonsense},
		{`true`, nonsense}, {`[8]`, nonsense},
		{`"unlimited", "queueTimeout": "1s"`, "queue_timeout: must not be set with concurrency unlimited"},
	} {
		g := &pb.Group{}
		text := `{"maxSize": 1, "balancers": [{"provider": "edge", "pool": "web", "port": 80, "concurrency": ` + c[0] + `}]}`
		if err := protojson.Unmarshal([]byte(text), g); err != nil {
			t.Fatal(err)
		}
		g, err := api.CreateGroup(t.Context(), &pb.CreateGroupRequest{
			Parent: rpctest.Namespace, GroupId: fmt.Sprint("g", n), Group: g,
		})
		if err != nil {
			if !strings.Contains(err.Error(), c[1]) {
				t.Errorf("%s: %v", c[0], err)
			}
		} else if got := fmt.Sprint(g.GetBalancers()[0].GetConcurrency().AsInterface()); got != c[1] {
			t.Errorf("%s is shown as %s", c[0], got)
		}
	}
}

func TestFromQueueNeedsATrackingRule(t *testing.T) {
	c := rpctest.Start(t, 1)
	api := rpctest.SetUp(t, c.Nodes[0])
	want := func(kind, text string) {
		t.Helper()
		r := &pb.Rule{}
		if err := protojson.Unmarshal([]byte(`{"fromQueue": false, `+kind+`}`), r); err != nil {
			t.Fatal(err)
		}
		_, err := api.CreateRule(t.Context(), &pb.CreateRuleRequest{Parent: rpctest.Web, RuleId: "calm", Rule: r})
		if !strings.Contains(fmt.Sprint(err), text) {
			t.Errorf("%s: got %v, want %s", kind, err, text)
		}
	}
	const tracking = `"targetTracking": {"metric": {"name": "jobs"}, "target": 5}`
	want(`"load": {"metric": {"name": "jobs"}, "perInstance": 5}`, "only target_tracking and latency rules")
	want(tracking, "<nil>")
}
