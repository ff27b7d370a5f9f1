package main

import (
	"testing"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/timestamppb"

	pb "github.com/asctl/as/proto/autoscaling/v1"
)

func backupOf(volume, method string, age time.Duration) *pb.Backup {
	return &pb.Backup{
		Id: "4f9a1c77", Volume: volume, Group: "web", Method: method, Cluster: "c1", SizeBytes: 3 << 20,
		Time: timestamppb.New(then.Add(-age)),
	}
}

func TestVolumeBackups(t *testing.T) {
	endingAs := func(state pb.Job_State, reason string) func() *fake {
		started := &pb.Job{Name: webGroup + "/jobs/j-1", State: pb.Job_RUNNING, Reason: "volume pg: read 2 MiB"}
		ended := &pb.Job{Name: started.Name, State: state, Reason: reason, EndTime: timestamppb.New(now)}
		return func() *fake { return newFake(ended).answer("BackUpVolume", started, nil) }
	}
	with := func(backups ...*pb.Backup) func() *fake {
		volumes := []*pb.Volume{
			{Id: "pg", Provider: "containers", Host: "h1", BackupMethod: "dump", BackupTime: timestamppb.New(then)},
			{Id: "uploads", Provider: "containers", Host: "h1", BackupMethod: "files"},
		}
		return func() *fake {
			return newFake().answer("FindBackups", &pb.FindBackupsResponse{Backups: backups}, nil).
				answer("ListVolumes", &pb.ListVolumesResponse{Volumes: volumes}, nil)
		}
	}
	small := backupOf("pg", "dump", 0)
	small.Shrank = true
	small.Cluster = "c2"
	checkGolden(t, []goldenFile{
		{"volume-backup", endingAs(pb.Job_SUCCEEDED, ""), []string{
			"volume backup pg", "volume backup pg --accept --wait", "volume backup pg -d", "volume backup pg --dry-run",
		}},
		{"volume-backup-failed", endingAs(pb.Job_FAILED, "the bucket is full"), []string{"volume backup pg"}},
		{"volume-backups", with(backupOf("pg", "dump", time.Hour), backupOf("uploads", "files", 0)), []string{
			"volume backups", "volume backups -o wide", "volume backups -o name", "volume backups a/b", "volume list",
		}},
		{"volume-backups-clusters", with(backupOf("pg", "dump", time.Hour), small), []string{"volume backups pg"}},
		{"volume-backups-none", with(), []string{"volume backups", "volume backups -o json"}},
	})
}

func TestVolumeRestore(t *testing.T) {
	endingAs := func(state pb.Activity_Status, message string) func() *fake {
		started := activity(webGroup, 7, pb.Activity_MOVE_VOLUME, pb.Activity_IN_PROGRESS)
		started.Message = "stopping"
		ended := proto.CloneOf(started)
		ended.Status = state
		ended.Message = message
		small := backupOf("pg", "dump", time.Hour)
		small.Shrank = true
		response := &pb.RestoreVolumesResponse{
			Restores:   []*pb.RestoreVolumesResponse_Restore{{Backup: small, Volume: "pg", Host: "h2", ReplacedHost: "h1"}},
			Activities: []*pb.Activity{started},
		}
		return func() *fake { return newFake(ended, &pb.Group{Name: webGroup}).answer("RestoreVolumes", response, nil) }
	}
	complete := func() *fake { return newFake().answer("RestoreVolumes", &pb.RestoreVolumesResponse{}, nil) }
	checkGolden(t, []goldenFile{
		{"volume-restore", endingAs(pb.Activity_SUCCESSFUL, "restored"), []string{
			"volume restore", "volume restore pg --all", "volume restore --all --to a/b", "volume restore pg --to copy",
			"volume restore pg --to= --yes", "volume restore pg --at yesterday", "volume restore pg",
			"volume restore pg --dry-run --wait", "volume restore pg --to staging/pg --from-cluster c1 --yes",
			"volume restore pg --at 2026-01-31T17:00:00Z --host h2 --yes --wait",
		}},
		{"volume-restore-failed", endingAs(pb.Activity_FAILED, "the backup is damaged"), []string{
			"volume restore pg --yes --wait",
		}},
		{"volume-restore-nothing", complete, []string{"volume restore --all --wait"}},
	})
}

func TestTheReleaseOfAGroupThatDoesNotExistYetIsNotWaitedFor(t *testing.T) {
	f := newFake().answer("ReleaseVolume", &pb.Group{Name: webGroup}, nil)
	r := run(t, f, "", "group", "release-volume", "web", "--yes", "--wait")
	if r.code != 0 || r.out.String() != "group/web released from its volumes\n" {
		t.Errorf("exit code %d: %s%s", r.code, r.out.String(), r.err.String())
	}
}
