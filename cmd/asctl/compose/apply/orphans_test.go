package apply_test

import (
	"testing"

	"github.com/asctl/as/cmd/asctl/compose/apply"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// The warning of a rename tells the user to mount the kept volume by its name.
func TestAServiceThatNamesTheKeptVolumeOfAnOrphanNeedsItsDeletion(t *testing.T) {
	const renamed = "app: {image: a, volumes: [rows:/data]}"
	const group = "namespaces/shop/groups/db"
	w := newWorld(t)
	w.Images["db"].Volumes = []string{"/data"}
	w.run("db: {image: a}")
	w.Volumes = &pb.ListVolumesResponse{Volumes: []*pb.Volume{
		{Id: "shop_rows", KeptPath: "/data", Groups: []string{group}, Users: []*pb.Volume_User{{Group: group}},
			Mount: &pb.Volume_Mount{Group: group, Path: "/data"}},
	}}
	w.want(w.plan(renamed).Refusals, "needs volume shop_rows of service db")
	w.request.RemoveOrphans = true
	w.want(w.plan(renamed).Deleted(apply.First), "[db]")
}

func TestAServiceThatReturnsToItsKeptVolumeNeedsTheDeletionOfItsSuccessor(t *testing.T) {
	const original = "db: {image: a}"
	const successor = "namespaces/shop/groups/app"
	w := newWorld(t)
	w.Images["db"].Volumes = []string{"/data"}
	w.run("app: {image: a, volumes: [rows:/data]}")
	w.Volumes = &pb.ListVolumesResponse{Volumes: []*pb.Volume{{
		Id: "shop_rows", KeptPath: "/data", Groups: []string{successor, "namespaces/shop/groups/db"},
		Mount: &pb.Volume_Mount{Group: successor, Path: "/data"},
	}}}
	w.want(w.plan(original).Refusals, "needs volume shop_rows of service app")
	w.request.RemoveOrphans = true
	w.want(w.plan(original).Deleted(apply.First), "[app]")
}

func TestTheWarningOfAnOrphanNamesTheRoutesThatItKeeps(t *testing.T) {
	serving := func(service, hostnames string) string {
		return service + ": {image: a, expose: [80], x-as: {hostnames: [" + hostnames + "]}}"
	}
	w := newWorld(t)
	w.run(serving("web", "shop.test") + ", " + serving("app", "shop.test/api, api.test"))
	for hostnames, want := range map[string]string{
		"shop.test":                          "stays; it still gets the requests for shop.test/api, api.test; to delete it",
		"shop.test, api.test":                "stays; it still gets the requests for shop.test/api; to delete it",
		"shop.test, api.test, shop.test/api": "stays; to delete it",
	} {
		w.want(w.plan(serving("web", hostnames)).Warnings, want)
	}
}

func TestAnOrphanThatAFormulaOfTheFilesNamesIsNotDeleted(t *testing.T) {
	reader := func(service string) string {
		return `app: {image: a, x-as: {group: {maxSize: 3}, rules: [{name: follow, load: {perInstance: 1,
  metric: {formula: size, inputs: {size: {group: ` + service + `, source: group, name: desired}}}}}]}}`
	}
	w := newWorld(t)
	w.run("old_api: {image: a}, " + reader("old_api"))
	w.want(w.plan("api: {image: a}, "+reader("old_api")).Refusals, "")
	w.request.RemoveOrphans = true
	w.want(w.plan("api: {image: a}, "+reader("old_api")).Refusals, "rule follow of service app")
	w.want(w.plan("api: {image: a}, "+reader("api")).Refusals, "")
}
