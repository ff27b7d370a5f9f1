package v1_test

import (
	"math"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/reports"
	"github.com/asctl/as/internal/core/upkeep"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/rpc/rpctest"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// periodBill is a cluster whose groups web and api have each had a machine for 15 minutes, at 2 EUR for each started hour.
type periodBill struct {
	*rpctest.Cluster
	t *testing.T
}

func newPeriodBill(t *testing.T) periodBill {
	b := periodBill{rpctest.Start(t, 1), t}
	rentMachines(b.Cluster, "default/web", "default/api")
	b.pass(15 * time.Minute)
	return b
}

func (b periodBill) pass(d time.Duration) { b.Now.Add(d.Microseconds()) }

func (b periodBill) want(group string, amount float64) {
	b.t.Helper()
	request := &pb.QueryCostsRequest{Parent: rpctest.Namespace, Group: group}
	response := rpctest.OK[*pb.QueryCostsResponse](b.t)(pb.NewCostServiceClient(b.Nodes[0].Conn).QueryCosts(b.t.Context(), request))
	if len(response.Costs) != 1 || math.Abs(response.Costs[0].GetAmount()-amount) > 1e-4 {
		b.t.Errorf("%s has cost %v, want %v", group, response.Costs, amount)
	}
}

// end ends the group's instance, and returns it.
func (b periodBill) end(group string, state autoscaling.InstanceState) (ended autoscaling.Instance) {
	b.Do(func(tx *fsm.Tx) error {
		for i := range tx.LiveRecords(tx.GroupByID("default", group).UID) {
			ended = *i
		}
		ended.State = state
		tx.PutInstance(new(ended))
		return nil
	})
	return ended
}

func TestABillingPeriodStaysWithTheGroupInWhichItBegan(t *testing.T) {
	b := newPeriodBill(t)
	detached := b.end("web", autoscaling.Detached)
	b.want("web", 2)

	b.Do(func(tx *fsm.Tx) error {
		spec := &autoscaling.InstanceSpec{Group: tx.GroupByID("default", "api").UID, Provider: "sim", Origin: autoscaling.OriginAttached}
		i := &autoscaling.Instance{InstanceSpec: spec, ID: tx.NewInstanceID(), State: autoscaling.InService, MachineID: "web"}
		i.CreateTime = tx.Now()
		tx.PutInstance(i)
		reports.RecordMachineAdopted(tx, reports.Machine{Group: i.Group, Instance: i.ID, CreateTime: detached.MachineCreateTime})
		return nil
	})
	b.want("api", 2)
	b.pass(time.Hour)
	b.want("api", 6)
	b.want("web", 2)
}

func TestARestoreNeitherLosesNorDoublesABillingPeriod(t *testing.T) {
	for _, adopt := range []bool{true, false} {
		b := newPeriodBill(t)
		saved := b.Nodes[0].View()
		b.end("web", autoscaling.Terminated)
		rentMachines(b.Cluster, "default/later")
		b.pass(time.Minute)
		for _, replacement := range []fsm.Replacement{upkeep.Restore(saved), upkeep.ConfirmRestore(adopt, upkeep.Listed{})} {
			if err := b.Nodes[0].ReplaceState(t.Context(), replacement); err != nil {
				t.Fatal(err)
			}
			for _, group := range []string{"web", "api", "later"} {
				b.want(group, 2)
			}
		}
	}
}
