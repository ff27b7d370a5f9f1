package apply_test

import (
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/asctl/as/cmd/asctl/compose/apply"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

const archived = "db: {image: a, volumes: [rows:/data], x-as: {group: {backup: {keep: {monthly: 24}}}}}"

// withMonths returns a cluster whose database has a backup for each of some months, by the policy of a second file.
func withMonths(t *testing.T, months int) *world {
	w := newWorld(t)
	w.ClusterID = "c1"
	w.request.Files = []string{"prod.yaml"}
	w.run(archived)
	w.Backups.Status = &pb.BackupStatus{HasRepository: true, Listed: true, Newest: []*pb.Backup{rowsOf("c1")}}
	for n := range months {
		b := rowsOf("c1")
		b.Time = timestamppb.New(time.Date(2025, time.Month(n+1), 10, 0, 0, 0, 0, time.UTC))
		w.Backups.Found = append(w.Backups.Found, b)
	}
	return w
}

func TestAForgottenFileRemovesNoBackup(t *testing.T) {
	const loss = "volume shop_rows would lose 4 of its backups at the next one, from that of 2025-01-10 on"
	w := withMonths(t, 10)
	w.want(w.plan(archived).Backup.NeedsFound, "false")
	w.want(w.plan(database).Refusals, "")
	w.want(w.plan(database).Warnings, loss)
	w.request = apply.Request{}
	w.want(w.plan(archived).Refusals, "")
	w.want(w.plan(database).Refusals, loss+": repeat -f prod.yaml")
	w.request.RemoveOrphans = true
	w.want(w.plan("pg: {image: a, volumes: [rows:/data]}").Refusals, loss)
	w.Backups.Found = nil
	w.want(w.plan(database).Refusals, "monthly 24 -> 6")
}

func TestAPolicyThatRemovesNothingYetGetsAWarning(t *testing.T) {
	w := withMonths(t, 3)
	w.request = apply.Request{}
	w.want(w.plan(database).Refusals, "")
	w.want(w.plan(database).Warnings, "monthly 24 -> 6")
}

func TestTheBackupsOfADeletedServiceGoOnlyAfterAWarning(t *testing.T) {
	w := withMonths(t, 10)
	clear(w.Groups)
	clear(w.Configurations)
	w.want(w.plan(archived).Warnings, "")
	w.want(w.plan(database).Warnings, "would lose 3 of its backups")
	w.ClusterID = "c2"
	w.want(w.plan(database).Warnings, "")
}

func TestAnEarlierVolumeLosesNoBackupUnlessItIsRestored(t *testing.T) {
	w := withMonths(t, 10)
	successor := &pb.Volume{Id: "shop_rows", BackupMethod: "stop"}
	w.Volumes = &pb.ListVolumesResponse{Volumes: []*pb.Volume{successor}}
	w.want(w.plan(database).Warnings, "")
	successor.BackupTime = w.Backups.Found[9].Time
	w.want(w.plan(database).Warnings, "would lose 4")
	w.Volumes = nil
	w.Backups.Status.Released = w.Backups.Status.Newest
	w.want(w.plan(database).Warnings, "")
	w.request.Restore.IsWanted = true
	w.want(w.plan(database).Warnings, "would lose 4")
}

func TestAForgottenFileThatHadTurnedBackupsOffRemovesNone(t *testing.T) {
	w := withMonths(t, 10)
	w.run("db: {image: a, volumes: [rows:/data], x-as: {group: {backup: {method: none}}}}")
	w.request = apply.Request{}
	w.want(w.plan(database).Refusals, "repeat -f prod.yaml")
}

func TestAForgottenFileRemovesNoBackupWhenTheNextOneIsLate(t *testing.T) {
	w := withMonths(t, 7)
	w.Backups.Found = w.Backups.Found[1:]
	w.request = apply.Request{}
	w.want(w.plan("db: {image: a, volumes: [rows:/data], x-as: {group: {backup: {keep: {monthly: 6}}}}}").Refusals, "repeat -f prod.yaml")
}

func TestAPolicyThatGoesToAnotherWriterGetsAWarning(t *testing.T) {
	const sharers = archived + ", web: {image: a, volumes: [rows:/data]}"
	w := withMonths(t, 10)
	w.run(sharers)
	w.want(w.plan(sharers).Warnings, "")
	w.want(w.plan(strings.NewReplacer("db:", "web:", "web:", "db:").Replace(sharers)).Warnings, "stopped after service db")
}
