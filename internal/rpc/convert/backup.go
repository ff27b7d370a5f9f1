package convert

import (
	"github.com/asctl/as/internal/autoscaling"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// BackupPolicy returns nil for nil.
func BackupPolicy(m *pb.BackupPolicy) *autoscaling.BackupPolicy {
	if m == nil {
		return nil
	}
	p := &autoscaling.BackupPolicy{
		Method: autoscaling.BackupMethod(m.Method), Cron: m.Cron, TimeZone: m.TimeZone,
		Dump: m.Dump, Restore: m.Restore, DumpPath: m.DumpPath, Try: m.Try, MayShrink: m.MayShrink,
	}
	if k := m.Keep; k != nil {
		p.Keep = &autoscaling.BackupKeep{Hours: k.Hours, Daily: k.Daily, Weekly: k.Weekly, Monthly: k.Monthly}
	}
	return p
}
