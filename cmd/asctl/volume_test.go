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
