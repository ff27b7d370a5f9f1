package translate

import (
	"slices"

	"github.com/asctl/as/internal/autoscaling"
)

// LeaveOutLevel7 is for manifests, which may go to any cluster. It removes the defaults that need state level 7, and
// returns what the service then lacks.
func (s *Service) LeaveOutLevel7() (warnings []string) {
	if s.DumpsRedis() && s.Group.Backup == s.dumpBackup && s.givenBackup.GetMethod() != string(autoscaling.BackupDump) {
		s.UseDefaultDump(false)
		warnings = append(warnings, "each backup stops it, which can lose queued tasks; "+
			"for a cluster at state level 7, add x-as: {group: {backup: {method: dump}}}")
	}
	s.KeepQueueCounters(false)
	isWritten := slices.Contains(s.GroupPaths, "busy_check.replace_silent")
	if s.Group.GetBusyCheck().GetReplaceSilent() && !isWritten {
		s.Group.BusyCheck.ReplaceSilent = false
		warnings = append(warnings, "a worker that hangs is not replaced, and failed tasks stop no deploy; "+
			"at state level 7, apply the Compose file itself")
	}
	return warnings
}
