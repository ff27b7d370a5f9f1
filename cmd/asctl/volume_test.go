package main

import (
	"testing"

	pb "github.com/asctl/as/proto/autoscaling/v1"
)

func TestVolumeList(t *testing.T) {
	const db = "namespaces/default/groups/db"
	writer := &pb.Volume_User{Container: "as-i-01", Group: db, Instance: "i-01", Writable: true, Running: true}
	hidden := &pb.Volume_User{Running: true}
	withVolumes := func() *fake {
		return newFake().answer("ListVolumes", &pb.ListVolumesResponse{
			Volumes: []*pb.Volume{
				{
					Id: "kept-db-0123456789abcdef", Provider: "containers", Host: "h1", SizeBytes: new(int64(3 << 29)),
					Groups: []string{db}, Users: []*pb.Volume_User{writer}, KeptPath: "/data/pg", KeptBelow: "pg",
				},
				{
					Id: "pg", Provider: "containers", Host: "h1", SizeBytes: new(int64(0)), Groups: []string{db},
					Users: []*pb.Volume_User{writer, {Container: "backup"}, hidden, hidden, hidden},
				},
				{Id: "redis", Provider: "containers", Host: "h2", Unreachable: true, Groups: []string{"namespaces/default/groups/redis"}},
			},
			UnreachableHosts: []*pb.ListVolumesResponse_UnreachableHost{{Name: "hosts/containers/h2"}},
		}, nil)
	}
	checkGolden(t, []goldenFile{
		{"volume", withVolumes, []string{"volume list", "volume list -A", "volume list -o name", "volume list -o json"}},
	})
}

func TestVolumeChanges(t *testing.T) {
	old := &pb.Volume{Id: "pg", Provider: "containers", Host: "h1", SizeBytes: new(int64(3 << 29)), Mark: pb.Volume_REPLACED}
	move := &pb.Activity{
		Name: "namespaces/default/groups/db/activities/7", Group: "namespaces/default/groups/db",
		Kind: pb.Activity_MOVE_VOLUME, Status: pb.Activity_IN_PROGRESS, Cause: "ann asked to move volume pg from host h1 to host h2",
	}
	withCopy := func() *fake {
		return newFake().answer("ListVolumes", &pb.ListVolumesResponse{Volumes: []*pb.Volume{old}}, nil).
			answer("MoveVolume", move, nil).answer("CancelVolumeMove", move, nil).answer("DeleteVolume", old, nil)
	}
	checkGolden(t, []goldenFile{{"volume-changes", withCopy, []string{
		"volume move pg", "volume move db/pg --host h2", "volume move pg --host h2", "volume move pg --host h2 --dry-run",
		"volume cancel-move pg", "volume list", "volume delete pg", "volume delete pg --host h1 --yes",
	}}})
}
