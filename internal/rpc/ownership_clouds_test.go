package rpc_test

import (
	"testing"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/rpc/rpctest"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

func TestCloudsServeAdministratorsAndTheirNamespaces(t *testing.T) {
	const rents, web = "rents machines", `configuration {name: "web"}`
	w := newTenants(t, withAuth)
	w.policy.Clouds["sim"] = []string{"default"}
	w.configuration("editor@default", "default/web", "", accepted)
	w.group("editor@default", "default/web", web, accepted)
	for _, grant := range []string{staging, "editor@*"} {
		w.configuration(grant, "staging/web", "", rents)
	}
	w.configuration(root, "staging/web", "", accepted)
	w.group(staging, "staging/web", web, rents)
	w.group(staging, "staging/other", "", accepted)
	w.group(staging, "staging/other", web, rents)

	w.group(root, "staging/web", web+" min_size: 1 rollout {on_change: REFRESH}", accepted)
	const name = "namespaces/staging/groups/web"
	list := rpctest.OK[*pb.ListInstancesResponse](t)(w.api.ListInstances(as(root), &pb.ListInstancesRequest{Parent: name}))
	first := []string{list.Instances[0].Name}
	_, err := w.api.EnterStandby(as(staging), &pb.EnterStandbyRequest{Parent: name, Instances: first})
	w.want(err, rents)
	_, err = w.api.DetachInstances(as(staging), &pb.DetachInstancesRequest{Parent: name, Instances: first})
	w.want(err, rents)
	for _, more := range []string{
		"max_size: 3", `zones {zone: "default" network: "db"}`, "maintenance {max_healthy_percent: 170}",
	} {
		w.group(staging, "staging/web", more, rents)
	}
	w.group(staging, "staging/web", "desired_capacity: 2", accepted)
	w.group(staging, "staging/web", "max_size: 1", accepted)
	w.configuration(staging, "staging/web", `image: "v2"`, rents)
	w.configuration(root, "staging/web", `image: "v2"`, accepted)
	w.configuration(staging, "staging/web", `image: "v2"`, accepted)
	w.configuration(staging, "staging/web", "default_version: 2", rents)

	for capacity, refusal := range map[string]string{"max_size: 9": rents, "desired_capacity: 1": accepted} {
		task := &pb.ScheduledTask{}
		w.parse("", `cron: "0 8 * * *" capacity {`+capacity+"}", task)
		_, err := w.api.CreateScheduledTask(as(staging), &pb.CreateScheduledTaskRequest{
			Parent: name, ScheduledTaskId: "day", ScheduledTask: task, ValidateOnly: true,
		})
		w.want(err, refusal)
	}
}

func TestCloudsAreNotReachedByARollback(t *testing.T) {
	w := newTenants(t, withAuth)
	w.policy.Clouds["sim"] = nil
	w.configuration(root, "staging/web", "", accepted)
	w.group(root, "staging/web", `configuration {name: "web"} min_size: 1 rollout {on_change: REFRESH}`, accepted)
	w.cluster.Drive()
	w.configuration(root, "staging/web", `image: "v2"`, accepted)
	w.cluster.Do(func(tx *fsm.Tx) error {
		tx.ChangeGroup(tx.GroupByID("staging", "web").UID, func(g *autoscaling.Group) bool {
			g.Refresh = new(*g.Refresh)
			g.Refresh.State, g.Refresh.EndTime = autoscaling.RefreshSuccessful, tx.Now()
			return true
		})
		return nil
	})
	w.rollback(staging, "staging", "web", "rents machines")
	w.rollback(root, "staging", "web", accepted)
}
