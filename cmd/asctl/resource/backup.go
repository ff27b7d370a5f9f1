package resource

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/asctl/as/cmd/asctl/output"
	"github.com/asctl/as/internal/autoscaling"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// BackupColumns returns the columns for these backups. The cluster is a wide one unless there are several.
func BackupColumns(backups []*pb.Backup) []output.Column {
	cluster := output.Col("CLUSTER", (*pb.Backup).GetCluster)
	cluster.Wide = !slices.ContainsFunc(backups, func(b *pb.Backup) bool { return b.Cluster != backups[0].Cluster })
	snapshot := output.Col("SNAPSHOT", (*pb.Backup).GetId)
	snapshot.Wide = true
	return []output.Column{
		output.Col("VOLUME", (*pb.Backup).GetVolume),
		output.Col("TIME", func(b *pb.Backup) string { return output.Time(b.Time) }),
		output.Col("SIZE", func(b *pb.Backup) string { return ByteSize(b.SizeBytes) }),
		output.Col("METHOD", backupMethod),
		output.Col("GROUP", (*pb.Backup).GetGroup),
		cluster,
		snapshot,
		output.ColIfSet("KEPT FOR", (*pb.Backup).GetKeptPath),
		output.ColIfSet("SHRANK", func(b *pb.Backup) string { return yesIf(b.Shrank) }),
		output.Col("TRIED", (*pb.Backup).GetTried),
		output.ColIfSet("DELETED NAMESPACE", func(b *pb.Backup) string { return yesIf(b.Former) }),
	}
}

// ActivityKind returns the kind for people, who do not think of a restore as a move.
func ActivityKind(a *pb.Activity) string {
	if a.IsRestore {
		return "RESTORE_VOLUME"
	}
	return a.Kind.String()
}

// DescribeBackup names a backup in a sentence.
func DescribeBackup(b *pb.Backup) string {
	return fmt.Sprintf("the backup of %s, %s, %s, saved by cluster %s",
		output.Time(b.GetTime()), ByteSize(b.GetSizeBytes()), backupMethod(b), b.GetCluster())
}

func backupMethod(b *pb.Backup) string {
	if b.GetMethod() == string(autoscaling.BackupFiles) {
		return b.Method + " (live copy)"
	}
	return b.GetMethod()
}

func lastBackupColumn() output.Column {
	c := output.ColAt("LAST BACKUP", func(v *pb.Volume, now time.Time) string { return output.Age(v.BackupTime, now) })
	c.IfSet = true
	return c
}

func describeBackupPolicy(p *pb.BackupPolicy) string {
	if p == nil || p.Method == string(autoscaling.BackupNone) {
		return p.GetMethod()
	}
	method := "default method"
	if len(p.Dump) > 0 {
		method = string(autoscaling.BackupDump)
	}
	return fmt.Sprintf("%s, %s (%s)", cmp.Or(p.Method, method), cmp.Or(p.Cron, "nightly"), cmp.Or(p.TimeZone, "UTC"))
}
