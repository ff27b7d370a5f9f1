package v1_test

import (
	"fmt"
	"runtime"
	"slices"
	"syscall"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/explain"
	"github.com/asctl/as/internal/explain/alerting"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/metrics"
	"github.com/asctl/as/internal/rpc"
	"github.com/asctl/as/internal/rpc/rpctest"
	"github.com/asctl/as/internal/rpc/v1"
	"github.com/asctl/as/internal/scheduler/lookout"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// storedSamples are the samples of a real store.
type storedSamples struct {
	v1.Samples
	store *metrics.Store
}

func (s storedSamples) Query(group autoscaling.UID, q metrics.Query) ([]metrics.Point, error) {
	return s.store.Query(group, q)
}

// alertSource returns what the node's lookout would ask for findings.
func alertSource(t testing.TB, c *rpctest.Cluster, n *rpctest.Node) alerting.Source {
	server := rpctest.OK[*rpc.Server](t)(rpc.New(rpc.Config{Node: n}))
	t.Cleanup(server.Close)
	store := metrics.NewStore(n.Now, nil)
	return v1.Register(server, v1.Config{
		Operations: c.Operations(), Samples: storedSamples{store: store}, Shortages: store.CPUShortage,
	})
}

func TestAlertsHaveTheFindingsOfDoctor(t *testing.T) {
	c := rpctest.Start(t, 1)
	n := c.Nodes[0]
	rpctest.SetUp(t, n)
	c.Do(func(tx *fsm.Tx) error {
		tx.PutHost(&autoscaling.Host{Provider: "sim", ID: "h1", UnreachableSince: tx.Now()})
		return nil
	})
	listed := rpctest.OK[*pb.ListFindingsResponse](t)(
		pb.NewDecisionServiceClient(n.Conn).ListFindings(t.Context(), &pb.ListFindingsRequest{Parent: "namespaces/-"}))
	var got, want []string
	for _, f := range listed.Findings {
		want = append(want, f.Problem)
	}
	found := alertSource(t, c, n)(n.View(), "", n.Now())
	for _, f := range slices.Concat(found.Stored, found.Observed) {
		got = append(got, f.Problem)
	}
	slices.Sort(got)
	slices.Sort(want)
	if !slices.Equal(got, want) || !slices.Contains(got, "Host sim/h1 does not respond.") {
		t.Errorf("alerts have %q, and doctor has %q", got, want)
	}
}

func TestAlertsFindASharedEndpointInALargeClusterAndKeepFindingIt(t *testing.T) {
	c := rpctest.Start(t, 1)
	n := c.Nodes[0]
	rpctest.SetUp(t, n)
	c.Drive()
	c.Do(func(tx *fsm.Tx) error { return fillIdleCluster(tx, 2, 600) })
	source := alertSource(t, c, n)
	conflicts := func(source alerting.Source) int {
		isOther := func(f explain.Finding) bool { return f.Kind != explain.KindEndpointUnusable }
		return len(slices.DeleteFunc(source(n.View(), "", n.Now()).Stored, isOther))
	}
	if got := conflicts(source); got != 0 {
		t.Fatalf("%d conflicts at the start", got)
	}
	c.Do(func(tx *fsm.Tx) error {
		all := slices.Collect(tx.Instances(tx.GroupByID("default", "copy-1").UID))
		last := *all[len(all)-1]
		last.Addresses = all[0].Addresses
		tx.PutInstance(&last)
		return nil
	})
	var got []int
	for range 6 {
		got = append(got, conflicts(source))
	}
	if ofNewLeader := conflicts(alertSource(t, c, n)); !slices.Equal(got, []int{1, 2, 2, 2, 2, 2}) || ofNewLeader != 2 {
		t.Errorf("the checks find %v, and a new leader finds %d", got, ofNewLeader)
	}
}

// cpuTime returns the CPU time of this process, which other processes do not lengthen.
func cpuTime() time.Duration {
	var usage syscall.Rusage
	_ = syscall.Getrusage(syscall.RUSAGE_SELF, &usage)
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}

// BenchmarkAlertCheck measures one check of an idle cluster with 100,000 instances, and its share of a core.
func BenchmarkAlertCheck(b *testing.B) {
	for _, groups := range []int{100, 10_000} {
		b.Run(fmt.Sprint(groups, " groups"), func(b *testing.B) {
			c := rpctest.Start(b, 1)
			n := c.Nodes[0]
			rpctest.SetUp(b, n)
			c.Drive()
			c.Do(func(tx *fsm.Tx) error { return fillIdleCluster(tx, groups, 100_000/groups) })
			l := lookout.Lookout{Node: n, Findings: alertSource(b, c, n)}
			l.Plan(time.Hour) // the first check of a leader does more
			runtime.GC()
			before := cpuTime()
			for b.Loop() {
				if writes := l.Plan(time.Hour); len(writes) > 0 {
					b.Fatalf("the cluster is not idle: %+v", l.Findings(n.View(), "", n.Now()).Stored[0])
				}
			}
			cost := (cpuTime() - before) / time.Duration(b.N)
			b.ReportMetric(float64(cost.Milliseconds()), "cpu-ms/op")
			b.ReportMetric(100*cost.Seconds()/(cost+lookout.PauseAfter(cost)).Seconds(), "%core")
		})
	}
}

// fillIdleCluster adds a target for findings, and copies of the group web with instances in service.
func fillIdleCluster(tx *fsm.Tx, groups, size int) error {
	tx.PutNotificationTarget(&autoscaling.NotificationTarget{
		Meta:     autoscaling.Meta{UID: tx.NewUID(), Namespace: "default", ID: "alerts"},
		Findings: autoscaling.FindingsWarning, AllNamespaces: true,
	})
	web := tx.GroupByID("default", "web")
	model := slices.Collect(tx.Instances(web.UID))[0]
	for n := range groups {
		g := *web
		g.UID = tx.NewUID()
		g.ID = fmt.Sprint("copy-", n)
		g.Desired = int32(size)
		g.Max = int32(size)
		tx.PutGroup(&g)
		spec := *model.InstanceSpec
		spec.Group = g.UID
		for k := n * size; k < (n+1)*size; k++ {
			i := *model
			i.InstanceSpec = &spec
			i.ID = tx.NewInstanceID()
			i.Addresses = []string{fmt.Sprintf("10.%d.%d.%d", 1+k>>16, k>>8&255, k&255)}
			tx.PutInstance(&i)
		}
	}
	return nil
}
