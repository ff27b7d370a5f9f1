package rpc_test

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/hostplan"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/lifecycle"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/rpc/rpctest"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// toldOfHosts returns all that a caller can read about the group hosts, by method.
func (w *tenants) toldOfHosts(grant string) map[string]string {
	ctx, cancel := context.WithCancel(as(grant))
	defer cancel()
	channel, told := w.cluster.Nodes[0].Server.Channel(), map[string]string{}
	read := func(method string) func(any, error) {
		return func(m any, err error) {
			if err != nil {
				w.Fatalf("%s: %v", method, err)
			}
			told[method] += fmt.Sprint(m)
		}
	}
	decisions, activities := pb.NewDecisionServiceClient(channel), pb.NewActivityServiceClient(channel)
	read("ExplainGroup")(decisions.ExplainGroup(ctx, &pb.ExplainGroupRequest{Name: hostsGroup}))
	read("ListFindings")(decisions.ListFindings(ctx, &pb.ListFindingsRequest{Parent: rpctest.Namespace}))
	read("GetGroup")(pb.NewGroupServiceClient(channel).GetGroup(ctx, &pb.GetGroupRequest{Name: hostsGroup}))
	read("ListActivities")(activities.ListActivities(ctx, &pb.ListActivitiesRequest{Parent: hostsGroup}))
	read("ListInstances")(pb.NewInstanceServiceClient(channel).ListInstances(ctx, &pb.ListInstancesRequest{Parent: hostsGroup}))
	view := w.cluster.Nodes[0].View()
	for i := range view.Instances(view.HostGroup("box").UID) {
		name := autoscaling.InstanceResource("default", "hosts", i.ID)
		read("ExplainInstance")(decisions.ExplainInstance(ctx, &pb.ExplainInstanceRequest{Name: name}))
		name = autoscaling.ActivityResource("default", "hosts", i.Activity)
		read("GetActivity")(activities.GetActivity(ctx, &pb.GetActivityRequest{Name: name}))
	}
	read("QueryEvents")(pb.NewEventServiceClient(channel).QueryEvents(ctx, &pb.QueryEventsRequest{Group: "hosts"}))
	events, err := pb.NewEventServiceClient(channel).WatchEvents(ctx, &pb.WatchEventsRequest{Group: "hosts"})
	if err != nil {
		w.Fatal(err)
	}
	for e := range view.Events(0) {
		if e.GroupID == "hosts" {
			read("WatchEvents")(events.Recv())
		}
	}
	return told
}

func TestAHostGroupNamesOnlyGroupsThatItsReaderSees(t *testing.T) {
	w, first := newHostTenants(t)
	w.configuration(root, "staging/app", "", accepted)
	w.group(root, "staging/payroll", `configuration {name: "app"} min_size: 1`, accepted)
	w.cluster.Do(func(tx *fsm.Tx) error {
		var purchases []hostplan.Purchase
		for _, why := range []note.Note{note.HostForPending("staging/payroll"), note.HostForForecast("default/shop")} {
			purchases = append(purchases, hostplan.Purchase{Why: why, For: &hostplan.Workload{}})
		}
		g := *tx.HostGroup("box")
		g.Max = 5
		lifecycle.BuyHosts(tx, g, purchases)

		host := *first
		host.State, host.Step = autoscaling.InService, 0
		host.ChangeSpec(func(s *autoscaling.InstanceSpec) { s.Joined = true })
		tx.PutInstance(&host)
		for i := range tx.Instances(tx.GroupByID("staging", "payroll").UID) {
			guest := *i
			guest.Host = string(first.ID)
			guest.ChangeSpec(func(s *autoscaling.InstanceSpec) { s.Provider = "box" })
			tx.PutInstance(&guest)
			h := *tx.Host("box", guest.Host)
			h.Bought.Stays = note.HostKeptBy(i.ID, "payroll", note.IsProtected())
			tx.PutHost(&h)
		}
		return nil
	})
	limited, all := w.toldOfHosts("viewer@default"), w.toldOfHosts("viewer@*")
	for method, text := range limited {
		if strings.Contains(text, "payroll") {
			t.Errorf("%s: %s", method, text)
		}
	}
	for _, method := range []string{"ExplainGroup", "ExplainInstance", "ListActivities", "GetActivity", "WatchEvents", "QueryEvents"} {
		if !strings.Contains(all[method], "staging/payroll") || !strings.Contains(limited[method], "default/shop") {
			t.Errorf("%s hides too much:\n%s\n%s", method, all[method], limited[method])
		}
	}
	if !strings.Contains(all["ExplainGroup"], "of group payroll cannot move") {
		t.Errorf("why the host stays is hidden: %s", all["ExplainGroup"])
	}
}
