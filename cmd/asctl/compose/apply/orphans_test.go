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
		{Id: "shop_rows", KeptPath: "/data", Groups: []string{group}, Users: []*pb.Volume_User{{Group: group}}},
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
