package control

import (
	"regexp"
	"slices"
	"unicode/utf8"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
)

// needLevel refuses a feature that older nodes could not read.
func needLevel(r fsm.Reader, level int32, feature string) error {
	if r.HasLevel(level) {
		return nil
	}
	return autoscaling.Errorf(autoscaling.WrongState,
		"%s needs state level %d: run `asctl cluster finalize-upgrade`", feature, level)
}

func needLevel2(r fsm.Reader, feature string) error { return needLevel(r, 2, feature) }

// level6Field returns the name of a field of the spec that needs state level 6, or "".
func level6Field(g *autoscaling.GroupSpec) string {
	switch {
	case g.AllowJobs:
		return "allow_jobs"
	case g.BackupOrDefault().Try != nil:
		return "backup.try"
	case g.BackupOrDefault().MayShrink != nil:
		return "backup.may_shrink"
	case slices.ContainsFunc(g.Balancers, func(b autoscaling.BalancerRef) bool { return b.HealthTimeout != 0 }):
		return "health_timeout"
	case g.BusyCheck != nil:
		return "busy_check"
	case g.SingleUse:
		return "single_use"
	case g.MaxLaunchesPerHour != 0:
		return "max_launches_per_hour"
	}
	return ""
}

func checkGroupLevel(r fsm.Reader, g *autoscaling.GroupSpec) error {
	if g.MaintenanceWindow != nil {
		return needLevel(r, 7, "maintenance_window")
	}
	if g.MemoryReservationMiB != 0 {
		return needLevel(r, 7, "memory_reservation_mib")
	}
	if g.BusyCheck != nil && g.BusyCheck.ReplaceSilent {
		return needLevel(r, 7, "busy_check.replace_silent")
	}
	if field := level6Field(g); field != "" {
		return needLevel(r, 6, field)
	}
	if err := checkPathLevel(r, g); err != nil {
		return err
	}
	if g.Backup != nil {
		return needLevel(r, 5, "backup")
	}
	if g.MaxConnections != 0 {
		return needLevel(r, 5, "max_connections")
	}
	if g.Failover {
		return needLevel(r, 5, "failover")
	}
	if len(g.RolloutOrDefault().Watch) > 0 {
		return needLevel(r, 5, "rollout.watch")
	}
	if slices.ContainsFunc(g.Balancers, func(b autoscaling.BalancerRef) bool { return b.RequestHeaders }) {
		return needLevel(r, 5, "request_headers")
	}
	for _, b := range g.Balancers {
		if field := b.QueueField(); field != "" {
			return needLevel(r, 4, field)
		}
		if b.Affinity != "" {
			return needLevel(r, 4, "affinity")
		}
	}
	switch {
	case len(g.ServiceNames) > 0:
		return needLevel(r, 4, "service_names")
	case len(g.SharedVolumes) > 0:
		return needLevel(r, 4, "shared_volumes")
	case g.PreDeploy() != nil && g.PreDeploy().OwnCommand:
		return needLevel(r, 4, "own_command")
	case slices.ContainsFunc(g.Balancers, func(b autoscaling.BalancerRef) bool { return b.SlowStart != 0 }):
		return needLevel(r, 3, "slow_start")
	case slices.Contains(g.TerminationPolicies, autoscaling.TerminateClosestToNextHour):
		return needLevel(r, 3, string(autoscaling.TerminateClosestToNextHour))
	case g.Rollout != nil:
		return needLevel2(r, "rollout")
	case g.WarmPool != nil:
		return needLevel2(r, "warm_pool")
	case g.ScaleToZero != nil:
		return needLevel2(r, "scale_to_zero")
	case slices.ContainsFunc(g.PropagatedLabels, func(key string) bool { return utf8.RuneCountInString(key) > 63 }):
		return needLevel2(r, "a key of over 63 characters in propagated_labels")
	}
	return nil
}

var (
	quotedKey  = regexp.MustCompile(`"(?:[^"\\]|\\.)*"`)
	level6Term = regexp.MustCompile(`(?i)(?:^|\+)\s*(ZDUE|HSUM)\s+[^\s+]`)
	level7Term = regexp.MustCompile(`(?i)(?:^|\+)\s*GET\s+[^\s+]`)
)

// checkRedisLevel refuses a query for which an older leader would have no number.
func checkRedisLevel(r fsm.Reader, query string) error {
	query = quotedKey.ReplaceAllString(query, "key")
	if level7Term.MatchString(query) {
		return needLevel(r, 7, "a query with GET")
	}
	if term := level6Term.FindStringSubmatch(query); term != nil {
		return needLevel(r, 6, "a query with "+term[1])
	}
	return nil
}
