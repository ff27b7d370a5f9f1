package v1

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/backups"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/fsm"
	pb "github.com/asctl/as/proto/autoscaling/v1"
	"path"
)

func backupPolicyMessage(p *autoscaling.BackupPolicy) *pb.BackupPolicy {
	if p == nil {
		return nil
	}
	m := &pb.BackupPolicy{
		Method: string(p.Method), Cron: p.Cron, TimeZone: p.TimeZone, Dump: p.Dump, Restore: p.Restore, DumpPath: p.DumpPath,
		Try: p.Try, MayShrink: p.MayShrink,
	}
	if k := p.Keep; k != nil {
		m.Keep = &pb.BackupPolicy_Keep{Hours: k.Hours, Daily: k.Daily, Weekly: k.Weekly, Monthly: k.Monthly}
	}
	return m
}

func backupMessage(r fsm.Reader, s backups.Snapshot) *pb.Backup {
	m := &pb.Backup{
		Id: s.ID, Volume: s.Volume, Group: s.Group, KeptPath: s.Path, Time: timestamp(s.Time), SizeBytes: s.SizeBytes,
		Method: string(s.Method), Cluster: s.Cluster, Shrank: s.Shrank,
		VolumeId: backups.IDOf(s.Key), Image: s.Image, Former: s.Former,
	}
	if !path.IsAbs(s.Within) { // an absolute one lies in no volume of its writer
		m.InnerPath = s.Within
	}
	if s.Below != "" {
		m.LiesIn = []string{s.Below}
	}
	switch trial := r.BackupRecord(s.Key).Trial; {
	case s.Time == trial.Backup && trial.Failure != "":
		m.Tried = "failed"
	case s.Time == trial.Passed:
		m.Tried = "ok"
	}
	return m
}

func trialMessages(r fsm.Reader, namespace string) (all []*pb.BackupTrial) {
	for _, v := range backups.Volumes(r, namespace) {
		if t := r.BackupRecord(v.Key).Trial; t != (autoscaling.BackupTrial{}) && v.IsSaved(r) {
			all = append(all, &pb.BackupTrial{
				Volume: v.Name, Pending: backups.IsTrialPending(t), Time: timestamp(t.Time), BackupTime: timestamp(t.Backup),
				Failure: t.Failure.String(), Obstacle: t.Obstacle.String(),
			})
		}
	}
	return all
}

func restoresMessage(r fsm.Reader, all []control.VolumeRestores) *pb.RestoreVolumesResponse {
	response := &pb.RestoreVolumesResponse{}
	for _, begun := range all {
		response.Activities = append(response.Activities, activitySummary(r, r.Activity(begun.Activity)))
		response.Warnings = append(response.Warnings, begun.Warnings...)
		for _, restore := range begun.Restores {
			m := &pb.RestoreVolumesResponse_Restore{Backup: backupMessage(r, restore.Backup), Volume: restore.Name, Host: begun.Host}
			if restore.Replaces != nil {
				m.ReplacedHost = restore.Replaces.ID
			}
			if obstacle := r.BackupRecord(restore.Key).RestoreObstacle; obstacle != "" && restore.Replaces != nil {
				response.Warnings = append(response.Warnings, "the restore will fail unless this has changed: "+obstacle.String())
			}
			response.Restores = append(response.Restores, m)
		}
	}
	return response
}

// addBackups tells of each row that has a volume's data how it is saved, and when it was.
func (v volumeView) addBackups(rows []*pb.Volume) {
	if v.BackupRepository() == nil {
		return
	}
	mounted := map[*autoscaling.VolumeHome]backups.Volume{}
	for _, volume := range backups.Volumes(v.Reader, v.namespace) {
		if volume.Home != nil && v.call.Sees(v.fullName(volume.Group.UID)) {
			mounted[volume.Home] = volume
		}
	}
	for _, row := range rows {
		volume, found := mounted[v.VolumeHome(row.Provider, row.Id)]
		if !found || volume.Home.Host != row.Host {
			continue
		}
		row.BackupTime = timestamp(v.BackupRecord(volume.Key).SaveTime)
		row.BackupMethod = string(autoscaling.BackupNone)
		if volume.IsSaved(v.Reader) {
			row.BackupMethod = string(volume.Method)
			row.NextBackupTime = timestamp(max(volume.NextRun(v.Reader), v.Stamp()))
		}
	}
}
