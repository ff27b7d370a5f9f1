package server

import (
	"context"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/asctl/as/internal/cluster/backup/archive"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

func TestLeaderWritesBackupsAndReportsThatItCannot(t *testing.T) {
	c := dev(t)
	c.Backup.Directory = filepath.Join(t.TempDir(), "backups")
	stop := run(t, c)
	cluster := pb.NewClusterServiceClient(connect(t, c))
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	for reported := false; !reported; time.Sleep(20 * time.Millisecond) {
		status, err := cluster.GetClusterStatus(ctx, &pb.GetClusterStatusRequest{})
		if err != nil {
			t.Fatal(err)
		}
		for _, n := range status.Nodes {
			for _, condition := range n.Conditions {
				reported = reported || condition.Type == "BACKUP_FAILED" && n.Health == pb.ClusterStatus_Node_HEALTHY
			}
		}
	}
	stop()
	if err := os.Mkdir(c.Backup.Directory, 0o700); err != nil {
		t.Fatal(err)
	}
	run(t, c)
	var names []string
	for ; len(names) == 0; time.Sleep(20 * time.Millisecond) {
		if ctx.Err() != nil {
			t.Fatal("there is no backup after a minute")
		}
		names, _ = filepath.Glob(filepath.Join(c.Backup.Directory, "*.snapshot"))
	}
	f, err := os.Open(names[0])
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	if h, err := archive.Check(f); err != nil || h.Cluster != c.ClusterName || h.Index == 0 {
		t.Errorf("the header is %+v, %v", h, err)
	}
}
